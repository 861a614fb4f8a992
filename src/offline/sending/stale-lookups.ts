/** A lost update is retried with the values of its lookup. Once a front end has refused those values, the tab runs the lookup again (rule A50). */

import { isUnfoundLookup } from '../../compat/wording.js';
import type { Arguments } from '../../wire/arguments.js';
import type { Attempt, Pending } from '../log/state.js';

const refused = new WeakSet<Arguments>();

export const usableValuesOf = ({ completed }: Pending): Arguments | undefined =>
  completed !== undefined && refused.has(completed) ? undefined : completed;

/** Reports such a refusal as `unsent`, which frees the update for a new body. After several attempts, the update fails, and its retry gets that body. */
export function unlessStale(attempt: Attempt, pending: Pending): Attempt {
  const values = usableValuesOf(pending);
  if (values === undefined || attempt.kind !== 'rejected' || !isUnfoundLookup(attempt))
    return attempt;
  refused.add(values);
  const isOnlyAttempt = attempt.hadNoEffect && pending.attempts === 1;
  return isOnlyAttempt ? { kind: 'unsent', n: attempt.n } : attempt;
}
