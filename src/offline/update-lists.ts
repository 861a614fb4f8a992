/** The lists of a store's status, which keep their identity while the queue is unchanged. */

import type { StoreStatus } from './api.js';
import type { StoreState } from './state.js';

type Lists = Pick<StoreStatus, 'pending' | 'waiting' | 'failed'>;

export class UpdateLists {
  #changes = 0;
  #lists: Lists = { pending: [], waiting: [], failed: [] };

  of({ changes, pending, waiting, failed }: StoreState): Lists {
    if (changes === this.#changes) return this.#lists;
    this.#changes = changes;
    const withReasons = (waiting.size === 0 ? [] : pending).flatMap(({ update, n }) => {
      const reason = waiting.get(n);
      return reason === undefined ? [] : [Object.freeze({ ...update, ...reason })];
    });
    this.#lists = {
      pending: Object.freeze(pending.map(({ update }) => update)),
      waiting: Object.freeze(withReasons),
      failed: Object.freeze([...failed]),
    };
    return this.#lists;
  }
}
