/**
 * Withholds unshared records from a branch with a credential (rule M4). Such a branch cannot pass a record back. If the
 * record's only member died, no other member could store the branch's later updates.
 */

import type { Origin } from '../../../base/ids.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { isBranchPeer } from './roles.js';
import type { GossipState, Peer } from '../state.js';
import { heldByOtherMember } from '../timestamp-table.js';
import { type Turn, wakeBy } from '../turn.js';

/** After this long a relay sends its records anyway. By then a branch has left a relay that is only cut off. */
const PATIENCE_MS = 10_000;

const LOOK_AGAIN_MS = 20;

const withholdsFrom = ({ membership, gossip }: GossipState, peer: Peer): boolean =>
  peer.hasCredential &&
  isBranchPeer(peer) &&
  gossip === 'on' &&
  membership.configuration.members.length > 1 &&
  !(peer.branchLink.isRelay && peer.branchLink.withheld?.isOverdue === true);

const isShared = (state: GossipState, origin: Origin, seq: number): boolean =>
  state.membership.dropped.has(origin) || heldByOtherMember(state, origin) >= seq;

export const isWithheld = (
  state: GossipState,
  peer: Peer,
  { origin, seq }: { readonly origin: Origin; readonly seq: number },
): boolean => withholdsFrom(state, peer) && !isShared(state, origin, seq);

/** Returns the part of `replicaTS` that the peer may get. */
export function offeredTo(state: GossipState, peer: Peer): VectorTimestamp {
  const durable = state.durable.value();
  if (!withholdsFrom(state, peer)) return durable;
  return VectorTimestamp.of(
    [...durable].map(([origin, seq]) => [origin, Math.min(seq, heldByOtherMember(state, origin))]),
  );
}

/** Times the wait for the record at which a relay's gossip has stopped. */
export function timeWithholding(turn: Turn, peer: Peer): void {
  const { state, nowMs } = turn;
  const { branchLink, stream } = peer;
  if (!branchLink.isRelay) return;
  const { withheld } = branchLink;
  if (withheld !== null && isShared(state, withheld.origin, withheld.seq))
    branchLink.withheld = null;
  else if (withheld !== null) withheld.isOverdue = nowMs - withheld.sinceMs >= PATIENCE_MS;
  if (!withholdsFrom(state, peer) || stream.sentUpTo >= state.durableLength) return;
  const { origin, seq } = state.log.at(stream.sentUpTo);
  if (isShared(state, origin, seq)) return;
  branchLink.withheld ??= { origin, seq, sinceMs: nowMs, isOverdue: false };
  wakeBy(turn, nowMs + LOOK_AGAIN_MS);
}
