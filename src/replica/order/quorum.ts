/**
 * Computes quorums from this replica's own log (rule C2). A quorum needs a majority of the newest configuration.
 * Until that configuration is known to be committed, it also needs a majority of the previous one. The quorums of
 * successive configurations therefore intersect (one-entry joint consensus).
 */

import type { Name } from '../../base/ids.js';
import { majorityIn } from '../../log/membership.js';
import { isMemberIn } from '../gossip/membership/label.js';
import type { OrderState } from './state.js';

/** Whether a replica belongs to a configuration that counts for quorums. */
export const isElector = (state: OrderState, name: Name): boolean =>
  state.membership.electorates.some((configuration) => isMemberIn(state, configuration, name));

/** Whether these are a quorum. */
export function isQuorum(state: OrderState, names: ReadonlySet<Name>): boolean {
  return state.membership.electorates.every((configuration) => {
    let count = 0;
    for (const name of names) if (isMemberIn(state, configuration, name)) count++;
    return count >= majorityIn(configuration);
  });
}

/** Returns the last entry that a quorum holds, given each member's log length. */
export function heldByQuorum(state: OrderState, heldBy: ReadonlyMap<Name, number>): number {
  const each = state.membership.electorates.map((configuration) => {
    const held = configuration.members.map(({ name }) =>
      isMemberIn(state, configuration, name) ? (heldBy.get(name) ?? 0) : 0,
    );
    return held.sort((a, b) => b - a)[majorityIn(configuration) - 1] ?? 0;
  });
  return Math.min(...each);
}

/**
 * A replica may vote if it remembers all its promises (rule B12) and a majority has granted its start. Only the candidate
 * must be a member by its own log. It counts the members named in that log, which is as far as any voter's. A new
 * member can therefore vote before it receives the change that added it.
 */
export const mayVote = ({ forced, label }: OrderState): boolean =>
  forced.log.mayVote && forced.log.halted === '' && label.isStartGranted;

export const mayStand = (state: OrderState): boolean =>
  mayVote(state) && isElector(state, state.self.name);

/** A learner acknowledges too. It does not count for quorums, but the primary sees its progress. */
export const mayAcknowledge = (state: OrderState): boolean =>
  state.forced.log.mayVote &&
  state.forced.log.halted === '' &&
  (state.label.isStartGranted || !isElector(state, state.self.name));
