/** Sends a device's files, one at a time and each after its update. A file that fails holds back no other file. */

import { LIMITS } from '../base/limits.js';
import type { FilesStatus } from './api.js';
import { Attempts, type FilesContext } from './context.js';
import { failureOf, type HeldFile } from './held-files.js';
import { requestFor, sendFile } from './pieces.js';

const FAILED_PAUSE_MS = 15_000;
const UNNAMED_PAUSE_MS = 300_000;

/** The arguments of the store's updates. */
export type Queues = () => Readonly<
  Record<'pending' | 'failed', readonly { readonly args: unknown; readonly isLost?: true }[]>
>;

export class Uploads {
  readonly #context: FilesContext;
  readonly #queues: Queues;
  readonly #attempts = new Map<string, Attempts>();
  readonly #hashes = new WeakMap<object, readonly string[]>();
  /** A retry waits for the copy that an earlier call has begun. */
  readonly #reclaimed = new Map<string, Promise<unknown>>();
  #isRunning = false;

  constructor(context: FilesContext, queues: Queues) {
    this.#context = context;
    this.#queues = queues;
  }

  get status(): FilesStatus {
    const { unsent } = this.#context.held;
    return {
      unsent: unsent
        .filter(({ unnamedAtMs }) => unnamedAtMs === undefined)
        .map(({ file, scope, key, name }) => ({
          file,
          scope,
          key,
          error: this.attemptsAt(name)?.error ?? null,
        })),
      unattached: unsent
        .filter(({ unnamedAtMs }) => unnamedAtMs !== undefined)
        .map(({ file, scope, key }) => ({ file, scope, key })),
    };
  }

  attemptsAt(name: string): Attempts | undefined {
    return this.#attempts.get(name);
  }

  /** Forgets what the cluster has said of a new update's files. It may delete a cached file before the update arrives. */
  async onUpdate(args: unknown): Promise<void> {
    const { held } = this.#context;
    const hashes = this.#hashesIn([{ args }]);
    if (hashes.size === 0) return;
    for (const each of held.all.filter(({ file }) => hashes.has(file.hash))) {
      const wasTried = this.#attempts.delete(each.name);
      if (wasTried || each.clusterId || each.unnamedAtMs !== undefined)
        await held.mark(each, { unnamedAtMs: undefined, clusterId: null }).catch(() => {});
    }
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
    const { held } = this.#context;
    const lost = this.#hashesIn(this.#queues().failed.filter(({ isLost }) => isLost));
    for (const each of held.all) {
      if (!each.isSent || !lost.has(each.file.hash)) continue;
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
    if (blob !== undefined && !isClosed()) await held.add({ file, scope, key }, blob, atMs);
  }

  /** Asks whether the cluster has a cached file. Without a row the question stays open, because a refill may bring one. */
  async #confirm(each: HeldFile): Promise<void> {
    const { held, ask, user, isClosed } = this.#context;
    const clusterId = this.#context.clusterId();
    const { outcome } = await ask(requestFor(user, each, { action: 'write' }));
    if (outcome === 'unnamed' || isClosed()) return;
    if (outcome !== 'done') await this.#makeUnsent(each);
    await held.mark(each, { clusterId });
  }

  #next(): HeldFile | undefined {
    const { held, scheduler, connect, clusterId } = this.#context;
    const dueMs = ({ name }: HeldFile): number => this.#attempts.get(name)?.dueMs ?? 0;
    const unconfirmed = held.all.filter((each) => each.isSent && each.clusterId !== clusterId());
    const due = [...held.unsent, ...unconfirmed].filter(
      (each) => dueMs(each) <= scheduler.monotonicMs(),
    );
    if (due.length === 0 || !connect()) return undefined;
    const pending = this.#hashesIn(this.#queues().pending);
    return due
      .sort((one, other) => dueMs(one) - dueMs(other))
      .find(({ file }) => !pending.has(file.hash));
  }

  /** A match only postpones an upload or keeps a file. The cluster decides whether a row names the file. */
  #hashesIn(updates: readonly { readonly args: unknown }[]): Set<string> {
    return new Set(
      updates.flatMap(({ args }) => {
        const hashes =
          this.#hashes.get(args as object) ?? JSON.stringify(args).match(/\b[\da-f]{64}\b/g) ?? [];
        this.#hashes.set(args as object, hashes);
        return hashes;
      }),
    );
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
    }
    // After a cut, the interrupted file continues first.
    if (connect())
      attempts.postpone(
        scheduler.monotonicMs(),
        !each.isSent && each.unnamedAtMs === undefined ? FAILED_PAUSE_MS : UNNAMED_PAUSE_MS,
      );
    onChange();
  }

  async #send(each: HeldFile, attempts: Attempts): Promise<void> {
    const { held, scheduler, onChange, isClosed } = this.#context;
    const blob = await held.storage.read(each.name);
    // Another tab has sent the file.
    if (blob === undefined) return held.refresh();
    const onProgress = (share: number): void => {
      attempts.progress = share;
      onChange();
    };
    const clusterId = this.#context.clusterId();
    const outcome = await sendFile({ ...this.#context, onProgress }, each, blob);
    if (isClosed()) return;
    const nowMs = scheduler.wallMs();
    if (outcome === 'done') await held.cache(each, blob, nowMs, clusterId);
    else {
      const { pending, failed } = this.#queues();
      const isOutdated = this.#attempts.get(each.name) !== attempts;
      if (isOutdated || this.#hashesIn([...pending, ...failed]).has(each.file.hash)) return;
      if (each.unnamedAtMs === undefined) return held.mark(each, { unnamedAtMs: nowMs });
      if (nowMs - each.unnamedAtMs < LIMITS.unnamedFileMs) return;
    }
    if (!isClosed()) await held.delete(({ name }) => name === each.name);
    this.#attempts.delete(each.name);
  }
}
