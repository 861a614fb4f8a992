/**
 * Keeps the done updates whose rows a page has shown under a provisional key (rule A47). A form may hold such a key for
 * longer than the store remembers that update, because a few large updates fill the store's memory.
 */

import { bytesOf } from '../../../base/bytes.js';
import { LIMITS } from '../../../base/limits.js';
import type { QueuedUpdate } from '../../../offline/api.js';
import { doneAfter, isInRun } from '../../../offline/log/done.js';
import { type Done, settledOf, type StoreState } from '../../../offline/log/state.js';

export class DoneCreators {
  readonly #isCreator: (update: QueuedUpdate) => boolean;
  #kept: Done[] = [];
  #bytes = 0;
  #settled = 0;
  /** The store replaces this list when it removes an update that the cluster has lost. */
  #done: readonly Done[] = [];

  constructor(isCreator: (update: QueuedUpdate) => boolean) {
    this.#isCreator = isCreator;
  }

  /** Adds the updates that are done since the last call, and returns all kept updates, oldest first. */
  follow(state: StoreState): readonly Done[] {
    if (state.done !== this.#done) this.#dropLost(state);
    for (const done of doneAfter(state, this.#settled)) {
      if (!this.#isCreator(done.update)) continue;
      this.#kept.push(done);
      this.#bytes += bytesOf(done);
    }
    this.#settled = settledOf(state);
    while (this.#kept.length > LIMITS.doneUpdates || this.#bytes > LIMITS.doneBytes)
      this.#bytes -= bytesOf(this.#kept.shift());
    return this.#kept;
  }

  #dropLost({ done, doneRuns }: StoreState): void {
    const remembered = new Set(done.map(({ update }) => update.id));
    this.#kept = this.#kept.filter(
      ({ update: { id } }) => remembered.has(id) || doneRuns.some((run) => isInRun(run, id)),
    );
    this.#bytes = this.#kept.reduce((sum, each) => sum + bytesOf(each), 0);
    this.#done = done;
  }
}
