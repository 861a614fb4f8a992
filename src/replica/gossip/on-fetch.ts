/** Answers fetches, and stores fetched records (rule A12). */

import { trace } from '../../base/followed-requests.js';
import { LIMITS } from '../../base/limits.js';
import type { ForcedEntry } from '../../log/forced-log.js';
import type { LogRecord } from '../../log/record.js';
import { weightOfPast } from '../../log/update-log.js';
import type { MissingRange, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Fetch, Fetched } from '../../wire/messages.js';
import { onCompacted } from './compaction.js';
import { goOnFetching } from './fetch.js';
import { toldEpoch } from './label.js';
import type { Peer } from './state.js';
import { storeArrived } from './store.js';
import { hear } from './timestamp-table.js';
import { describeRanges, howMany, messageId, send, type Turn } from './turn.js';

/**
 * A peer that fetches will probably fetch again soon. For this long it gets gossip without pauses, which is
 * cheaper.
 */
const HURRY_MS = 1000;

/**
 * Sends a peer the requested records that are durable here, with bodies and in log order. Includes any requested
 * entries of the forced log.
 */
export function onFetch(
  turn: Turn,
  peer: Peer,
  message: Fetch,
  entries: readonly ForcedEntry[],
): void {
  const { state } = turn;
  if (peer.link === null) return;
  const { ranges } = message;
  // A peer also fetches an alias whose body is late. Earlier aliases would only make it wait and fetch more often.
  if (!ranges.every((range) => wasGossiped(turn, peer, range)))
    peer.hurriesUntilMs = turn.nowMs + HURRY_MS;
  const records: LogRecord[] = [];
  let bytes = 0;
  for (const record of state.log.inRanges(ranges, state.durableLength, LIMITS.gossipRecords)) {
    bytes += state.log.heldBy(record.origin, record.seq).weight + weightOfPast(record.prev);
    if (records.length > 0 && bytes > LIMITS.gossipBytes) break;
    records.push(record);
  }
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

/** Whether eager gossip has already sent a range to the peer. A local record is always the first of its update. */
function wasGossiped({ state }: Turn, peer: Peer, { origin, to }: MissingRange): boolean {
  if (origin !== state.self.origin || !state.log.contains(origin, to)) return false;
  const [position] = state.log.heldBy(origin, to).positions;
  return position !== undefined && position < peer.sentUpTo;
}

/** What was here before a peer's answer came. */
export interface Before {
  readonly received: VectorTimestamp;
  readonly length: number;
}

/** Stores the records that a peer has answered with. */
export function onFetched(turn: Turn, peer: Peer, message: Fetched): Before {
  const { state } = turn;
  const before = { received: state.received.value(), length: state.log.length };
  peer.epoch = message.epoch;
  hear(turn, peer, message.replicaTimestamp);
  storeArrived(turn, peer, message.records);
  if (message.compacted !== undefined) onCompacted(turn, message.compacted);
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
  goOnFetching(turn, peer, before.received);
}

function describeArrived({ records, entries }: Fetched): string {
  const both = howMany(records.length, 'record');
  return entries.length === 0 ? both : `${both}, ${howMany(entries.length, 'forced record')}`;
}
