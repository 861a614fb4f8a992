/**
 * Offers records instead of sending them (rule A36). Several peers usually hold what a replica lacks, and only that
 * replica can choose one of them. `pull.ts` is its side.
 */

import { STALLED_MS } from '../../../base/distance.js';
import { trace } from '../../../base/followed-requests.js';
import { orderedIn } from '../../../log/forced-log.js';
import type { TravellingRecord } from '../../../log/record.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { covers } from '../branches/dropped-origins.js';
import { isBehindLog } from '../compaction.js';
import { unsentEntries } from '../gossip.js';
import { type GossipState, isDistant, type Peer } from '../state.js';
import { describeRanges, send, type Turn } from '../turn.js';
import { offeredTo } from '../branches/withholding.js';

/** Whether a peer gets offers in place of anti-entropy and of long answers. */
export const prefersOffers = ({ state }: Turn, peer: Peer): boolean =>
  peer.transfers.batchBytes !== null && isDistant(peer) && state.gossip === 'on';

/** Whether a peer lacks compacted records, which only a fetch can bring (rule A13). */
export const mustPull = ({ state }: Turn, peer: Peer): boolean =>
  peer.transfers.takesOffers && state.gossip === 'on' && isBehindLog(state, peer);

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
 * Offers all that is durable, and pauses the stream until the peer has pulled what this link would have sent.
 * `largeAt` is the position of a record that alone exceeds a batch.
 */
export function offerAll(turn: Turn, peer: Peer, largeAt: number | null = null): void {
  const { state } = turn;
  const { policy, stream } = peer;
  const durable = offeredTo(state, peer);
  const isUpToDate =
    covers(state, peer.timestamp, durable) && unsentEntries(state, peer).length === 0;
  stream.sentUpTo = Math.min(state.log.firstUncovered(durable), state.durableLength);
  // Timestamps omit the entries after the last update, so those follow as gossip.
  stream.sentEntries = orderedIn(durable);
  if (isUpToDate && policy.sends === 'all') return;
  const own = VectorTimestamp.of([[state.self.origin, durable.get(state.self.origin)]]);
  stream.flow = { state: 'offered', until: policy.sends === 'all' ? durable : own };
  if (largeAt === null || !isCrossing(state, peer, largeAt)) offer(turn, peer, durable);
}

/** Whether a front end is sending a body to a distant holder. Anti-entropy offers it once that holder has announced it. */
function isCrossing({ holders, peers }: GossipState, peer: Peer, position: number): boolean {
  if (peer.policy.repair !== 'anti-entropy' || !isDistant(peer)) return false;
  const others = (holders.get(position) ?? []).map((name) => peers.get(name));
  return others.some((other) => other !== undefined && other !== peer && isDistant(other));
}

/** Resumes a paused stream once the peer has reported the offered records. */
export function resumeIfPulled(state: GossipState, { stream, timestamp }: Peer): void {
  if (stream.flow.state === 'offered' && covers(state, timestamp, stream.flow.until))
    stream.flow = { state: 'streaming' };
}

/** Resumes a stream of own records behind the last batch of a pull. Under load, the peer's report would come too late. */
export function resumeAfter(
  { state }: Turn,
  { policy, stream }: Peer,
  records: readonly TravellingRecord[],
): void {
  const own = records.findLast(({ origin }) => origin === state.self.origin);
  if (own === undefined || policy.sends === 'all' || stream.flow.state === 'idle') return;
  if (stream.flow.state === 'offered' && own.seq < stream.flow.until.get(own.origin)) return;
  stream.flow = { state: 'streaming' };
  const next = state.log.firstUncovered(state.durable.value().with(own.origin, own.seq));
  stream.sentUpTo = Math.max(stream.sentUpTo, Math.min(next, state.durableLength));
}
