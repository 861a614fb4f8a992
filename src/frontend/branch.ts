/**
 * Routes the requests of a branch's front end (rule K4). The branch serves them alone, unless they ask for more than one
 * site can promise. Only then does the front end ask the members, and its driver connects to them.
 */

import type { Name } from '../base/ids.js';
import type { ClientUpdate } from '../wire/messages.js';
import type { FrontendEffect } from './events.js';
import type { FrontendState, Pending, Replica } from './state.js';

export const isAtBranch = ({ self }: FrontendState): boolean => self.isAtBranch === true;

/** Whether this replica is the branch of this process. It needs no listing here, because it declines requests without one. */
export const isOwnBranch = ({ self }: FrontendState, { name }: Pick<Replica, 'name'>): boolean =>
  self.isAtBranch === true && name === self.ownReplica;

/** Lists the branch of this process, if there is one. */
export const ownBranchOf = (state: FrontendState): Name[] =>
  isAtBranch(state) ? [state.self.ownReplica as Name] : [];

/** Whether an update needs copies at the members before its answer. */
export const wantsMembers = ({ minCopies, durability }: ClientUpdate): boolean =>
  minCopies === 2 || durability === 'two-zones';

/** Whether the front end of a branch may send a request to a replica. Without a request, only the branch counts. */
export function mayBranchAsk(
  state: FrontendState,
  pending: Pending | null,
  replica: Replica,
): boolean {
  const isOwn = isOwnBranch(state, replica);
  // The members only report for a fresh query. The branch runs it, so the session sees nothing that the branch lacks.
  if (pending?.kind === 'query' && pending.level === 'fresh' && pending.round === 1) return !isOwn;
  const lead = pending?.kind === 'update' ? pending.calls[0]?.request : undefined;
  return isOwn || (lead !== undefined && wantsMembers(lead));
}

/** Has the driver connect to the members, and stay connected for a while. */
export function reachMembers({
  state,
  effects,
}: {
  readonly state: FrontendState;
  readonly effects: FrontendEffect[];
}): void {
  if (isAtBranch(state)) effects.push({ kind: 'reach-members' });
}
