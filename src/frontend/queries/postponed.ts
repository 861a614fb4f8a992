/**
 * Chooses among answers that postpone watched queries (rule A23). A replica that postpones answers sooner than a replica
 * that runs the queries. If the quicker answer won, two replicas could take turns to run them in vain.
 */

import type { Answer } from '../../wire/messages.js';
import { isWatched } from './query-groups.js';
import { awaited } from '../routing.js';
import type { Given } from './sharing.js';
import type { PendingQuery } from '../state.js';
import type { Turn } from '../turn.js';

const countPostponed = ({ outcome, outcomes = [outcome] }: Answer): number =>
  outcomes.filter(({ kind }) => kind === 'postponed').length;

/** Whether every answer so far postpones queries, which a further replica may be running. */
export const awaitsRun = ({ state, nowMs }: Turn, pending: PendingQuery): boolean =>
  pending.calls.some(isWatched) &&
  pending.answers.size > 0 &&
  [...pending.answers.values()].every((answer) => countPostponed(answer) > 0) &&
  awaited(state, pending, nowMs) > 0;

export const mostRunFirst = ({ answers }: PendingQuery, given: Iterable<Given>): Iterable<Given> =>
  answers.size < 2
    ? given
    : [...given].sort(([, one], [, other]) => countPostponed(one) - countPostponed(other));
