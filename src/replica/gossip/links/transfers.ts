/** Tracks the data in transit on paced connections, so that no rule requests or sends them again (rule A36). */

import { UTF8_BYTES_MAX } from '../../../base/bytes.js';
import { STALLED_MS } from '../../../base/distance.js';
import { isReservedOrigin, type Origin } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import type { ReplicaEvent } from '../../interface/events.js';
import type { Peer } from '../state.js';
import type { Turn } from '../turn.js';

/** The largest body crosses 64 kbit/s in half of this time. */
const BODY_TRANSFER_MS = 32_000;

export function onFlow(
  { state, nowMs }: Turn,
  flow: Extract<ReplicaEvent, { kind: 'flow' }>,
): void {
  const transfers = state.peerByLink.get(flow.link)?.transfers;
  if (transfers === undefined) {
    if (flow.isReceiving) state.receivesUpdateUntilMs = nowMs + STALLED_MS;
    return;
  }
  transfers.batchBytes = flow.batchBytes;
  transfers.isSending = flow.isSending;
  transfers.receivesUntilMs = flow.isReceiving ? nowMs + STALLED_MS : nowMs;
}

/** The greatest weight of a message with several records or entries. */
export const batchWeightFor = ({ transfers }: Peer): number =>
  Math.min(LIMITS.gossipBytes, UTF8_BYTES_MAX * (transfers.batchBytes ?? LIMITS.gossipBytes));

export const isReceiving = ({ nowMs }: Turn, peer: Peer): boolean =>
  nowMs < peer.transfers.receivesUntilMs;

/** Whether records are crossing a link, to this replica or to a neighbour that will pass them on. */
export const awaitsTransfer = (turn: Turn): boolean =>
  [...turn.state.peers.values()].some(
    (peer) => isReceiving(turn, peer) || peer.transfers.pulling !== null,
  );

/** Returns how many records of an origin are here. For the forced log this includes no-ops, unlike timestamps. */
export function heldOf({ state }: Turn, origin: Origin): number {
  return isReservedOrigin(origin) ? state.forced.log.commit : state.received.get(origin);
}

/** Whether a peer has offered, or may be sending, an origin's next record. */
export function maySupply(turn: Turn, peer: Peer, origin: Origin): boolean {
  const held = heldOf(turn, origin);
  const { offer, pull } = peer.transfers;
  if (offer !== null && offer.get(origin) > held) return true;
  return pull === null && isReceiving(turn, peer) && peer.timestamp.get(origin) > held;
}

/** Whether an origin's next record is an alias, and a front end may be sending its body. */
export const awaitsUpdate = (turn: Turn, origin: Origin): boolean =>
  turn.nowMs < turn.state.receivesUpdateUntilMs && awaitsBody(turn, origin);

function awaitsBody({ state, nowMs }: Turn, origin: Origin): boolean {
  const missing = state.missingBodies.get(origin);
  return missing !== undefined && nowMs - missing.sinceMs < BODY_TRANSFER_MS;
}

/** Whether an origin's next record will probably arrive without a further request. */
export function isUnderWay(turn: Turn, origin: Origin): boolean {
  for (const peer of turn.state.peers.values()) {
    if (maySupply(turn, peer, origin)) return true;
    const isBusy = peer.transfers.pull !== null || isReceiving(turn, peer);
    if (isBusy && awaitsBody(turn, origin)) return true;
  }
  return awaitsUpdate(turn, origin);
}
