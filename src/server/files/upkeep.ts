/**
 * A replica's work on files between requests. It looks for damage, and deletes what no row names. A member also fetches
 * what it lacks, and a branch sends what the members lack.
 */

import { thrownText } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { FilesContext } from '../replica/components.js';
import { Mover } from './mover.js';
import type { NamedFiles } from './named-files.js';
import { hashIn, sizeIn } from './file-ids.js';
import { type Ask, isErasedError, listFiles, NO_BYTES, readPiece, requestOf } from './pieces.js';
import { AccessDenied } from './s3/bucket.js';
import type { Shelf } from './shelf.js';
import { HOUR_MS, sweep } from './sweeper.js';

/** Members announce each new file, so a search for all missing files only covers lost announcements. */
const SEARCH_MS = 600_000;
const AFTER_FAILURE_MS = 10_000;
/** A branch's link may be thin, and its updates wait behind each piece. */
const REFILL_BYTES = 32 * 1024;
/** Each hour verifies one of so many parts of the folder. */
const SCRUB_HOURS = 720;

interface UpkeepInit {
  readonly shelf: Shelf;
  readonly named: NamedFiles;
  readonly ask: Ask;
  readonly keep: (id: string) => Promise<unknown>;
  /** Notes erasures, and deletes their files. */
  readonly erase: (hashes: readonly string[]) => Promise<void>;
}

export class Upkeep {
  /** The files to fetch next. */
  readonly wanted = new Set<string>();
  /** Why the latest round has failed. */
  error: string | null = null;
  readonly #context: FilesContext;
  readonly #init: UpkeepInit;
  readonly #mover: Mover;
  readonly #dueMs: Record<'round' | 'erasures' | 'search' | 'listing' | 'hour', number>;
  /** The named files that the latest search has covered. */
  #sought: ReadonlySet<string> = new Set();
  #peers = '';
  #connectedAtMs = 0;
  #isFetching = false;
  /** The other members' files that this member lacks, and that no spare value has named yet. Null until they are listed. */
  #elsewhere: Set<string> | null = null;

  constructor(context: FilesContext, init: UpkeepInit) {
    this.#context = context;
    this.#init = init;
    this.#mover = new Mover(context, init);
    const hour = context.loop.nowMs() + HOUR_MS;
    this.#dueMs = { round: 0, erasures: 0, search: 0, listing: 0, hour };
  }

  /** Whether the first round is still reading the rows, or files wait to be listed or fetched. */
  get isCopying(): boolean {
    const { named } = this.#init;
    const lacksList = this.#elsewhere === null && named.spareHashes.size > 0;
    if (lacksList && this.#context.init.branch !== true) return true;
    return this.#dueMs.search === 0 || this.wanted.size > 0 || this.#isFetching;
  }

  /** Runs a round, unless one is running. `peers` changes with each new connection to a member. */
  async advance(peers: string): Promise<void> {
    const { loop, sink } = this.#context;
    if (loop.nowMs() < this.#dueMs.round) return;
    if (peers !== this.#peers) {
      this.#dueMs.search = 0;
      this.#dueMs.erasures = 0;
      this.#connectedAtMs = loop.nowMs();
    }
    this.#peers = peers;
    this.#dueMs.round = Infinity;
    try {
      await this.#round(loop.nowMs());
      this.error = null;
      this.#dueMs.round = 0;
    } catch (error) {
      if (loop.isStopped) return;
      if (this.error === null) sink.say('warn', `cannot keep its files: ${thrownText(error)}`);
      this.error = thrownText(error);
      this.#dueMs.round = loop.nowMs() + AFTER_FAILURE_MS;
    }
  }

  async #round(nowMs: number): Promise<void> {
    const { named } = this.#init;
    const due = this.#dueMs;
    const isBranch = this.#context.init.branch === true;
    // One failure must not hold back the other work.
    const failures: unknown[] = [];
    const note = (error: unknown): void => void (isErasedError(error) || failures.push(error));
    if (nowMs >= due.erasures) await this.learnErasures().catch(note);
    if (named.isDue && !isBranch) await named.refresh();
    if (nowMs >= due.listing)
      await this.#listBucket(nowMs).catch((error: unknown) => {
        // A store that is down would fail each file in turn. A key that may not list can still copy.
        if (!(error instanceof AccessDenied)) throw error;
        note(error);
      });
    if (nowMs >= due.hour) {
      due.hour = nowMs + HOUR_MS;
      await this.#eachHour();
    }
    if (!isBranch) {
      await this.#mover.copy().catch(note);
      await this.#fetchAll(nowMs).catch(note);
    } else {
      if (this.#peers !== '') await this.#mover.passOn().catch(note);
      if (nowMs >= due.search) await this.#refill(nowMs).catch(note);
    }
    if (failures.length > 0) throw failures[0];
  }

