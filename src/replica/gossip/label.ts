/**
 * Under which configuration this replica speaks (rule C3): the newest that it knows durably to
 * be committed. What is acknowledged or collected under two labels is never counted together.
 */

import type { MemberId, Name } from '../../base/ids.js';
import type { Configuration, Member } from '../../log/membership.js';
import type { GossipState } from './state.js';

/** The label as it is told: 0 where this replica does not count (rules C3, E). */
export function toldEpoch({ label, membership, self, forced }: GossipState): number {
  if (!label.isClaimed || forced.log.halted !== '') return 0;
  const { configuration, previous } = membership;
  const labelled = label.epoch === configuration.epoch ? configuration : previous;
  if (labelled === null || labelled.epoch !== label.epoch) return 0;
  return memberOf(labelled, self.name, self.memberId) === undefined ? 0 : label.epoch;
}

/**
 * Whether what this replica holds may be counted for fresh queries now: not while its log has a
 * configuration that is newer than its label, or a reader under the old one could miss an update that
 * was acknowledged under the new one.
 */
export function isCountedNow({ counted, label, membership }: GossipState): boolean {
  const { proposed, configuration } = membership;
  return counted && label.isClaimed && proposed === null && label.epoch === configuration.epoch;
}

/** Whether this replica is a member of the newest committed configuration. */
export const isMember = (state: GossipState): boolean =>
  isMemberIn(state, state.membership.configuration, state.self.name);

/** Whether a name stands for a member of this configuration now. */
export const isMemberIn = (state: GossipState, configuration: Configuration, name: Name): boolean =>
  memberOf(configuration, name, identityOf(state, name)) !== undefined;

/** The member of a configuration that a name stands for; a name alone may be another identity's. */
export function memberOf(
  { members }: Configuration,
  name: Name,
  id: MemberId | null,
): Member | undefined {
  return members.find((member) => member.name === name && (member.id === null || member.id === id));
}

/** Whose name it is now. */
const identityOf = ({ self, peers }: GossipState, name: Name): MemberId | null =>
  name === self.name ? self.memberId : (peers.get(name)?.memberId ?? null);
