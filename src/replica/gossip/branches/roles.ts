/** Derives each link's policy from the roles of its two ends, so that other code need not ask for those roles (rule K1). */

import type { LinkId } from '../../interface/events.js';
import { AMONG_MEMBERS, FROM_BRANCH, TO_BRANCH } from '../links/link-state.js';
import type { GossipState, Peer } from '../state.js';

/** Whether the configuration lists this replica as a branch. Before that, a branch is an ordinary learner. */
export const isBranch = ({ membership, self, branches }: GossipState): boolean =>
  membership.isBranch(self.memberId) || branches.standsIn;

export const isBranchPeer = ({ policy }: Peer): boolean => policy === TO_BRANCH;

/** Whether either end of the connection to this peer is a branch. */
export const isBranchLink = ({ policy }: Peer): boolean => policy !== AMONG_MEMBERS;

export const linksAmongMembers = ({ peerByLink }: GossipState): LinkId[] =>
  [...peerByLink].flatMap(([link, peer]) => (isBranchLink(peer) ? [] : [link]));

/** Chooses the policies again, after a change of the membership, of the set of peers or of a peer's identity. */
export function assignRoles(state: GossipState): void {
  const toMembers = isBranch(state) ? FROM_BRANCH : AMONG_MEMBERS;
  state.membersAndLearners.clear();
  for (const peer of state.peers.values()) {
    const policy = state.membership.isBranch(peer.memberId) ? TO_BRANCH : toMembers;
    // A pause waits for the records that the earlier policy sends.
    if (policy !== peer.policy) peer.stream.flow = { state: 'idle' };
    peer.policy = policy;
    if (!isBranchPeer(peer)) state.membersAndLearners.set(peer.name, peer);
    switchStream(state, peer);
  }
}

/** Starts or stops the gossip to a peer, as its link's policy demands. Returns true if the gossip has started. */
export function switchStream(state: GossipState, peer: Peer): boolean {
  const { link, policy, stream, branchLink } = peer;
  const isOn =
    link !== null && (!policy.isRelayOnly || (branchLink.isRelay && !branchLink.isOutdated));
  if (isOn === (stream.flow.state !== 'idle')) return false;
  stream.flow = { state: isOn ? 'streaming' : 'idle' };
  stream.sentUpTo = state.durableLength;
  return isOn;
}
