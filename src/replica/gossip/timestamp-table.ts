/**
 * The paper's timestamp table (`tableTS`): what each peer has reported to hold durably. A report counts for
 * compaction only once the local state covers it (`covered`, rule A13).
 */

import { isReservedOrigin, type Origin } from '../../base/ids.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { GossipState, Peer } from './state.js';
import type { Turn } from './turn.js';

/** Merges a peer's reported timestamp. Only a hello may lower the known timestamp (rule A11). */
export function hear(turn: Turn, peer: Peer, replicaTimestamp: VectorTimestamp): void {
  peer.timestamp = peer.timestamp.merge(replicaTimestamp);
  noteTold(turn, peer);
}

/** The entries of `valueTS` that no other member is known to hold (rule A16). */
export function unsharedRecords(state: GossipState): VectorTimestamp {
  let unshared = VectorTimestamp.zero;
  // Gossip is switched off to show records that stay at one replica. A branch never waits for its link.
  if (state.gossip === 'off' || state.self.branch !== undefined) return unshared;
  for (const [origin, count] of state.value.value()) {
    if (!isReservedOrigin(origin) && heldByOtherMember(state, origin) < count)
      unshared = unshared.with(origin, count);
  }
  return unshared;
}

/** The most records of an origin that another member is known to hold. */
export function heldByOtherMember({ membership, peers }: GossipState, origin: Origin): number {
  let most = 0;
  for (const { name } of membership.configuration.members)
    most = Math.max(most, peers.get(name)?.timestamp.get(origin) ?? 0);
  return most;
}

/** Notes that the peer has reported its timestamp. */
export function noteTold({ state }: Turn, peer: Peer): void {
  noteCovered(state, peer);
  // A branch compacts by a member's summary instead (rule K5).
  if (state.self.branch === undefined) peer.uncovered ??= peer.timestamp;
  noteCovered(state, peer);
}

/** Adopts the waiting report once the state covers it. Under load the state may never cover the newest report. */
export function noteCovered({ value }: GossipState, peer: Peer): void {
  const { summary } = peer.branchLink;
  if (summary?.after.leq(value) === true) {
    peer.covered = summary.held;
    peer.branchLink.summary = null;
  }
  if (peer.uncovered?.leq(value) !== true) return;
  peer.covered = peer.uncovered;
  peer.uncovered = null;
}
