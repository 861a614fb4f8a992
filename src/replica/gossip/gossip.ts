/**
 * What a gossip message carries, and how its receiver merges it (Ladin et al., section 2.4; rule A11). A message has
 * the sender's `replicaTS`, and the records that the receiver may lack, in causal order. Unlike in the paper, a replica
 * normally sends only its own records, and those of other origins during a repair. `flow.ts` decides when to send.
 */

import { trace } from '../../base/followed-requests.js';
import { memberOf, nameOf } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { asManyAsFit, type ForcedEntry, isCounted, weightOfEntry } from '../../log/forced-log.js';
import { isAlias, type LogRecord, type TravellingRecord } from '../../log/record.js';
import { weightOfPast } from '../../log/update-log.js';
import type { Gossip } from '../../wire/messages.js';
import { ALIAS_WEIGHT, type Batch } from './links/batches.js';
import { toldEpoch } from './membership/label.js';
import type { GossipState, Peer } from './state.js';
import { storeArrived } from './store.js';
import { hear } from './timestamp-table.js';
import { batchWeightFor } from './links/transfers.js';
import { howMany, messageId, send, type Turn } from './turn.js';
import { isWithheld } from './branches/withholding.js';

/** The paper's rule: a peer may lack a record unless the timestamp table shows that the peer holds it. */
const mayLack = (peer: Peer, { origin, seq }: LogRecord): boolean =>
  origin !== peer.origin && seq > peer.timestamp.get(origin);

/** Merges a message: its timestamp into the timestamp table, and its new records into the log. */
export function onGossip(turn: Turn, peer: Peer, message: Gossip): void {
  const { state } = turn;
  const before = state.received.value();
  const lengthBefore = state.log.length;
  peer.epoch = message.epoch;
  hear(turn, peer, message.replicaTimestamp);
  storeArrived(turn, peer, message.records);
  trace(turn, () => ({
    event: 'gossip received',
    id: messageId(peer.origin, message.serial),
    from: peer.name,
    before,
    after: state.received.value(),
    detail: `${describeRecords(message.records)}, ${state.log.length - lengthBefore} stored`,
  }));
}

interface GossipBatch extends Batch {
  /** The position behind the last record that was examined. */
  readonly end: number;
  /** The peer should pull these records instead (rule A36). */
  readonly isBacklog: boolean;
}

/** Selects the unsent durable records that a peer may lack, as many as fit into one message. */
export function selectGossip(state: GossipState, peer: Peer): GossipBatch {
  const mostWeight = batchWeightFor(peer);
  const mayPull = peer.transfers.batchBytes !== null || peer.policy.isRelayOnly;
  const unsent = unsentEntries(state, peer);
  const entries = asManyAsFit(unsent, mostWeight);
  const records: TravellingRecord[] = [];
  let isBacklog = entries.length < unsent.length && unsent.some(isCounted);
  let weight = entries.reduce((sum, entry) => sum + weightOfEntry(entry), 0);
  let end = peer.stream.sentUpTo;
  for (; end < state.durableLength && records.length < LIMITS.gossipRecords; end++) {
    const record = state.log.at(end);
    if (!mayLack(peer, record) || !isSpreadFromHere(state, peer, record, end)) continue;
    if (isWithheld(state, peer, record)) break;
    const travelling = asSent(state, peer, record, end);
    weight += isAlias(travelling) ? ALIAS_WEIGHT : state.log.heldAt(end).weight;
    weight += weightOfPast(record.prev);
    isBacklog ||= weight > mostWeight && mayPull;
    if (isBacklog || (weight > mostWeight && records.length > 0)) break;
    records.push(travelling);
  }
  return { records, entries, weight, end, isBacklog };
}

/** Each record has one sender: its creator, or a branch's relay. During a repair, any holder sends the record. */
function isSpreadFromHere(
  { self, membership, peers }: GossipState,
  { policy, stream }: Peer,
  { origin }: LogRecord,
  position: number,
): boolean {
  if (policy.sends === 'all') return true;
  if (membership.dropped.has(origin)) return false;
  if (origin === self.origin || position < stream.repairsUpTo) return true;
  if (membership.configuration.branches === undefined) return false;
  return (
    peers.get(nameOf(origin))?.branchLink.isRelay === true && membership.isBranch(memberOf(origin))
  );
}

/** Returns an alias if the peer has the body or gets it from the first holder, else the whole record (rule A4). */
function asSent(
  state: GossipState,
  peer: Peer,
  record: LogRecord,
  position: number,
): TravellingRecord {
  const [firstPosition] = state.log.heldAt(position).positions;
  const holders = state.holders.get(position);
  const getsItElsewhere =
    holders !== undefined &&
    (holders.includes(peer.name) || (holders[0] !== state.self.name && !peer.policy.isRelayOnly));
  if (firstPosition === position && !getsItElsewhere) return record;
  return { origin: record.origin, seq: record.seq, prev: record.prev, id: record.body };
}

/** Returns the committed entries that a relay has yet to send. */
export function unsentEntries(
  { forced }: GossipState,
  { policy, stream }: Peer,
): readonly ForcedEntry[] {
  // The branch may have fetched entries while the gossip paused, and those may be compacted.
  const sent = Math.max(stream.sentEntries, forced.log.base);
  return policy.sends === 'all' ? forced.durable.slice(sent + 1, forced.durable.commit) : [];
}

export function sendGossip(
  turn: Turn,
  peer: Peer,
  { records, entries }: Batch,
  serial: number,
  needsNoAcknowledgement: boolean,
): void {
  const { state } = turn;
  if (peer.link === null) return;
  trace(turn, () => ({
    event: 'gossip sent',
    id: messageId(state.self.origin, serial),
    to: peer.name,
    after: state.durable.value(),
    detail: describeRecords(records),
  }));
  send(turn, peer.link, {
    kind: 'gossip',
    serial,
    replicaTimestamp: state.durable.value(),
    epoch: toldEpoch(state),
    records,
    needsNoAcknowledgement,
    ...(entries.length === 0 ? null : { entries }),
  });
}

function describeRecords(records: readonly TravellingRecord[]): string {
  const aliases = records.filter(isAlias).length;
  const bodies = records.length - aliases;
  if (aliases === 0) return howMany(bodies, 'record');
  const withoutBody = `${howMany(aliases, 'record')} without body`;
  return bodies === 0 ? withoutBody : `${howMany(bodies, 'record')}, ${withoutBody}`;
}
