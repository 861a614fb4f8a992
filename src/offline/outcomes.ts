/** The callers that wait for the outcomes of queued updates. */

import { HearsayError } from '../base/errors.js';
import type { Failure, Outcome } from './api.js';
import { numberIn, pendingWithId, type StoreState } from './log/state.js';
import { countBelow } from '../base/collections/count-below.js';
import { QueueCursor } from './log/queue-cursor.js';
import { successorOf } from './log/replacements.js';

interface Waiter {
  readonly id: string;
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (error: HearsayError) => void;
}

const FORGOTTEN: Failure = {
  outcome: 'unknown',
  code: 'EXPIRED',
  message:
    'the store does not remember this update: it was dismissed, erased or retried under a new id, or many later updates are done',
};

const WITHDRAWN: Failure = {
  outcome: 'refused',
  code: 'REFUSED',
  message: 'the update was withdrawn',
};

export class Outcomes {
  /** Ordered by the numbers of their updates. */
  #waiters: Waiter[] = [];
  readonly #cursor = new QueueCursor();

  of(id: string, state: StoreState): Promise<Outcome> {
    if (!isPending(state, id)) return Promise.resolve(outcomeOf(state, id));
    const at = countBelow(this.#waiters, numberIn(id) + 1, (waiter) => numberIn(waiter.id));
    return new Promise((resolve, reject) => this.#waiters.splice(at, 0, { id, resolve, reject }));
  }

  /** Resolves the callers whose updates have left the queue. */
  settle(state: StoreState): void {
    const waits = ({ id }: Waiter): boolean => isPending(state, id);
    const first = this.#cursor.advance(state).isAnew ? -1 : this.#waiters.findIndex(waits);
    for (const waiter of this.#waiters.splice(0, first < 0 ? Infinity : first))
      if (waits(waiter)) this.#waiters.push(waiter);
      else waiter.resolve(outcomeOf(state, waiter.id));
  }

  close(state: StoreState): void {
    this.settle(state);
    const message = 'the store was closed; the update stays pending';
    for (const { reject } of this.#waiters) reject(new HearsayError('UNAVAILABLE', message));
    this.#waiters = [];
  }
}

const isPending = (state: StoreState, id: string): boolean =>
  pendingWithId(state, successorOf(state, id)) !== undefined;

function outcomeOf(state: StoreState, asked: string): Outcome {
  const { done, failed, withdrawn } = state;
  const id = successorOf(state, asked);
  const success = done.findLast(({ update }) => update.id === id);
  if (success !== undefined)
    return { outcome: 'done', result: success.result, copies: success.copies };
  const { outcome, code, message, issues, isLost } =
    failed.findLast((update) => update.id === id) ??
    (withdrawn.includes(id) ? WITHDRAWN : FORGOTTEN);
  return {
    outcome,
    code,
    message,
    ...(issues && { issues }),
    ...(isLost === true ? { isLost } : {}),
  };
}
