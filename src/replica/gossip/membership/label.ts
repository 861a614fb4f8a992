/**
 * A replica's label is the epoch of the newest configuration that it durably knows to be committed (rule C3).
 * Acknowledgements and quorum reads under different labels are never counted together.
 */

import type { MemberId, Name } from '../../../base/ids.js';
import type { Configuration, Member } from '../../../log/membership.js';
import { isBranch } from '../branches/roles.js';
import type { GossipState } from '../state.js';

/** Returns the epoch to report, or 0 if this replica must not be counted (rules C3, E). */
export function toldEpoch({ label, membership, self, forced }: GossipState): number {
  if (!label.isStartGranted || forced.log.halted !== '') return 0;
  // A damaged journal may have lost a later epoch, for which this replica has already reported its log (rule B12).
  if (!forced.log.mayVote) return 0;
  const { configuration, previous } = membership;
  const labelled = label.epoch === configuration.epoch ? configuration : previous;
  if (labelled === null || labelled.epoch !== label.epoch) return 0;
  return memberOf(labelled, self.name, self.memberId) === undefined ? 0 : label.epoch;
}

/**
 * Whether this replica counts for fresh queries. It does not while its log has a configuration newer than its
 * label. A read in the old epoch could otherwise miss an update acknowledged in the new epoch.
 */
export function isCountedNow({ counted, label, membership }: GossipState): boolean {
  const { proposed, configuration } = membership;
  return (
    counted && label.isStartGranted && proposed === null && label.epoch === configuration.epoch
  );
}

/** Whether this replica is a member of the newest committed configuration. */
export const isMember = (state: GossipState): boolean =>
  isMemberIn(state, state.membership.configuration, state.self.name);

/** Whether this replica serves clients: as a member or as a branch. */
export const isListed = (state: GossipState): boolean => isMember(state) || isBranch(state);

/** Whether the replica that currently has this name is a member of the configuration. */
export const isMemberIn = (state: GossipState, configuration: Configuration, name: Name): boolean =>
  memberOf(configuration, name, identityOf(state, name)) !== undefined;

/** Finds the member with this name and its current identity. Another identity may have used the same name. */
export function memberOf(
  { members }: Configuration,
  name: Name,
  id: MemberId | null,
): Member | undefined {
  return members.find((member) => member.name === name && member.id === id);
}

/** Returns the identity that currently has this name. */
const identityOf = ({ self, peers }: GossipState, name: Name): MemberId | null =>
  name === self.name ? self.memberId : (peers.get(name)?.memberId ?? null);
