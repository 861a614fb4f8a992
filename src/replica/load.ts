/** How much a replica has in hand, and what it does not take of clients (rules H). */

import type { ErrorCode } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { LinkId } from './events.js';
import { isMember } from './gossip/label.js';
import { send } from './gossip/turn.js';
import type { ReplicaState, ReplicaTurn } from './state.js';

/** Requests that wait, forced updates without an answer, and what is not on the disk yet. */
export const queueLength = (state: ReplicaState): number =>
  state.waitingById.size +
  state.forced.pending.size +
  (state.log.length - state.durableLength) +
  state.forced.underWay.length;

/** Whether there is something that a replica had better bring to an end before it goes. */
export const isBusy = (state: ReplicaState): boolean =>
  queueLength(state) > 0 || state.forced.handover !== null || isOnlyHolder(state);

/** No other member that can be reached holds all that was accepted here. */
function isOnlyHolder({ self, gossip, durable, peers }: ReplicaState): boolean {
  if (gossip === 'off') return false;
  const reached = [...peers.values()].filter(({ link }) => link !== null);
  const own = durable.get(self.origin);
  return reached.length > 0 && !reached.some(({ timestamp }) => timestamp.get(self.origin) >= own);
}

/** Takes a client's request, or declines it at once. */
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
 * Why a client's request that comes now is not taken, or null. An overloaded replica sheds queries, which
 * any other one can answer as well, and never updates.
 */
function refusalOf(
  state: ReplicaState,
  what: 'query' | 'update',
): { readonly code: ErrorCode; readonly message: string } | null {
  const { self, status } = state;
  if (!isMember(state)) {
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
