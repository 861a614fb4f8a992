/** Sends a device's files, one at a time and each after its update. A file that fails holds back no other file. */

import type { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { QueuedUpdate } from '../offline/api.js';
import { Attempts, type FilesContext } from './context.js';
import { touches, UNUSED, usesAfter, usesWithout } from './file-uses.js';
import { failureOf, type HeldFile } from './held-files.js';
import { isErased, requestFor, sendFile } from './pieces.js';

const FAILED_PAUSE_MS = 15_000;
const UNNAMED_PAUSE_MS = 300_000;

export class Uploads {
  readonly #context: FilesContext;
  readonly #attempts = new Map<string, Attempts>();
  /** A retry waits for the copy that an earlier call has begun. */
  readonly #reclaimed = new Map<string, Promise<unknown>>();
  /** The updates whose files `onDropped` has counted. */
  readonly #dropped = new Set<string>();
  #isRunning = false;

  constructor(context: FilesContext) {
    this.#context = context;
  }

  attemptsAt(name: string): Attempts | undefined {
    return this.#attempts.get(name);
  }

  /** Forgets what the cluster has said of a new update's files. It may delete a cached file before the update arrives. */
  async onUpdate(id: string, args: object): Promise<void> {
    const { held, queued } = this.#context;
    const named = this.#copiesIn(args);
    const attached = held.unsent.filter(({ cells = [] }) => cells.length > 0);
    if (named.size + attached.length === 0) return;
    const writes = queued.writesOf(id);
    for (const each of new Set([...named, ...attached.filter((one) => touches(writes, one))])) {
      this.#attempts.delete(each.name);
      const update = { id, namesFile: named.has(each), writes };
      const change = (latest: HeldFile) =>
        latest.isSent
          ? { clusterId: null }
          : {
              ...usesAfter(update, each.file.hash, latest),
              ...(update.namesFile && { unnamedAtMs: undefined, isReleased: undefined }),
            };
      if (!each.isSent || each.clusterId) await held.mark(each, change).catch(() => {});
    }
  }

  /** Returns a queued update, unless it has failed and may have taken effect. */
  withoutEffect(id: string): QueuedUpdate | undefined {
    const { pending, failed } = this.#context.queued.lists();
    return [...pending, ...failed.filter(({ outcome }) => outcome === 'refused')].find(
      (each) => each.id === id,
    );
  }

  /** A file that only a withdrawn or dismissed update has named becomes unattached (rule P8). */
  async onDropped(update: QueuedUpdate | undefined): Promise<void> {
    const { held, scheduler } = this.#context;
    if (update === undefined || this.withoutEffect(update.id) || this.#dropped.has(update.id))
      return;
    const named = this.#copiesIn(update.args);
    for (const each of held.unsent.filter((one) => named.has(one) || one.removedBy === update.id)) {
      this.#dropped.add(update.id);
      const change = (latest: HeldFile) => {
        const uses = usesWithout(named.has(each), latest);
        return uses === UNUSED ? { ...uses, unnamedAtMs: scheduler.wallMs() } : uses;
      };
      await held.mark(each, change).catch(() => {});
    }
  }

  #copiesIn(args: object): Set<HeldFile> {
    const { held, queued } = this.#context;
    return new Set([...queued.hashesIn([{ args }])].flatMap((hash) => held.copiesOf(hash)));
  }

  async advance(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    await this.reclaim();
    for (let next = this.#next(); next !== undefined; next = this.#next())
      await this.#attempt(next);
    this.#isRunning = false;
  }

  /** A restore that has lost an update has lost its files too, so their cached copies become unsent again. */
  async reclaim(): Promise<void> {
    const { held, queued } = this.#context;
    const lost = queued.hashesIn(queued.lists().failed.filter(({ isLost }) => isLost));
    for (const each of [...lost].flatMap((hash) => held.copiesOf(hash))) {
      if (!each.isSent) continue;
      const copying =
        this.#reclaimed.get(each.name) ??
        this.#makeUnsent(each).catch(() => this.#reclaimed.delete(each.name));
      this.#reclaimed.set(each.name, copying);
      await copying;
    }
  }

  async #makeUnsent({ name, file, scope, key, atMs }: HeldFile): Promise<void> {
    const { held, isClosed } = this.#context;
    const blob = await held.storage.read(name);
    if (blob !== undefined && !isClosed()) await held.add({ file, scope, key }, blob, atMs, false);
  }

  /** Asks whether the cluster has a cached file. Without a row the question stays open, because a refill may bring one. */
  async #confirm(each: HeldFile): Promise<void> {
    const { held, ask, user, unnamedOf, isClosed } = this.#context;
    const clusterId = this.#context.clusterId();
    const { outcome } = await ask(requestFor(user, each, { action: 'write' }));
    // Without a cluster's id, the device's own update has raised the question, and that update may have moved the row.
    if (outcome === 'unnamed' && (each.clusterId || (await unnamedOf([])) === null)) return;
    if (isClosed()) return;
    if (outcome !== 'done' && outcome !== 'unnamed') await this.#makeUnsent(each);
    await held.mark(each, { clusterId });
  }

  #next(): HeldFile | undefined {
    const { held, queued, scheduler, connect, clusterId, isOnline } = this.#context;
    if (!isOnline()) return undefined;
    const dueMs = ({ name }: HeldFile): number => this.#attempts.get(name)?.dueMs ?? 0;
    const unconfirmed = held.all.filter(
      (each) => each.isSent && each.part === undefined && each.clusterId !== clusterId(),
    );
    const due = [...held.unsent, ...unconfirmed].filter(
      (each) => dueMs(each) <= scheduler.monotonicMs(),
    );
    if (due.length === 0 || !connect()) return undefined;
    const { pending } = queued.lists();
    const [hashes, ids] = [queued.hashesIn(pending), new Set(pending.map(({ id }) => id))];
    return due
      .sort((one, other) => dueMs(one) - dueMs(other))
      .find(({ file, removedBy = '' }) => !hashes.has(file.hash) && !ids.has(removedBy));
  }

  async #attempt(each: HeldFile): Promise<void> {
    const { held, scheduler, connect, onChange } = this.#context;
    const attempts = this.#attempts.get(each.name) ?? new Attempts();
    this.#attempts.set(each.name, attempts);
    try {
      await held.storage.alone(each.name, () =>
        each.isSent ? this.#confirm(each) : this.#send(each, attempts),
      );
      attempts.error = null;
    } catch (error) {
      attempts.error = connect() ? failureOf(error) : null;
      if (isErased(failureOf(error)) || hasExpired(each, scheduler.wallMs(), failureOf(error)))
        await held.delete(({ name }) => name === each.name).catch(() => {});
    }
    // After a cut, the interrupted file continues first.
    if (connect())
      attempts.postpone(
        scheduler.monotonicMs(),
        !each.isSent && each.unnamedAtMs === undefined ? FAILED_PAUSE_MS : UNNAMED_PAUSE_MS,
      );
    onChange(each.file.hash);
  }

  async #send(each: HeldFile, attempts: Attempts): Promise<void> {
    const { held, onChange, isClosed } = this.#context;
    const blob = await held.storage.read(each.name);
    // Another tab has sent the file.
    if (blob === undefined) return held.refresh();
    const onProgress = (share: number): void => {
      attempts.progress = share;
      onChange(each.file.hash);
    };
    const clusterId = this.#context.clusterId();
    const outcome = await sendFile({ ...this.#context, onProgress }, each, blob);
    if (isClosed()) return;
    if (outcome === 'done') await held.cache(each, blob, clusterId);
    else if (await this.#keepsUnnamed(each, attempts)) return;
    if (!isClosed()) await held.delete(({ name }) => name === each.name);
    this.#attempts.delete(each.name);
  }

  /** Marks a file that no row names. Returns false once the device has kept it long enough. */
  async #keepsUnnamed(each: HeldFile, attempts: Attempts): Promise<boolean> {
    const { held, queued, scheduler, unnamedOf, isClosed } = this.#context;
    const { hash } = each.file;
    const { unnamedAtMs = scheduler.wallMs(), removedBy } = each;
    const isRemoved = removedBy !== undefined && !queued.has(removedBy);
    const unnamed = isRemoved && !each.isReleased ? await unnamedOf([hash]) : [];
    const isOutdated = this.#attempts.get(each.name) !== attempts;
    if (unnamed === null || isOutdated || isClosed() || queued.hashes.has(hash)) return true;
    if (unnamed.length > 0) await held.mark(each, { unnamedAtMs, isReleased: true });
    else if (each.unnamedAtMs === undefined)
      // If a colleague has overwritten the file, the user's later edit of that cell does not remove this file.
      await held.mark(each, { unnamedAtMs, cells: each.cells?.length ? undefined : each.cells });
    return scheduler.wallMs() - unnamedAtMs < LIMITS.unnamedFileMs;
  }
}

/** Whether a file of a refused scope, which no update needs, has been kept long enough. */
const hasExpired = (held: HeldFile, nowMs: number, { code }: HearsayError): boolean =>
  code === 'UNAUTHORIZED' &&
  (held.uses === 0 || held.isReleased === true) &&
  nowMs - (held.unnamedAtMs ?? nowMs) >= LIMITS.unnamedFileMs;
