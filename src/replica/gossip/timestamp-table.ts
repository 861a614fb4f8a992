/**
 * The paper's timestamp table (`tableTS`): what each other replica is known to hold durably, by its own word.
 * What records may be collected for counts only as far as this state covers it too (`covered`, rule A13).
 */

import { isReservedOrigin, type Origin } from '../../base/ids.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { GossipState, Peer } from './state.js';
import type { Turn } from './turn.js';

/** A peer has at least this much; only a hello may say less than was known (rule A11). */
export function hear(turn: Turn, peer: Peer, replicaTimestamp: VectorTimestamp): void {
  peer.timestamp = peer.timestamp.merge(replicaTimestamp);
  noteTold(turn, peer);
}

/** The entries of `valueTS` that no other member is known to hold (rule A16). */
export function unsharedRecords(state: GossipState): VectorTimestamp {
  let unshared = VectorTimestamp.zero;
  // Gossip is switched off to show records that stay at one replica.
  if (state.gossip === 'off') return unshared;
  for (const [origin, count] of state.value.value()) {
    if (!isReservedOrigin(origin) && !isHeldByPeer(state, origin, count))
      unshared = unshared.with(origin, count);
  }
  return unshared;
}

const isHeldByPeer = ({ membership, peers }: GossipState, origin: Origin, count: number): boolean =>
  membership.configuration.members.some(
    ({ name }) => (peers.get(name)?.timestamp.get(origin) ?? 0) >= count,
  );

/** The peer has told what it holds. */
export function noteTold({ state }: Turn, peer: Peer): void {
  noteCovered(state, peer);
  peer.uncovered ??= peer.timestamp;
  noteCovered(state, peer);
}

/** What it told last is covered at some later time, while it goes on telling more. */
export function noteCovered({ value }: GossipState, peer: Peer): void {
  if (peer.uncovered?.leq(value) !== true) return;
  peer.covered = peer.uncovered;
  peer.uncovered = null;
}
