/**
 * Gossip (Ladin et al., section 2.4; rule A11) has two modes:
 * - Eager: a replica sends the records of its own start as soon as they are durable. It pauses after each message to
 *   a near peer, so that bursts are batched. A distant peer gets a stream of messages.
 * - Anti-entropy: periodically and after each hello, a replica sends all that the peer is known to lack, of any
 *   origin.
 *
 * On a paced connection, more than one batch is offered instead, and the peer pulls it (rule A36).
 *
 * Records are sent in log order, which is causal. A record is sent as an alias if the receiver has the body, or
 * gets it from the replica that the front end named first.
 */

import { trace } from '../../base/followed-requests.js';
import { LIMITS } from '../../base/limits.js';
import { asManyAsFit, isCounted, weightOfEntry } from '../../log/forced-log.js';
import { isAlias, type LogRecord, type TravellingRecord } from '../../log/record.js';
import { weightOfPast } from '../../log/update-log.js';
import type { Gossip, GossipAcknowledged } from '../../wire/messages.js';
import { ALIAS_WEIGHT } from './batches.js';
import { isBranchLink, isBranchPeer } from './branches.js';
import { toldEpoch } from './label.js';
import { isPulling, mustPull, offerAgain, offerAll, prefersOffers } from './offers.js';
import { entriesFor, isFlowing, isRelayed, offerOnBranchLink } from './relay.js';
import { isDistant, type Peer } from './state.js';
import { storeArrived } from './store.js';
import { hear } from './timestamp-table.js';
import { batchWeightFor } from './transfers.js';
import { howMany, messageId, send, type Turn, wakeBy } from './turn.js';

/** A gossip message that is not acknowledged after this long counts as lost. */
const ACKNOWLEDGEMENT_TIMEOUT_MS = 1000;

/** A near peer acknowledges only after this much gossip, because each acknowledgement wakes the sender. */
const UNACKNOWLEDGED_BYTES = 16 * 1024;

/** The pause between messages to a distant peer. A fresh read at that peer's site may wait this long (rule A20). */
const STREAM_PAUSE_MS = 4;

/** A delayed acknowledgement usually leaves with other work within this time, which saves a wake-up. */
const ACKNOWLEDGEMENT_SLACK_MS = 15;

/** The weight that 64 kbit/s carry in a millisecond. An older peer reports no progress within a message. */
const THIN_WEIGHT_A_MS = 24;

/** While more out-of-order records than this wait, acknowledgements are withheld to slow the sender. */
const EARLY_RECORDS_HIGH = LIMITS.earlyRecords / 4;
const EARLY_BYTES_HIGH = LIMITS.queueBytes / 4;

/** Sends new records to each peer that has room for a message. */
export function gossipToAll(turn: Turn): void {
  if (turn.state.gossip === 'off') return;
  for (const peer of turn.state.peers.values()) gossipTo(turn, peer);
  forgetHolders(turn);
}

/** Switches gossip off or on, for experiments. Switching it on sends all that was held back. */
export function switchGossip(turn: Turn, value: 'on' | 'off'): void {
  const { state } = turn;
  if (state.gossip === value) return;
  state.gossip = value;
  trace(turn, () => ({ event: `gossip ${value}` }));
  gossipToAll(turn);
}

/** A distant peer may have three round trips' worth of messages in flight, as long as they are small. */
function hasRoom(peer: Peer): boolean {
  const { inFlight, roundTripMs } = peer;
  if (inFlight.length === 0) return true;
  if (!isDistant(peer) || inFlight.length * STREAM_PAUSE_MS > 3 * (roundTripMs ?? 0)) return false;
  return weightInFlight(peer) < batchWeightFor(peer);
}

const weightInFlight = ({ inFlight }: Peer): number =>
  inFlight.reduce((sum, { bytes }) => sum + bytes, 0);

