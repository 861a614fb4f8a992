/** The callers that wait for the outcomes of queued updates. */

import { HearsayError } from '../base/errors.js';
import type { Failure, Outcome } from './api.js';
import { pendingWithId, type StoreState } from './log/state.js';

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
  readonly #waiters = new Set<Waiter>();
  #changes = 0;

  of(id: string, state: StoreState): Promise<Outcome> {
    if (!isPending(state, id)) return Promise.resolve(outcomeOf(state, id));
    return new Promise((resolve, reject) => this.#waiters.add({ id, resolve, reject }));
  }

  /** Resolves the callers whose updates have left the queue. */
  settle(state: StoreState): void {
    if (state.changes === this.#changes) return;
    this.#changes = state.changes;
    for (const waiter of this.#waiters) {
      if (isPending(state, waiter.id)) continue;
      this.#waiters.delete(waiter);
      waiter.resolve(outcomeOf(state, waiter.id));
    }
  }

  close(state: StoreState): void {
    this.settle(state);
    const message = 'the store was closed; the update stays pending';
    for (const { reject } of this.#waiters) reject(new HearsayError('UNAVAILABLE', message));
    this.#waiters.clear();
  }
}

const isPending = (state: StoreState, id: string): boolean =>
  pendingWithId(state, id) !== undefined;

function outcomeOf({ done, failed, withdrawn }: StoreState, id: string): Outcome {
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
