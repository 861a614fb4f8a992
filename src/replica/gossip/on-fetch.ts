/** Answers fetches, and stores fetched records (rule A12). */

import { trace } from '../../base/followed-requests.js';
import type { ForcedEntry } from '../../log/forced-log.js';
import type { LogRecord } from '../../log/record.js';
import type { MissingRange, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Fetch, Fetched } from '../../wire/messages.js';
import { fetchedBatch, fromLog, fromSegment, pulledBatch } from './links/batches.js';
import { isBehindLog } from './compaction.js';
import { goOnFetching } from './fetch.js';
import { toldEpoch } from './membership/label.js';
import { mustPull, offer, prefersOffers, resumeAfter } from './links/offers.js';
import { onPulled } from './links/pull.js';
import type { Peer } from './state.js';
import { storeArrived } from './store.js';
import { hear } from './timestamp-table.js';
import { batchWeightFor } from './links/transfers.js';
import { describeRanges, howMany, messageId, send, type Turn } from './turn.js';
import { isWithheld, offeredTo } from './branches/withholding.js';

/**
 * A peer that fetches will probably fetch again soon. For this long it gets gossip without pauses, which is
 * cheaper.
 */
const HURRY_MS = 1000;

/**
 * Sends a peer the requested records that are durable here, in log order. Includes any requested
 * entries of the forced log. `segment` is set if the fetch begins in the backlog, and empty if only its entries do.
 */
export function onFetch(
  turn: Turn,
  peer: Peer,
  message: Fetch,
  committed: readonly ForcedEntry[],
  segment?: readonly LogRecord[],
): void {
  const { state } = turn;
  if (peer.link === null) return;
  const { ranges } = message;
  const isPull = message.isPull === true;
  if (isPull) peer.transfers.served = ranges;
  // A peer also fetches an alias whose body is late. Earlier aliases would only make it wait and fetch more often.
  if (!isPull && !ranges.every((range) => wasGossiped(turn, peer, range)))
    peer.stream.hurriesUntilMs = turn.nowMs + HURRY_MS;
  if (!isPull && ranges.some(({ origin }) => origin !== state.self.origin))
    peer.stream.writesAtOnceUntilMs = turn.nowMs + HURRY_MS;
  const mostWeight = batchWeightFor(peer);
  const held = segment?.length ? fromSegment(state, ranges, segment) : fromLog(state, ranges);
  const source = {
    ...held,
    records: held.records.filter((each) => !isWithheld(state, peer, each)),
  };
  const { records, entries, weight } = isPull
    ? pulledBatch(state, ranges, source, committed, mostWeight)
    : fetchedBatch(source, committed, mostWeight);
  const isLong =
    segment === undefined
      ? weight > mostWeight && prefersOffers(turn, peer) && !isBehindLog(state, peer)
      : (weight > mostWeight || records.length + entries.length > 1) && mustPull(turn, peer);
  if (!isPull && isLong && isBetterPulled(peer, ranges))
    return offer(turn, peer, offeredTo(state, peer));
  if (isPull) resumeAfter(turn, peer, records);
  trace(turn, () => ({
    event: 'fetch answered',
    id: messageId(peer.origin, message.serial),
    to: peer.name,
    before: state.durable.value(),
    detail: `${howMany(records.length, 'record')} for ${describeRanges(ranges)}`,
  }));
  send(turn, peer.link, {
    kind: 'fetched',
    serial: message.serial,
    replicaTimestamp: state.durable.value(),
    epoch: toldEpoch(state),
    records,
    entries,
  });
}

/** Whether a long answer should become an offer. If a pull has just failed to deliver these records, it should not. */
function isBetterPulled(peer: Peer, ranges: readonly MissingRange[]): boolean {
  const { served, isSending } = peer.transfers;
  if (isSending) return true;
  const starts = new Map(served.map(({ origin, from }) => [origin, from]));
  return ranges.every(({ origin, from }) => starts.get(origin) !== from);
}

/** Whether eager gossip has already sent a range to the peer. A local record is always the first of its update. */
function wasGossiped({ state }: Turn, peer: Peer, { origin, to }: MissingRange): boolean {
  if (origin !== state.self.origin || !state.log.contains(origin, to)) return false;
  const [position] = state.log.heldBy(origin, to).positions;
  return position !== undefined && position < peer.stream.sentUpTo;
}

/** What was here before a peer's answer came. */
export interface Before {
  readonly received: VectorTimestamp;
  readonly length: number;
  readonly commit: number;
}

/** Stores the records that a peer has answered with. */
export function onFetched(turn: Turn, peer: Peer, message: Fetched): Before {
  const { state } = turn;
  const before = {
    received: state.received.value(),
    length: state.log.length,
    commit: state.forced.log.commit,
  };
  peer.epoch = message.epoch;
  hear(turn, peer, message.replicaTimestamp);
  storeArrived(turn, peer, message.records);
  return before;
}

/** Requests the remaining records from the same peer, once its answer is stored. */
export function afterFetched(turn: Turn, peer: Peer, message: Fetched, before: Before): void {
  const { state } = turn;
  trace(turn, () => ({
    event: 'fetch received',
    id: messageId(state.self.origin, message.serial),
    from: peer.name,
    before: before.received,
    after: state.received.value(),
    detail: `${describeArrived(message)}, ${state.log.length - before.length} new`,
  }));
  const wasUseful = state.log.length > before.length || state.forced.log.commit > before.commit;
  onPulled(turn, peer, message.serial, wasUseful);
  goOnFetching(turn, peer, before.received);
}

function describeArrived({ records, entries }: Fetched): string {
  const both = howMany(records.length, 'record');
  return entries.length === 0 ? both : `${both}, ${howMany(entries.length, 'forced record')}`;
}
