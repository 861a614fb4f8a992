/**
 * Offers records instead of sending them (rule A36). Several peers usually hold what a replica lacks, and only that
 * replica can choose one of them. `pull.ts` is its side.
 */

import { STALLED_MS } from '../../base/distance.js';
import { trace } from '../../base/followed-requests.js';
import type { Name } from '../../base/ids.js';
import type { TravellingRecord } from '../../log/record.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { isBehindLog } from './compaction.js';
import { isDistant, type Peer } from './state.js';
import { describeRanges, send, type Turn } from './turn.js';

/** Whether a peer gets offers in place of anti-entropy and of long answers. */
export const prefersOffers = ({ state }: Turn, peer: Peer): boolean =>
  peer.transfers.batchBytes !== null && isDistant(peer) && state.gossip === 'on';

/** Whether a peer lacks compacted records, which only a fetch can bring (rule A13). */
export const mustPull = ({ state }: Turn, peer: Peer): boolean =>
  peer.transfers.takesOffers && state.gossip === 'on' && isBehindLog(state, peer);

/** Whether eager gossip waits until the peer has pulled earlier records of this start. */
export const isPulling = ({ state }: Turn, { transfers, timestamp }: Peer): boolean =>
  transfers.offeredSeq > 0 && timestamp.get(state.self.origin) < transfers.offeredSeq;

/** Offers a prefix of the durable logs. */
export function offer(turn: Turn, peer: Peer, upTo: VectorTimestamp): void {
  if (peer.link === null || turn.state.gossip === 'off') return;
  peer.transfers.offeredAtMs = turn.nowMs;
  trace(turn, () => ({
    event: 'gossip offered',
    to: peer.name,
    detail: describeRanges(upTo.missingFrom(peer.timestamp)),
  }));
  send(turn, peer.link, { kind: 'offer', upTo });
}

/** Repeats an offer now and then, because the peer forgets it after a failed pull. */
export function offerAgain(turn: Turn, peer: Peer, upTo: VectorTimestamp): void {
  const { offeredAtMs, isSending } = peer.transfers;
  const pauseMs = isSending ? 4 * STALLED_MS : STALLED_MS;
  if (turn.nowMs - offeredAtMs >= pauseMs) offer(turn, peer, upTo);
}

/**
 * Offers all durable records, and pauses eager gossip. The peer could not store later records yet. If a front end is
 * sending the next body to distant `holders`, anti-entropy makes the offer, after those holders have announced that body.
 */
export function offerAll(turn: Turn, peer: Peer, holders: readonly Name[] = []): void {
  const { durable, durableLength, self, peers } = turn.state;
  peer.sentUpTo = durableLength;
  peer.transfers.offeredSeq = durable.get(self.origin);
  const isCrossing = [...peers.values()].some(
    (other) => other !== peer && holders.includes(other.name) && isDistant(other),
  );
  if (!isCrossing || !isDistant(peer)) offer(turn, peer, durable.value());
}

/** Resumes eager gossip behind the last batch of a pull. Under load, the peer's report would always come too late. */
export function resumeAfter(
  { state }: Turn,
  peer: Peer,
  records: readonly TravellingRecord[],
): void {
  const own = records.findLast(({ origin }) => origin === state.self.origin);
  if (own === undefined || own.seq < peer.transfers.offeredSeq) return;
  peer.transfers.offeredSeq = 0;
  const next = state.log.firstUncovered(state.durable.value().with(own.origin, own.seq));
  peer.sentUpTo = Math.max(peer.sentUpTo, Math.min(next, state.durableLength));
}