  async #listBucket(nowMs: number): Promise<void> {
    const { shelf } = this.#init;
    await shelf.listBucket();
    await shelf.removeErased();
    this.#dueMs.listing = nowMs + 24 * HOUR_MS;
  }

  async learnErasures(): Promise<void> {
    const { shelf, ask, erase } = this.#init;
    const hashes = await listFiles(ask, 'erased');
    await erase(hashes.filter((hash) => !shelf.notes.erased.has(hash)));
    this.#dueMs.erasures = this.#context.loop.nowMs() + SEARCH_MS;
  }

  async #fetchAll(nowMs: number): Promise<void> {
    const { shelf, named } = this.#init;
    const due = this.#dueMs;
    if (nowMs >= due.search) {
      this.#sought = new Set();
      for (const id of this.#mover.sources) if (!shelf.ids.has(id)) this.wanted.add(id);
      if (shelf.bucket) for (const id of shelf.folder.ids) this.wanted.add(id);
      due.search = nowMs + SEARCH_MS;
      this.#elsewhere = null;
    }
    if (this.#sought !== named.ids)
      for (const id of named.ids)
        if (!shelf.ids.has(id) && !this.#sought.has(id)) this.wanted.add(id);
    this.#sought = named.ids;
    // One failing file must not hold back the others.
    const failures: unknown[] = [];
    await this.#seekSpare().catch((error: unknown) => (failures[0] = error));
    for (const id of [...this.wanted]) {
      if (this.#context.loop.isStopped) return;
      // An offer that arrives meanwhile adds the file again.
      this.#isFetching = this.wanted.delete(id);
      await this.#fetch(id).catch((error: unknown) => {
        if (isErasedError(error)) return void (due.erasures = 0);
        this.wanted.add(id);
        failures[0] = error;
      });
      this.#isFetching = false;
    }
    if (failures.length > 0) throw failures[0];
  }

  /** Only the other members' lists have the ids of the files that spare values name. Such a value may arrive after the list. */
  async #seekSpare(): Promise<void> {
    const { shelf, named, ask } = this.#init;
    if (named.spareHashes.size === 0) return;
    this.#elsewhere ??= new Set((await listFiles(ask)).filter((id) => !shelf.ids.has(id)));
    for (const id of this.#elsewhere)
      if (named.spareHashes.has(hashIn(id)) && this.#elsewhere.delete(id)) this.wanted.add(id);
  }

  async #fetch(id: string): Promise<void> {
    const { shelf, ask, keep } = this.#init;
    if (shelf.notes.isErased(id)) return;
    if (!shelf.folder.ids.has(id)) {
      if ((await shelf.isInBucket(id)) || (await readPiece(ask, id, 0, 0)) === null) return;
      // The cluster has accepted this file, so the quota does not apply.
      const shortage = shelf.shortageFor(id, Infinity);
      if (shortage !== null) throw shortage;
      if (!(await shelf.folder.fill(id, (offset) => readPiece(ask, id, offset)))) return;
    }
    if (shelf.bucket || shelf.notes.isErased(id)) await keep(id);
  }

  /** Sends the cached files that no member has, as after a restore. */
  async #refill(nowMs: number): Promise<void> {
    const { shelf, ask } = this.#init;
    // Refilled rows arrive soon after a new connection, so the pauses begin short.
    this.#dueMs.search = nowMs + Math.min(SEARCH_MS, nowMs - this.#connectedAtMs);
    if (shelf.ids.size === 0) return;
    const failures: unknown[] = [];
    for (const id of await listFiles(ask, 'missing'))
      if (shelf.ids.has(id)) await this.#send(id).catch((error: unknown) => (failures[0] = error));
    if (failures.length > 0) throw failures[0];
  }

  async #send(id: string): Promise<void> {
    const { shelf, ask } = this.#init;
    if ((await readPiece(ask, id, 0, 0)) !== null || !(await shelf.isIntact(id))) return;
    let content: Uint8Array | null = NO_BYTES;
    for (let offset = 0; content !== null;) {
      const reply = await ask(requestOf('write', id, { offset, content }));
      if (reply.outcome === 'done') return;
      offset = reply.offset;
      content = await shelf.folder.read(id, offset, Math.min(offset + REFILL_BYTES, sizeIn(id)));
    }
  }

  async #eachHour(): Promise<void> {
    const { shelf, named } = this.#init;
    const wallMs = this.#context.scheduler.wallMs();
    await named.refresh();
    const released = [...named.released];
    await sweep(shelf, {
      isInUse: (id) =>
        named.ids.has(id) ||
        named.released.has(id) ||
        named.spareHashes.has(hashIn(id)) ||
        shelf.notes.isSource(id),
      isNamedNow: (id) => named.mayBeNamed(id),
      isPaused: this.#context.mayLackUpdates(),
    });
    for (const id of released) named.released.delete(id);
    await shelf.folder.dropAbandoned(wallMs - LIMITS.partialFileMs);
    await this.#mover.dropAbandoned();
    shelf.forgetVerified();
    const part = Math.floor(wallMs / HOUR_MS) % SCRUB_HOURS;
    for (const id of shelf.folder.ids)
      if (Number.parseInt(id.slice(0, 6), 16) % SCRUB_HOURS === part) await shelf.isIntact(id);
  }
}
