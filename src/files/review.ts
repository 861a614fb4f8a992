/** Deletes the cached files that the user may no longer read, or that no row names (rule P8). */

import type { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { FilesContext } from './context.js';
import { type HeldFile, scopeOf } from './held-files.js';
import { requestFor } from './pieces.js';
import type { Views } from './views.js';

const REVIEW_MS = 600_000;
const AGAIN_MS = 10_000;
/** Each file costs the link about 70 bytes, so a large cache is reviewed less often. */
const PAUSE_PER_FILE_MS = 3000;

export class Review {
  readonly #context: FilesContext;
  readonly #views: Views;
  readonly #dueMs = { rights: 0, rows: 0 };

  constructor(context: FilesContext, views: Views) {
    this.#context = context;
    this.#views = views;
  }

  /** The rights may have changed while the device was away. */
  onConnection(): void {
    this.#dueMs.rights = 0;
  }

  advance(): void {
    const { held, scheduler, connect } = this.#context;
    const [due, nowMs] = [this.#dueMs, scheduler.monotonicMs()];
    if (nowMs < Math.min(due.rights, due.rows)) return;
    const cached = held.all.filter(({ isSent }) => isSent);
    if (cached.length === 0 || !connect()) return;
    if (nowMs >= due.rights) {
      due.rights = nowMs + REVIEW_MS;
      void this.#reviewRights(cached);
    }
    if (nowMs < due.rows) return;
    due.rows = nowMs + Math.max(REVIEW_MS, cached.length * PAUSE_PER_FILE_MS);
    void this.#reviewRows(cached);
  }

  /** Asks for an empty piece in each cached scope. */
  async #reviewRights(cached: readonly HeldFile[]): Promise<void> {
    const { scheduler, ask, user } = this.#context;
    for (const each of new Map(cached.map((one) => [scopeOf(one), one])).values())
      await ask(requestFor(user, each)).catch((error: HearsayError) => {
        if (error.retriable) this.#dueMs.rights = scheduler.monotonicMs() + AGAIN_MS;
        return this.#views.onFailure(each, error);
      });
  }

  async #reviewRows(cached: readonly HeldFile[]): Promise<void> {
    const { held, queued, scheduler, unnamedOf, clusterId, isClosed } = this.#context;
    // A restored cluster may still get the row from a branch, and then needs the bytes.
    const isKnown = (each: HeldFile): boolean => each.isSent && each.clusterId === clusterId();
    const hashes = [...new Set(cached.filter(isKnown).map(({ file }) => file.hash))];
    for (let at = 0; at < hashes.length; at += LIMITS.reviewedFiles) {
      const unnamed = await unnamedOf(hashes.slice(at, at + LIMITS.reviewedFiles));
      if (unnamed === null) return void (this.#dueMs.rows = scheduler.monotonicMs() + AGAIN_MS);
      if (isClosed()) return;
      const needed = queued.hashes;
      const unwanted = unnamed.filter((hash) => !needed.has(hash) && !held.isOpen(hash));
      const isUnwanted = (each: HeldFile): boolean =>
        isKnown(each) && unwanted.includes(each.file.hash);
      if (unwanted.length > 0) await held.delete(isUnwanted).catch(() => {});
    }
  }
}
