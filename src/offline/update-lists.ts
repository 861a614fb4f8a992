/** The lists of a store's status, which keep their identity while the queue is unchanged. */

import { HearsayError } from '../base/errors.js';
import { isMarked, withoutMark } from '../wire/random-mark.js';
import type { QueuedUpdate, StoreStatus } from './api.js';
import { frozen, type StoreState } from './log/state.js';

type Lists = Pick<StoreStatus, 'pending' | 'waiting' | 'failed' | 'lost'>;

const asCalled = <Update extends QueuedUpdate>(update: Update): Update =>
  isMarked(update.args) ? frozen({ ...update, args: withoutMark(update.args) }) : update;

export class UpdateLists {
  #changes = 0;
  #lists: Lists = { pending: [], waiting: [], failed: [], lost: [] };
  #error: HearsayError | null = null;

  /** Reports the list `lost` to a page that does not read that list. */
  get error(): HearsayError | null {
    return this.#error;
  }

  of({ changes, pending, waiting, failed, lost }: StoreState): Lists {
    if (changes === this.#changes) return this.#lists;
    this.#changes = changes;
    const withReasons = (waiting.size === 0 ? [] : pending).flatMap(({ update, n }) => {
      const reason = waiting.get(n);
      return reason === undefined ? [] : [Object.freeze({ ...asCalled(update), ...reason })];
    });
    this.#lists = {
      pending: Object.freeze(pending.map(({ update }) => asCalled(update))),
      waiting: Object.freeze(withReasons),
      failed: Object.freeze(failed.map(asCalled)),
      lost: frozen([...lost]),
    };
    const count = lost.reduce((sum, each) => sum + each.count, 0);
    const message = `after a restore, or a lost or damaged disk, the cluster lacks ${count} of this user's earlier updates, whose contents this device no longer has: check the data, and enter them again`;
    if (count === 0) this.#error = null;
    else if (message !== this.#error?.message) this.#error = new HearsayError('EXPIRED', message);
    return this.#lists;
  }
}
