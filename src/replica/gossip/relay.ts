/**
 * Moves records between a branch and one member, its relay (rule K3). The relay sends the branch all records and committed
 * entries, and passes the branch's records on. Reports are too rare here for anti-entropy, so the receiver repairs a loss:
 * it pulls what it still lacks of a heartbeat when the next heartbeat arrives.
 */

import { memberOf, nameOf } from '../../base/ids.js';
import { type ForcedEntry, orderedIn } from '../../log/forced-log.js';
import type { LogRecord } from '../../log/record.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Heartbeat } from '../../wire/messages.js';
import { covers, isBranch, isBranchPeer } from './branches.js';
import { offer, offerAll } from './offers.js';
import { onOffer } from './pull.js';
import type { GossipState, Peer } from './state.js';
import type { Turn } from './turn.js';

/** Whether gossip flows on a link with a branch. */
export function isFlowing(state: GossipState, peer: Peer): boolean {
  const { branchLink } = peer;
  if (!branchLink.isRelay || branchLink.isOutdated) {
    peer.sentUpTo = state.durableLength;
    return false;
  }
  if (branchLink.offered !== null && !covers(state, peer.timestamp, branchLink.offered))
    return false;
  branchLink.offered = null;
  return true;
}

/** Whether this member is the relay of the branch that has created a record. */
export function isRelayed({ membership, peers }: GossipState, { origin }: LogRecord): boolean {
  if (membership.configuration.branches === undefined) return false;
  const creator = peers.get(nameOf(origin));
  return creator?.branchLink.isRelay === true && membership.isBranch(memberOf(origin));
}

/** Returns the committed entries that a relay has yet to send. */
export function entriesFor(state: GossipState, peer: Peer): readonly ForcedEntry[] {
  const { durable, log } = state.forced;
  // The branch may have fetched entries while the gossip paused, and those may be compacted.
  const sent = Math.max(peer.branchLink.sentEntries, log.base);
  return isBranchPeer(state, peer) ? durable.slice(sent + 1, durable.commit) : [];
}

/** Offers all that is durable, in place of a long message. A relay pauses until the branch has pulled all of that. */
export function offerOnBranchLink(turn: Turn, peer: Peer): void {
  const { state } = turn;
  if (isBranch(state)) return offerAll(turn, peer);
  const { branchLink } = peer;
  const durable = state.durable.value();
  const unsent = entriesFor(state, peer);
  peer.sentUpTo = state.durableLength;
  // Timestamps omit the entries after the last update, so those follow as gossip.
  branchLink.sentEntries = orderedIn(durable);
  if (unsent.length === 0 && covers(state, peer.timestamp, durable)) return;
  branchLink.offered = durable;
  offer(turn, peer, durable);
}

/** Begins or ends the gossip with a peer. */
export function setRelay(turn: Turn, peer: Peer, isRelay: boolean): void {
  if (peer.branchLink.isRelay === isRelay) return;
  peer.branchLink.isRelay = isRelay;
  if (isRelay && !peer.branchLink.isOutdated) offerOnBranchLink(turn, peer);
}

/** Pulls what the peer's previous heartbeat has named. Newer records are probably in transit. */
export function repairFrom(
  turn: Turn,
  peer: Peer,
  { replicaTimestamp, standing }: Heartbeat,
): void {
  const { state } = turn;
  const { branchLink } = peer;
  const { announced } = branchLink;
  branchLink.announced = replicaTimestamp.merge(
    VectorTimestamp.of([[state.membership.order, standing.commit]]),
  );
  // Otherwise every member would pull a branch's backlog over one link.
  const mayPull = state.gossip === 'on' && (isBranch(state) || branchLink.isRelay);
  if (announced !== null && mayPull) onOffer(turn, peer, announced);
}
