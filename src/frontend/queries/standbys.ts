/**
 * Tracks the replicas that were sent a query and are not known to run it (rule A10). Such a standby is ready once it has
 * reported that no answer follows. A ready standby takes over from an executor that has failed or is late.
 */

import type { Name } from '../../base/ids.js';
import type { Answer, Collected } from '../../wire/messages.js';
import { isAtBranch } from '../branch.js';
import { isReliable } from '../routing.js';
import type { PendingQuery, Replica } from '../state.js';
import { currentId, noteAnswer, type Turn } from '../turn.js';

/** Notes what a report says about its sender's answer: that it never comes, or only after a fetch. */
export function noteReport(
  turn: Turn,
  pending: PendingQuery,
  name: Name,
  { requestId, standsByAt }: Collected,
): void {
  const { outstanding, standbys, target } = pending;
  if (requestId !== currentId(pending) || !outstanding.has(name)) return;
  if (standsByAt === undefined) standbys.add(name);
  else if (!standbys.has(name)) return;
  // Only the report that a read has waited for is a latency. Quick reports would hide an overloaded executor.
  else if (target !== null && pending.round === 1) noteAnswer(turn, pending, name);
  else outstanding.delete(name);
}

export const isReady = ({ standbys, outstanding }: PendingQuery, name: Name): boolean =>
  standbys.has(name) && !outstanding.has(name);

/** Returns the best ready standby. */
export function readyStandby({ state, nowMs }: Turn, pending: PendingQuery): Replica | undefined {
  // No member runs a query for a branch.
  if (isAtBranch(state)) return undefined;
  for (const name of pending.standbys) {
    const replica = state.replicas.get(name);
    if (replica?.link != null && isReady(pending, name) && isReliable(state, name, nowMs))
      return replica;
  }
  return undefined;
}

export const answersOfRound = (pending: PendingQuery): Answer[] =>
  [...pending.answers.values()].filter(({ requestId }) => requestId === currentId(pending));
