/** Detects that a majority is gone for good, which only an operator can repair (rule F). */

import { compareNames } from '../../base/ids.js';
import { recoveryCommand } from '../../base/text/recovery-command.js';
import { type Member, majorityIn } from '../../log/membership.js';
import type { MembersState } from './state.js';

/** Names the remedy if so many members have returned with empty disks that no majority is left. Otherwise null. */
export function lostMajority({ membership, peers, self }: MembersState): string | null {
  const { configuration } = membership;
  const isReplaced = ({ name, id }: Member): boolean => {
    if (name === self.name) return id !== self.memberId;
    const peer = peers.get(name);
    // A peer with an epoch is a member of a configuration that this replica has missed.
    return (
      peer?.link != null && peer.memberId !== id && peer.joins === 'replace' && peer.epoch === 0
    );
  };
  const lost = configuration.members.filter(isReplaced).map(({ name }) => name);
  const survivors = configuration.members
    .map(({ name }) => name)
    .filter((name) => !lost.includes(name));
  if (survivors.length === 0 || survivors.length >= majorityIn(configuration)) return null;
  const names = lost.toSorted(compareNames).join(', ');
  return `a majority, which is gone with the old disks of ${names}; to give up the updates that only those disks held, run: ${recoveryCommand(survivors, lost)}`;
}
