/**
 * When to send gossip (rules A11, A20). A streaming link sends records as soon as they are durable. A pause after each
 * message batches bursts, and acknowledgements keep the sender from flooding the receiver. A disk write, a tick, a hello,
 * an acknowledgement and a branch's heartbeat each lead to `gossipTo`.
 */

import { trace } from '../../../base/followed-requests.js';
import { LIMITS } from '../../../base/limits.js';
import type { Gossip, GossipAcknowledged } from '../../../wire/messages.js';
import { selectGossip, sendGossip, unsentEntries } from '../gossip.js';
import { mayWaitForBatch } from './laziness.js';
import { offerAll, resumeIfPulled } from './offers.js';
import { isDistant, type Peer } from '../state.js';
import { hear } from '../timestamp-table.js';
import { batchWeightFor } from './transfers.js';
import { send, type Turn, wakeBy } from '../turn.js';
import { timeWithholding } from '../branches/withholding.js';

/**
 * A near peer acknowledges only after this much gossip, because each acknowledgement wakes the sender. In between,
 * heartbeats report what the peer holds.
 */
const UNACKNOWLEDGED_BYTES = 16 * 1024;

/** The pause between messages to a distant peer. A fresh read at that peer's site may wait this long. */
const STREAM_PAUSE_MS = 4;

/** A delayed acknowledgement usually leaves with other work within this time, which saves a wake-up. */
const ACKNOWLEDGEMENT_SLACK_MS = 15;

/** While more out-of-order records than this wait, acknowledgements are withheld to slow the sender. */
const EARLY_RECORDS_HIGH = LIMITS.earlyRecords / 4;
const EARLY_BYTES_HIGH = LIMITS.queueBytes / 4;

export function gossipToAll(turn: Turn): void {
  if (turn.state.gossip === 'off') return;
  for (const peer of turn.state.peers.values()) gossipTo(turn, peer);
  forgetHolders(turn);
}

function gossipTo(turn: Turn, peer: Peer): void {
  const { state, nowMs } = turn;
  const { stream } = peer;
  resumeIfPulled(state, peer);
  timeWithholding(turn, peer);
  if (stream.flow.state !== 'streaming' || !hasRoom(peer)) return;
  if (stream.sentUpTo >= state.durableLength && unsentEntries(state, peer).length === 0) return;
  const dueAtMs = dueAt(turn, peer);
  if (nowMs < dueAtMs && !isHurried(turn, peer)) return wakeBy(turn, dueAtMs);
  const batch = selectGossip(state, peer);
  const { records, entries, end } = batch;
  if (batch.isBacklog) return offerAll(turn, peer, records.length === 0 ? end : null);
  stream.sentUpTo = end;
  stream.sentEntries = entries.at(-1)?.seq ?? stream.sentEntries;
  if (records.length + entries.length === 0) return;
  const serial = peer.nextSerial++;
  sendGossip(turn, peer, batch, serial, !pace(turn, peer, serial, batch.weight));
}

/** Returns the end of the pause after the last message, which is longer between replicas without readers. */
function dueAt(turn: Turn, peer: Peer): number {
  const { gossipPauseMs, lazyPauseMs } = turn.state.tuning;
  return peer.stream.dueAtMs + (mayWaitForBatch(turn, peer) ? lazyPauseMs - gossipPauseMs : 0);
}

const isHurried = ({ nowMs }: Turn, peer: Peer): boolean =>
  nowMs < peer.stream.hurriesUntilMs && !isDistant(peer);

/** A distant peer may have three round trips' worth of messages in flight, as long as they are small. */
export function hasRoom(peer: Peer): boolean {
  const { length } = peer.stream.inFlight;
  if (length === 0) return true;
  if (!isDistant(peer) || length * STREAM_PAUSE_MS > 3 * (peer.roundTripMs ?? 0)) return false;
  return weightInFlight(peer) < batchWeightFor(peer);
}

export const weightInFlight = ({ stream }: Peer): number =>
  stream.inFlight.reduce((sum, { bytes }) => sum + bytes, 0);

