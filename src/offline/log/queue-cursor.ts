/** Reads each pending update once, so that a further update costs the same however long the queue is. */

import { type Pending, pendingAfter, type StoreState } from './state.js';

export class QueueCursor {
  #state: StoreState | null = null;
  #rollbacks = 0;
  #n = 0;

  /**
   * Returns the updates that were queued since the last call, or with `isAnew` the whole queue. Without `isAnew`, the only
   * other changes are that the first updates are done, and that the last update was replaced.
   */
  advance(state: StoreState): { readonly added: readonly Pending[]; readonly isAnew: boolean } {
    const isAnew = state !== this.#state || state.rollbacks !== this.#rollbacks;
    const added = pendingAfter(state, isAnew ? 0 : this.#n);
    this.#state = state;
    this.#rollbacks = state.rollbacks;
    this.#n = state.n;
    return { added, isAnew };
  }
}
