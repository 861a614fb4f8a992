/**
 * Repairs lost gossip (rules A11, K3). A record is overdue if its holder had it a whole period ago, and a peer still
 * lacks it. Newer records are probably in transit. The holder offers the overdue records, or sends them again.
 */

import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { Heartbeat } from '../../../wire/messages.js';
import { gossipToAll, hasRoom, weightInFlight } from './flow.js';
import { mustPull, offerAgain, offerAll, prefersOffers, resumeIfPulled } from './offers.js';
import { onOffer } from './pull.js';
import { isBranchPeer } from '../branches/roles.js';
import { isDistant, type Peer } from '../state.js';
import { type Turn, wakeBy } from '../turn.js';

/** A gossip message that is not acknowledged after this long counts as lost. */
const ACKNOWLEDGEMENT_TIMEOUT_MS = 1000;

/** The weight that 64 kbit/s carry in a millisecond. An unpaced link reports no progress within a message. */
const THIN_WEIGHT_A_MS = 24;

/** Repairs each link once a period, and sends what a pause has held back. */
export function antiEntropy(turn: Turn): void {
  const { state, nowMs } = turn;
  if (nowMs >= state.nextAntiEntropyMs) {
    state.nextAntiEntropyMs = nowMs + state.tuning.gossipIntervalMs;
    for (const peer of state.peers.values()) {
      forgetLost(turn, peer);
      repair(turn, peer, state.antiEntropyLength, state.antiEntropyTimestamp, offerAgain);
    }
    state.antiEntropyTimestamp = state.durable.value();
    state.antiEntropyLength = state.durableLength;
  }
  gossipToAll(turn);
  wakeBy(turn, state.nextAntiEntropyMs);
}

/** Repairs a new connection. Nothing is in transit, so every durable record is overdue. */
export function repairAfterHello(turn: Turn, peer: Peer): void {
  const { durableLength, durable } = turn.state;
  repair(turn, peer, durableLength, durable.value(), () => offerAll(turn, peer));
}

/** Offers the overdue records, which lie below `length`, or rewinds the stream to the first that the peer lacks. */
function repair(
  turn: Turn,
  peer: Peer,
  length: number,
  overdue: VectorTimestamp,
  offer: typeof offerAgain,
): void {
  const { state, nowMs } = turn;
  const { policy, stream, transfers } = peer;
  if (policy.repair !== 'anti-entropy' || stream.flow.state === 'idle') return;
  if (mustPull(turn, peer)) return offer(turn, peer, state.durable.value());
  const firstLacking = state.log.firstUncovered(peer.timestamp);
  if (firstLacking >= length) return;
  resumeIfPulled(state, peer);
  if (prefersOffers(turn, peer) || stream.flow.state === 'offered' || transfers.isSending)
    return offer(turn, peer, overdue);
  const waitedMs = nowMs - (stream.inFlight[0]?.sentAtMs ?? nowMs);
  if (!hasRoom(peer) || waitedMs >= ACKNOWLEDGEMENT_TIMEOUT_MS) return;
  stream.sentUpTo = Math.min(stream.sentUpTo, firstLacking);
  stream.repairsUpTo = length;
}

/** Takes a holder's previous heartbeat as its offer. A branch's link has too few reports for anti-entropy. */
export function repairAfterHeartbeat(
  turn: Turn,
  peer: Peer,
  { replicaTimestamp, standing }: Heartbeat,
): void {
  const { membership, gossip } = turn.state;
  const { branchLink } = peer;
  const overdue = branchLink.announced;
  branchLink.announced = replicaTimestamp.merge(
    VectorTimestamp.of([[membership.order, standing.commit]]),
  );
  // Otherwise every member would pull a branch's backlog over one link.
  const mayPull = gossip === 'on' && (branchLink.isRelay || !isBranchPeer(peer));
  if (overdue !== null && mayPull) onOffer(turn, peer, overdue);
}

function forgetLost({ nowMs }: Turn, peer: Peer): void {
  const { stream, transfers } = peer;
  if (transfers.isSending) return;
  const isBlind = transfers.batchBytes === null && isDistant(peer);
  const transferMs = isBlind ? weightInFlight(peer) / THIN_WEIGHT_A_MS : 0;
  const roundTripsMs = isDistant(peer) ? 2 * (peer.roundTripMs ?? 0) : 0;
  const timeoutMs = ACKNOWLEDGEMENT_TIMEOUT_MS + roundTripsMs + transferMs;
  stream.inFlight = stream.inFlight.filter(({ sentAtMs }) => nowMs - sentAtMs < timeoutMs);
}