function gossipTo(turn: Turn, peer: Peer): void {
  const { state, nowMs } = turn;
  if (peer.link === null) return;
  const hasBranch = isBranchLink(state, peer);
  if ((hasBranch && !isFlowing(state, peer)) || !hasRoom(peer) || isPulling(turn, peer)) return;
  const unsent = entriesFor(state, peer);
  const isHurried = nowMs < peer.hurriesUntilMs && !isDistant(peer);
  if (nowMs < peer.gossipAtMs && !isHurried) {
    if (peer.sentUpTo < state.durableLength || unsent.length > 0) wakeBy(turn, peer.gossipAtMs);
    return;
  }
  const records: TravellingRecord[] = [];
  const isUnbounded = peer.transfers.batchBytes === null && !hasBranch;
  const offeredWeight = isUnbounded ? Number.POSITIVE_INFINITY : batchWeightFor(peer);
  const entries = asManyAsFit(unsent, offeredWeight);
  if (entries.length < unsent.length && unsent.some(isCounted))
    return offerOnBranchLink(turn, peer);
  let bytes = entries.reduce((sum, entry) => sum + weightOfEntry(entry), 0);
  let position = peer.sentUpTo;
  for (; position < state.durableLength; position++) {
    const record = state.log.at(position);
    if (!isFor(turn, peer, record, position)) continue;
    const travelling = asSent(turn, peer, record, position);
    bytes += isAlias(travelling) ? ALIAS_WEIGHT : state.log.heldAt(position).weight;
    bytes += weightOfPast(record.prev);
    if (bytes > offeredWeight && hasBranch) return offerOnBranchLink(turn, peer);
    if (bytes > offeredWeight)
      return offerAll(turn, peer, records.length === 0 ? state.holders.get(position) : undefined);
    if (records.length > 0 && bytes > LIMITS.gossipBytes) break;
    records.push(travelling);
    if (records.length === LIMITS.gossipRecords) {
      position++;
      break;
    }
  }
  peer.sentUpTo = position;
  if (records.length + entries.length === 0) return;
  peer.branchLink.sentEntries = entries.at(-1)?.seq ?? peer.branchLink.sentEntries;
  const serial = peer.nextSerial++;
  // A pause after a full message would gather nothing, and the peer would fall behind a stream of large values.
  const isFull = position < state.durableLength;
  const pauseMs = isDistant(peer) ? STREAM_PAUSE_MS : state.tuning.gossipPauseMs;
  const isDense = nowMs - (peer.gossipAtMs - pauseMs) < STREAM_PAUSE_MS;
  peer.gossipAtMs = isFull ? nowMs : nowMs + pauseMs;
  peer.unacknowledgedBytes += bytes;
  // Without the pause, only the acknowledgement paces messages that follow each other closely.
  const isPaused = peer.gossipAtMs > nowMs && !(isHurried && isDense) && !isDistant(peer);
  // Compaction waits for the peer's timestamp, which the acknowledgement carries.
  const isLogShort = state.log.sizeFrom(state.log.base) < state.tuning.logLimit / 2;
  const needsNoAcknowledgement =
    isPaused && isLogShort && peer.unacknowledgedBytes < UNACKNOWLEDGED_BYTES;
  if (!needsNoAcknowledgement) {
    peer.inFlight.push({ serial, sentAtMs: nowMs, bytes });
    peer.unacknowledgedBytes = 0;
  }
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
  // An owed acknowledgement shares the frame.
  if (peer.owedSerial !== null) peer.acknowledgeAtMs = nowMs;
}

/** Selects records for a peer: all that it may lack below `completeUpTo`, and above that only own or relayed records. */
function isFor(turn: Turn, peer: Peer, record: LogRecord, position: number): boolean {
  if (record.origin === peer.origin) return false;
  if (record.seq <= peer.timestamp.get(record.origin)) return false;
  const { state } = turn;
  if (isBranchPeer(state, peer)) return true;
  if (state.membership.dropped.has(record.origin)) return false;
  return (
    position < peer.completeUpTo || record.origin === state.self.origin || isRelayed(state, record)
  );
}

/** Returns an alias if the peer has the body or gets it from another replica, else the whole record. */
function asSent(turn: Turn, peer: Peer, record: LogRecord, position: number): TravellingRecord {
  const { state } = turn;
  const [firstPosition] = state.log.heldAt(position).positions;
  const holders = state.holders.get(position);
  const getsItElsewhere =
    holders !== undefined &&
    (holders.includes(peer.name) || (holders[0] !== state.self.name && !isBranchLink(state, peer)));
  if (firstPosition === position && !getsItElsewhere) return record;
  return { origin: record.origin, seq: record.seq, prev: record.prev, id: record.body };
}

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
  if (message.needsNoAcknowledgement !== true) peer.owedSerial = message.serial;
}

