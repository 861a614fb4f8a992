/** Measures a replica's load, and decides which client requests to decline (rule H, Statuses). */

import type { ErrorCode } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { LinkId } from './interface/events.js';
import { isListed } from './gossip/membership/label.js';
import { send } from './gossip/turn.js';
import type { ReplicaState, ReplicaTurn } from './state.js';

/** Requests that wait, forced updates without an answer, and what is not on the disk yet. */
export const queueLength = (state: ReplicaState): number =>
  state.waitingById.size +
  state.forced.pending.size +
  state.log.sizeFrom(state.durableLength) +
  state.forced.underWay.length;

/** Whether the replica has work that it should finish before it stops. */
export const isBusy = (state: ReplicaState): boolean =>
  queueLength(state) > 0 || state.forced.handover !== null || isOnlyHolder(state);

/** Whether no other reachable member holds all that this replica accepted. */
function isOnlyHolder(state: ReplicaState): boolean {
  const { self, gossip, durable, membersAndLearners } = state;
  if (gossip === 'off') return false;
  const reached = [...membersAndLearners.values()].filter(({ link }) => link !== null);
  const own = durable.get(self.origin);
  return reached.length > 0 && !reached.some(({ timestamp }) => timestamp.get(self.origin) >= own);
}

/** Admits a client's request, or declines it at once. */
export function isTaken(
  turn: ReplicaTurn,
  link: LinkId,
  requestId: number,
  what: 'query' | 'update',
): boolean {
  const refusal = refusalOf(turn.state, what);
  if (refusal !== null) send(turn, link, { kind: 'declined', requestId, ...refusal });
  return refusal === null;
}

/**
 * Returns the reason to decline a client's request, or null. An overloaded replica sheds queries, which any other
 * replica can answer, but never updates.
 */
function refusalOf(
  state: ReplicaState,
  what: 'query' | 'update',
): { readonly code: ErrorCode; readonly message: string } | null {
  const { self, status } = state;
  if (!isListed(state)) {
    return {
      code: 'UNAVAILABLE',
      message: `${self.name} is not a member of the cluster, or is still joining`,
    };
  }
  if (state.forced.log.halted !== '') {
    const message = `${self.name} is paused for the recovery ${state.forced.log.halted}`;
    return { code: 'UNAVAILABLE', message };
  }
  const { value } = status;
  if (value === 'OFFLINE') return { code: 'UNAVAILABLE', message: `${self.name} is OFFLINE` };
  if (value !== 'OVERLOADED' || what !== 'query') return null;
  const queue = queueLength(state);
  if (queue <= LIMITS.queueForQueries) return null;
  const message = `${self.name} is OVERLOADED, with ${queue} requests in progress, and rejects queries; try again in 1 s`;
  return { code: 'OVERLOADED', message };
}
