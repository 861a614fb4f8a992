/**
 * Sends a causal update to two replicas at once, and answers when both hold it durably (rule A7). Another replica
 * replaces one that does not answer. If only one is left, the answer has `copies: 1`, unless the client demanded two.
 */

import type { Acknowledged, Declined } from '../../wire/messages.js';
import { isAtBranch } from '../branch.js';
import { returnDeclined } from './bursts.js';
import {
  countCopies,
  holders,
  isOnlyDeferred,
  leadOf,
  soonCounted,
  zonesWithCopy,
} from './copies.js';
import { noteWait } from '../lag.js';
import { separate } from './pending-update.js';
import { awaited, candidates, isReliable } from '../routing.js';
import { sendUpdate } from './send-update.js';
import { copiesWanted, type PendingUpdate, type Replica } from '../state.js';
import {
  conclude,
  isOver,
  lastLatencyMs,
  noteAnswer,
  noteDeclined,
  refuseIfAllDid,
  type Turn,
} from '../turn.js';
import { answerUpdate } from './update-answer.js';
import { askAtBranch, isEnoughAtBranch } from './update-at-branch.js';
import { inFurtherZones, ZONES_WANTED, zonesOf } from '../zones.js';

/** Runs when an update arrives, and after each answer or timeout. */
export function advanceUpdate(turn: Turn, pending: PendingUpdate): void {
  if (isOver(turn, pending)) return;
  if (isAtBranch(turn.state)) advanceAtBranch(turn, pending);
  else if (leadOf(pending).durability === 'two-zones') advanceAcrossZones(turn, pending);
  else advanceAtPair(turn, pending);
}

/** Answers once two replicas have the update, and keeps two replicas asked until then. */
function advanceAtPair(turn: Turn, pending: PendingUpdate): void {
  const { state, nowMs } = turn;
  const { durability, minCopies } = leadOf(pending);
  const least = Math.max(1, minCopies);
  const wanted = copiesWanted(state); // Two, unless the cluster has one member.
  const copies = countCopies(turn, pending);
  if (copies >= (durability === 'one-copy' ? least : wanted)) return succeed(turn, pending);
  const inOtherEpoch = soonCounted(turn, pending);
  const missing = wanted - copies - inOtherEpoch - awaited(state, pending, nowMs);
  // At first both copies are missing, so this sends the update to the pair.
  if (missing > 0) askMore(turn, pending, missing);
  if (isOver(turn, pending) || inOtherEpoch + awaited(state, pending, nowMs) > 0) return;
  // No replica is left to ask.
  if (holders(turn, pending).length >= least) succeed(turn, pending);
  else if (pending.acknowledged.size === 0) refuseIfAllDid(turn, pending);
}

/** Asks up to `count` more replicas. */
export function askMore(turn: Turn, pending: PendingUpdate, count: number): void {
  const { state, nowMs } = turn;
  if (isOver(turn, pending)) return;
  const { session, durability } = leadOf(pending);
  const ranked = candidates(state, pending, session, nowMs);
  const useful =
    durability === 'two-zones' ? inFurtherZones(ranked, zonesWithCopy(turn, pending)) : ranked;
  sendUpdate(turn, pending, useful.slice(0, count));
}

export function onAcknowledged(
  turn: Turn,
  pending: PendingUpdate,
  replica: Replica,
  message: Acknowledged,
): void {
  noteWait(turn, pending, replica.name);
  noteAnswer(turn, pending, replica.name);
  pending.fastestMs = Math.min(pending.fastestMs, lastLatencyMs(turn.state));
  pending.acknowledged.set(replica.name, message);
  replica.holds = replica.holds.merge(message.timestamp);
  advanceUpdate(turn, pending);
}

export function onUpdateDeclined(
  turn: Turn,
  pending: PendingUpdate,
  replica: Replica,
  message: Declined,
): void {
  noteDeclined(pending, replica.name, message);
  returnDeclined(turn, pending, message);
  if (pending.calls.every((call) => call.isOver)) conclude(turn, pending);
  else advanceUpdate(turn, pending);
}

/** Keeps a replica asked in each of two zones, and never settles for fewer (rule A21). */
function advanceAcrossZones(turn: Turn, pending: PendingUpdate): void {
  const { state, nowMs } = turn;
  const held = zonesWithCopy(turn, pending);
  if (held.size >= ZONES_WANTED) return succeed(turn, pending);
  const asked = [...pending.outstanding.keys()].filter((name) => isReliable(state, name, nowMs));
  const ranked = candidates(state, pending, leadOf(pending).session, nowMs);
  sendUpdate(turn, pending, inFurtherZones(ranked, [...held, ...zonesOf(state, asked)]));
  if (pending.acknowledged.size === 0) refuseIfAllDid(turn, pending);
}

function advanceAtBranch(turn: Turn, pending: PendingUpdate): void {
  if (isEnoughAtBranch(turn, pending)) succeed(turn, pending);
  else askAtBranch(turn, pending);
}

export function succeed(turn: Turn, pending: PendingUpdate): void {
  if (isOnlyDeferred(pending)) askForExecution(turn, pending);
  else if (answerUpdate(turn, pending) === 'must-split') split(turn, pending);
}

/** Asks the only holder again. It then executes the update first, and reports a failed `apply` (rule A48). */
function askForExecution(turn: Turn, pending: PendingUpdate): void {
  const { acknowledged, outstanding, declined } = pending;
  const holder = [...turn.state.replicaByLink.values()].filter(
    ({ name }) => acknowledged.has(name) && !outstanding.has(name) && !declined.has(name),
  );
  sendUpdate(turn, pending, holder);
}

/** Continues each unanswered update of a group alone (rule A22). */
export function split(turn: Turn, group: PendingUpdate): void {
  for (const pending of separate(turn, group)) advanceUpdate(turn, pending);
}
