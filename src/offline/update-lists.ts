/** The lists of a store's status, which keep their identity while the queue is unchanged. */

import { HearsayError } from '../base/errors.js';
import { isMarked, withoutMark } from '../wire/random-mark.js';
import type { QueuedUpdate, StoreStatus } from './api.js';
import {
  frozen,
  pendingWith,
  pendingWithId,
  type StoredUpdate,
  type StoreState,
} from './log/state.js';
import { QueueCursor } from './log/queue-cursor.js';

/** A retired branch resubmits its updates when it returns (rule K7), so a new entry could double one. */
const AFTER_BRANCHES =
  'wait until each absent branch has returned, because it may still bring them; then check the data, and enter them again only if they are missing';

type Lists = Pick<StoreStatus, 'pending' | 'waiting' | 'failed' | 'lost'>;

function asCalled<Update extends StoredUpdate>(update: Update): Update {
  if (update.isFixed !== true && !isMarked(update.args)) return update;
  const { isFixed: _, filled: __, ...called } = update;
  return frozen({ ...called, args: withoutMark(update.args) }) as Update;
}

export class UpdateLists {
  readonly #cursor = new QueueCursor();
  #pending: QueuedUpdate[] = [];
  #changes = 0;
  #lists: Lists = { pending: [], waiting: [], failed: [], lost: [] };
  #error: HearsayError | null = null;

  /** Reports the list `lost` to a page that does not read that list. */
  get error(): HearsayError | null {
    return this.#error;
  }

  of(state: StoreState): Lists {
    const { changes, waiting, failed, lost } = state;
    if (changes === this.#changes) return this.#lists;
    this.#changes = changes;
    const withReasons = [...waiting]
      .sort(([one], [other]) => one - other)
      .flatMap(([n, reason]) => {
        const update = pendingWith(state, n)?.update;
        return update === undefined ? [] : [Object.freeze({ ...asCalled(update), ...reason })];
      });
    this.#followQueue(state);
    this.#lists = {
      pending: Object.freeze(this.#pending.slice()),
      waiting: Object.freeze(withReasons),
      failed: Object.freeze(failed.map(asCalled)),
      lost: frozen([...lost]),
    };
    const count = lost.reduce((sum, each) => sum + each.count, 0);
    const message = `after a restore, or a lost or damaged disk, the cluster lacks ${count} of this user's earlier updates, whose contents this device no longer has: ${state.hasUsedBranch ? AFTER_BRANCHES : 'check the data, and enter them again'}`;
    if (count === 0) this.#error = null;
    else if (message !== this.#error?.message) this.#error = new HearsayError('EXPIRED', message);
    return this.#lists;
  }

  #followQueue(state: StoreState): void {
    const { added, isAnew } = this.#cursor.advance(state);
    const last = this.#pending.at(-1);
    if (isAnew) this.#pending = [];
    else if (last !== undefined && pendingWithId(state, last.id) === undefined) this.#pending.pop();
    for (const { update } of added) this.#pending.push(asCalled(update));
    this.#pending.splice(0, this.#pending.length - state.pending.length);
  }
}
