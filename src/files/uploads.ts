/** Sends a device's files, one at a time and each after its update. A file that fails holds back no other file. */

import type { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { QueuedUpdate } from '../offline/api.js';
import type { ScopedFile } from './api.js';
import { Attempts, type FilesContext } from './context.js';
import { type Change, failureOf, type HeldFile, nameOf } from './held-files.js';
import { isErased, requestFor, sendFile } from './pieces.js';
import { scopesLacking, strandedError } from './stranded.js';

const FAILED_PAUSE_MS = 15_000;
const UNNAMED_PAUSE_MS = 300_000;

const NAMED: Change = { unnamedAtMs: undefined, isReleased: undefined };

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

  /** Returns the attempts at a file whose row has reached this scope without the bytes. */
  strandedAs(target: ScopedFile): Attempts | undefined {
    return this.#context.held
      .copiesOf(target.file.hash)
      .map(({ name }) => this.#attempts.get(name))
      .find((attempts) => attempts?.strandedAs.includes(nameOf(target)));
  }

  /** Forgets what the cluster has said of a new update's files. It may delete a cached file before the update arrives. */
  async onUpdate(args: object): Promise<void> {
    const { held } = this.#context;
    for (const each of this.#copiesIn(args)) {
      this.#attempts.delete(each.name);
      // Release 0.6.0 counted no updates, and a row may name its file.
      const change = ({ isSent, uses = 1 }: HeldFile): Change =>
        isSent ? { clusterId: null } : { uses: uses + 1, wasUsed: true, ...NAMED };
      if (!each.isSent || each.clusterId) await held.mark(each, change).catch(() => {});
    }
  }

  /** An attempt from before a retry has found no row, and must neither delay nor release the file. */
  onRetry(id: string): void {
    const update = this.#context.queued.lists().pending.find((each) => each.id === id);
    for (const { name } of this.#copiesIn(update?.args ?? {})) this.#attempts.delete(name);
  }

  /** Returns a queued update, unless it has failed and may have taken effect. */
  withoutEffect(id: string): QueuedUpdate | undefined {
    const { pending, failed } = this.#context.queued.lists();
    return [...pending, ...failed.filter(({ outcome }) => outcome === 'refused')].find(
      (each) => each.id === id,
    );
  }

  /** Releases the files that only a withdrawn or dismissed update has needed (rule P8). */
  async onDropped(update: QueuedUpdate | undefined): Promise<void> {
    const { held, scheduler } = this.#context;
    if (update === undefined || this.withoutEffect(update.id) || this.#dropped.has(update.id))
      return;
    const unused = { uses: 0, unnamedAtMs: scheduler.wallMs(), isReleased: true } as const;
    for (const each of this.#copiesIn(update.args).filter(({ isSent }) => !isSent)) {
      this.#dropped.add(update.id);
      await held
        .mark(each, ({ uses }) => (uses === 1 ? unused : { uses: uses && uses - 1 }))
        .catch(() => {});
    }
  }

  #copiesIn(args: object): HeldFile[] {
    const { held, queued } = this.#context;
    return [...queued.hashesIn([{ args }])].flatMap((hash) => held.copiesOf(hash));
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
    const lacking = outcome === 'unnamed' ? await scopesLacking(this.#context, each) : [];
    if (lacking === null || isClosed()) return;
    if (outcome === 'unnamed' ? lacking.length > 0 : outcome !== 'done')
      await this.#makeUnsent(each);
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
    const pending = queued.hashesIn(queued.lists().pending);
    return due
      .sort((one, other) => dueMs(one) - dueMs(other))
      .find(({ file }) => !pending.has(file.hash));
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
      // A row names the file after all.
      if (attempts.progress === null && each.unnamedAtMs !== undefined)
        void held.mark(each, NAMED).catch(() => {});
      attempts.progress = share;
      onChange(each.file.hash);
    };
    const clusterId = this.#context.clusterId();
    const outcome = await sendFile({ ...this.#context, onProgress }, each, blob);
    if (isClosed()) return;
    if (outcome === 'unnamed') await this.#expectNotStranded(each, attempts);
    if (outcome === 'done') await held.cache(each, blob, clusterId);
    else if (await this.#keepsUnnamed(each, attempts)) return;
    if (!isClosed()) await held.delete(({ name }) => name === each.name);
    this.#attempts.delete(each.name);
  }

  /** Throws HearsayError REFUSED while a row of another scope lacks this file's bytes. The file then stays unsent. */
  async #expectNotStranded(each: HeldFile, attempts: Attempts): Promise<void> {
    // No update of this store has named the file.
    if (each.uses === 0 && each.wasUsed !== true) return;
    const lacking = await scopesLacking(this.#context, each);
    // Without a sure answer, the last report stands.
    const { strandedAs, error } = attempts;
    if (lacking === null && strandedAs.length > 0 && error !== null) throw error;
    attempts.strandedAs = (lacking ?? []).map((target) => nameOf(target));
    const [first] = lacking ?? [];
    if (first === undefined) return;
    if (each.unnamedAtMs !== undefined) await this.#context.held.mark(each, NAMED);
    throw strandedError(first);
  }

  /** Marks a file that no row names. Returns false once the device has kept it long enough. */
  async #keepsUnnamed(each: HeldFile, attempts: Attempts): Promise<boolean> {
    const { held, queued, scheduler, unnamedOf, isClosed } = this.#context;
    const { hash } = each.file;
    const { unnamedAtMs = scheduler.wallMs() } = each;
    const isReleased = !each.isReleased && (await unnamedOf([hash]))?.length === 1;
    const isOutdated = this.#attempts.get(each.name) !== attempts;
    if (isOutdated || isClosed() || queued.hashes.has(hash)) return true;
    if (isReleased) await held.mark(each, { unnamedAtMs, isReleased });
    else if (each.unnamedAtMs === undefined) await held.mark(each, { unnamedAtMs });
    return scheduler.wallMs() - unnamedAtMs < LIMITS.unnamedFileMs;
  }
}

/** Whether a released file of a refused scope has been kept long enough. */
const hasExpired = (held: HeldFile, nowMs: number, { code }: HearsayError): boolean =>
  code === 'UNAUTHORIZED' &&
  held.isReleased === true &&
  nowMs - (held.unnamedAtMs ?? nowMs) >= LIMITS.unnamedFileMs;
