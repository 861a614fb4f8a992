/**
 * Keeps a long query from blocking all replicas (rule A25). A replica that runs a query is as silent as a frozen
 * replica, so a second replica runs the query too, but no third.
 */

import type { Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { isReliable } from '../routing.js';
import { answersOfRound } from './standbys.js';
import type { Asked, FrontendTuning, PendingQuery, ReadGroup } from '../state.js';
import type { Turn } from '../turn.js';

const MOST_BLOCKED = 2;

/** The time for a replica to recover from a stopped query, and for its answer to arrive. */
const ANSWER_MS = 1000;

/**
 * Whether the query itself may be the reason why its replicas do not answer (rule A25). It would then block every
 * further replica too, so it waits until the asked replicas must have stopped it.
 */
export function mayBlockReplicas(turn: Turn, pending: PendingQuery): boolean {
  const { answers, outstanding } = pending;
  if (answers.size > 0 || outstanding.size < MOST_BLOCKED) return false;
  return countBlocked(turn, pending, outstanding.keys()) >= MOST_BLOCKED;
}

/** Whether the query may be running at so many executors that no standby may take over. */
export const mayBlockExecutors = (turn: Turn, pending: PendingQuery): boolean =>
  countBlocked(turn, pending, executorsOf(pending)) >= MOST_BLOCKED;

/** Whether the first answer of this round is still to come from an executor. Another round would run the query again. */
export function isRunning(turn: Turn, pending: PendingQuery): boolean {
  if (answersOfRound(pending).length > 0) return false;
  const executors = executorsOf(pending);
  return (
    executors.some((name) => isReliable(turn.state, name, turn.nowMs)) ||
    countBlocked(turn, pending, executors) > 0
  );
}

const executorsOf = ({ outstanding, standbys }: PendingQuery): Name[] =>
  [...outstanding.keys()].filter((name) => !standbys.has(name));

/** Counts the replicas that have been silent since they got the query, and may still be running it. */
function countBlocked(
  { state, nowMs }: Turn,
  { outstanding, calls }: PendingQuery,
  names: Iterable<Name>,
): number {
  const runningMs = runningMsOf(state.tuning, calls);
  let blocked = 0;
  for (const name of names) {
    const { atMs } = outstanding.get(name) as Asked;
    const heardAtMs = state.replicas.get(name)?.lastHeardMs ?? 0;
    if (heardAtMs < atMs + state.hedgeAfterMs && nowMs < atMs + runningMs) blocked++;
  }
  return blocked;
}

/**
 * Returns the time after which a replica has answered or stopped these calls. A call that may run until its timeout
 * counts as an ordinary one. Otherwise two frozen replicas would make it fail.
 */
function runningMsOf({ queryMsOf }: FrontendTuning, calls: Readonly<ReadGroup>): number {
  let longestMs: number = LIMITS.queryMs;
  for (const { request } of calls) {
    const queryMs = queryMsOf?.(request.operation) ?? 0;
    if (queryMs + ANSWER_MS < request.timeoutMs) longestMs = Math.max(longestMs, queryMs);
  }
  return longestMs + ANSWER_MS;
}