/** Starts the pause after a message. Returns whether the peer must also acknowledge the message. */
function pace(turn: Turn, peer: Peer, serial: number, bytes: number): boolean {
  const { state, nowMs } = turn;
  const { stream } = peer;
  const pauseMs = isDistant(peer) ? STREAM_PAUSE_MS : state.tuning.gossipPauseMs;
  const isDense = nowMs - (stream.dueAtMs - pauseMs) < STREAM_PAUSE_MS;
  // A pause after a full message would gather nothing, and the peer would fall behind a stream of large values.
  stream.dueAtMs = stream.sentUpTo < state.durableLength ? nowMs : nowMs + pauseMs;
  stream.unacknowledgedBytes += bytes;
  // An owed acknowledgement shares the frame.
  if (stream.owedSerial !== null) stream.acknowledgeAtMs = nowMs;
  // Without the pause, only the acknowledgement paces messages that follow each other closely.
  const isPaused =
    stream.dueAtMs > nowMs && !(isHurried(turn, peer) && isDense) && !isDistant(peer);
  // Compaction waits for the peer's timestamp, which the acknowledgement carries.
  const isLogShort = state.log.sizeFrom(state.log.base) < state.tuning.logLimit / 2;
  if (isPaused && isLogShort && stream.unacknowledgedBytes < UNACKNOWLEDGED_BYTES) return false;
  stream.inFlight.push({ serial, sentAtMs: nowMs, bytes });
  stream.unacknowledgedBytes = 0;
  return true;
}

export function oweAcknowledgement({ stream }: Peer, message: Gossip): void {
  if (message.needsNoAcknowledgement !== true) stream.owedSerial = message.serial;
}

/** Acknowledges a peer's gossip so that the peer sends more, unless too many records wait here. */
export function acknowledgeGossip(turn: Turn, peer: Peer): void {
  const { state, nowMs } = turn;
  const { stream } = peer;
  if (stream.owedSerial === null || peer.link === null) return;
  if (state.early.size > EARLY_RECORDS_HIGH || state.early.bytes > EARLY_BYTES_HIGH) return;
  if (isDistant(peer)) {
    // One acknowledgement a round trip keeps a stream going, and each further one would wake its sender.
    if (nowMs < stream.acknowledgeAtMs)
      return wakeBy(turn, stream.acknowledgeAtMs + ACKNOWLEDGEMENT_SLACK_MS);
    stream.acknowledgeAtMs = nowMs + (peer.roundTripMs ?? 0);
  }
  send(turn, peer.link, {
    kind: 'gossip-acknowledged',
    serial: stream.owedSerial,
    replicaTimestamp: state.durable.value(),
  });
  stream.owedSerial = null;
}

export function onGossipAcknowledged(turn: Turn, peer: Peer, message: GossipAcknowledged): void {
  const { inFlight } = peer.stream;
  hear(turn, peer, message.replicaTimestamp);
  // An acknowledgement includes all earlier messages.
  inFlight.splice(0, 1 + inFlight.findIndex(({ serial }) => serial === message.serial));
  if (turn.state.gossip === 'on') gossipTo(turn, peer);
}

/** Switches gossip off or on, for experiments. Switching it on sends all that was held back. */
export function switchGossip(turn: Turn, value: 'on' | 'off'): void {
  const { state } = turn;
  if (state.gossip === value) return;
  state.gossip = value;
  trace(turn, () => ({ event: `gossip ${value}` }));
  gossipToAll(turn);
}

/** Drops the hints on which peers got a body. They matter only until the record has been sent once. */
function forgetHolders(turn: Turn): void {
  const { holders, peers, durableLength } = turn.state;
  if (holders.size === 0) return;
  let sent = durableLength;
  for (const { stream } of peers.values())
    if (stream.flow.state !== 'idle') sent = Math.min(sent, stream.sentUpTo);
  for (const position of holders.keys()) {
    if (position >= sent) break;
    holders.delete(position);
  }
}