/** Acknowledges a peer's gossip so that the peer sends more, unless too many records wait here. */
export function acknowledgeGossip(turn: Turn, peer: Peer): void {
  const { state } = turn;
  if (peer.owedSerial === null || peer.link === null) return;
  if (state.early.size > EARLY_RECORDS_HIGH || state.early.bytes > EARLY_BYTES_HIGH) return;
  if (isDistant(peer)) {
    // One acknowledgement a round trip keeps a stream going, and each further one would wake its sender.
    if (turn.nowMs < peer.acknowledgeAtMs)
      return wakeBy(turn, peer.acknowledgeAtMs + ACKNOWLEDGEMENT_SLACK_MS);
    peer.acknowledgeAtMs = turn.nowMs + (peer.roundTripMs ?? 0);
  }
  send(turn, peer.link, {
    kind: 'gossip-acknowledged',
    serial: peer.owedSerial,
    replicaTimestamp: state.durable.value(),
  });
  peer.owedSerial = null;
}

export function onGossipAcknowledged(turn: Turn, peer: Peer, message: GossipAcknowledged): void {
  hear(turn, peer, message.replicaTimestamp);
  // An acknowledgement includes all earlier messages.
  peer.inFlight.splice(0, 1 + peer.inFlight.findIndex(({ serial }) => serial === message.serial));
  if (turn.state.gossip === 'on') gossipTo(turn, peer);
}

/**
 * Sends what a pause held back. Once per period, finds peers that lack records which have been durable for a whole
 * period.
 */
export function antiEntropy(turn: Turn): void {
  const { state, nowMs } = turn;
  if (nowMs >= state.nextAntiEntropyMs) {
    state.nextAntiEntropyMs = nowMs + state.tuning.gossipIntervalMs;
    for (const peer of state.peers.values()) {
      forgetLost(turn, peer);
      if (!isBranchLink(state, peer)) repair(turn, peer);
    }
    state.antiEntropyTimestamp = state.durable.value();
    state.antiEntropyLength = state.durableLength;
  }
  gossipToAll(turn);
  wakeBy(turn, state.nextAntiEntropyMs);
}

function forgetLost({ nowMs }: Turn, peer: Peer): void {
  const { isSending, batchBytes } = peer.transfers;
  if (isSending) return;
  const isBlind = batchBytes === null && isDistant(peer);
  const transferMs = isBlind ? weightInFlight(peer) / THIN_WEIGHT_A_MS : 0;
  const roundTripsMs = isDistant(peer) ? 2 * (peer.roundTripMs ?? 0) : 0;
  const timeoutMs = ACKNOWLEDGEMENT_TIMEOUT_MS + roundTripsMs + transferMs;
  peer.inFlight = peer.inFlight.filter(({ sentAtMs }) => nowMs - sentAtMs < timeoutMs);
}

/** Offers or sends again what the peer has lacked for a whole period. */
function repair(turn: Turn, peer: Peer): void {
  const { log, antiEntropyLength, antiEntropyTimestamp } = turn.state;
  if (mustPull(turn, peer)) return offerAgain(turn, peer, turn.state.durable.value());
  if (prefersOffers(turn, peer) || isPulling(turn, peer) || peer.transfers.isSending) {
    if (log.firstUncovered(peer.timestamp) < antiEntropyLength)
      offerAgain(turn, peer, antiEntropyTimestamp);
    return;
  }
  const waitedMs = turn.nowMs - (peer.inFlight[0]?.sentAtMs ?? turn.nowMs);
  if (hasRoom(peer) && waitedMs < ACKNOWLEDGEMENT_TIMEOUT_MS)
    startOver(turn, peer, antiEntropyLength);
}

/** Goes back to the first record the peer is not known to have; sends all it lacks below `length`. */
export function startOver(turn: Turn, peer: Peer, length: number): void {
  if (mustPull(turn, peer)) return offerAll(turn, peer);
  const uncovered = turn.state.log.firstUncovered(peer.timestamp);
  if (uncovered >= length) return;
  if (prefersOffers(turn, peer)) return offerAll(turn, peer);
  peer.sentUpTo = Math.min(peer.sentUpTo, uncovered);
  peer.completeUpTo = length;
}

/** Drops the hints on which peers got a body. They matter only until the record has been sent once. */
function forgetHolders(turn: Turn): void {
  const { holders, peers, durableLength } = turn.state;
  if (holders.size === 0) return;
  let sent = durableLength;
  for (const peer of peers.values()) if (peer.link !== null) sent = Math.min(sent, peer.sentUpTo);
  for (const position of holders.keys()) {
    if (position >= sent) break;
    holders.delete(position);
  }
}

function describeRecords(records: readonly TravellingRecord[]): string {
  const aliases = records.filter(isAlias).length;
  const bodies = records.length - aliases;
  if (aliases === 0) return howMany(bodies, 'record');
  const withoutBody = `${howMany(aliases, 'record')} without body`;
  return bodies === 0 ? withoutBody : `${howMany(bodies, 'record')}, ${withoutBody}`;
}
