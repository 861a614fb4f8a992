/**
 * Sends a causal update to two replicas at once, and answers when w members hold it durably. Another replica
 * replaces one that does not answer. If only one replica is left, the answer has `copies: 1`, unless the client
 * demanded two. A client may instead ask for the first copy, or for copies in two zones (rule A21).
 *
 * A copy is an acknowledgement from a distinct member, labelled with the current epoch (rules C). A member that
 * acknowledged in another epoch still holds the update. The front end asks it again until its epoch matches.
 * Meanwhile the update's outcome is unknown.
 *
 * The updates of one turn take these steps in groups (rule A22). If their outcomes differ, the group splits.
 */

import { traceRequest } from '../base/followed-requests.js';
import { numberOf } from '../log/record.js';
import { laterStamp, ZERO_STAMP } from '../timestamp/stamp.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import type { Acknowledged, Declined } from '../wire/messages.js';
import { asShown } from '../compat/stored-errors.js';
import { isAtBranch } from './branch.js';
import { returnDeclined } from './bursts.js';
import { countCopies, holders, leadOf, zonesWithCopy } from './copies.js';
import { groupsOf, mayDelayOthers } from './groups.js';
import { noteWait } from './lag.js';
import {
  ASK_AGAIN_MS,
  awaited,
  candidates,
  forgiveDeclined,
  hasCandidate,
  isReliable,
  isSilent,
  UNTRIED,
} from './routing.js';
import { judge, sendUpdate } from './send-update.js';
import { addToForms, type Copy } from './sharing.js';
import {
  type CausalCall,
  type CheckedUpdate,
  copiesWanted,
  isMember,
  isOfEpoch,
  type LinkId,
  type PendingUpdate,
  type Replica,
} from './state.js';
import { isInTransit } from './transfers.js';
import {
  closeCall,
  newAsking,
  openCall,
  stopAsking,
  updatesOf,
  isOver,
  type Turn,
  describeReach,
  fail,
  lastLatencyMs,
  nextRequestId,
  noteAnswer,
  noteDeclined,
  refuseIfAllDid,
  conclude,
} from './turn.js';
import { askAtBranch, isEnoughAtBranch } from './update-at-branch.js';
import { inFurtherZones, ZONES_WANTED, zonesOf } from './zones.js';

/** The initial delay before a member that acknowledged in another epoch is asked again. */
const RECOUNT_MS = 50;

/** How long to wait for such a member. Adopting a configuration takes one or two disk writes. */
const RECOUNT_PATIENCE_MS = 2000;

/** Keeps an update until the end of the turn, when its frame would leave anyway. */
export function startUpdate(
  turn: Turn,
  client: LinkId,
  request: CheckedUpdate,
  startedAtMs: number,
): void {
  const call = { isJudged: false, ...openCall(turn, 'update', client, request, startedAtMs) };
  // Groups may leave in another order, but a session's updates must be judged in the order of their arrival.
  if (hasCandidate(turn.state, UNTRIED)) judge(turn, call);
  turn.state.gathered.push(call);
}

/** Sends the updates of this turn. */
export function sendGathered(turn: Turn): void {
  const calls = turn.state.gathered.filter((call) => !call.isOver);
  turn.state.gathered = [];
  for (const group of groupsOf(turn, calls)) advanceUpdate(turn, open(turn, group));
}

function open(turn: Turn, calls: readonly CausalCall[]): PendingUpdate {
  const pending: PendingUpdate = {
    kind: 'update',
    calls,
    acknowledged: new Map(),
    fastestMs: Number.POSITIVE_INFINITY,
    recountAtMs: 0,
    recountUntilMs: turn.nowMs + RECOUNT_PATIENCE_MS,
    wasSent: false,
    unknown: false,
    doubtful: false,
    ...newAsking(turn, Math.min(...calls.map(({ deadlineMs }) => deadlineMs))),
  };
  nextRequestId(turn, pending);
  return pending;
}

/** Whether some replica has left this update out of its acknowledgement. */
function isExcepted({ acknowledged }: PendingUpdate, index: number): boolean {
  for (const { except } of acknowledged.values()) if (except?.includes(index) === true) return true;
  return false;
}

/** Whether some updates of a slow group would be answered sooner alone. */
function isHeldUpByItsSize(turn: Turn, pending: PendingUpdate): boolean {
  if (pending.calls.some((call, index) => !call.isOver && isExcepted(pending, index))) return true;
  const requests = updatesOf(pending).map(({ request }) => request);
  return mayDelayOthers(turn, requests, pending.outstanding.keys());
}

/** Continues each unanswered update of a group alone. */
function split(turn: Turn, group: PendingUpdate): void {
  stopAsking(turn, group);
  for (const [index, call] of group.calls.entries()) {
    if (call.isOver) continue;
    const pending = detach(turn, group, index);
    // Another update's dependencies may have caused a TIMEOUT.
    for (const [name, { code }] of pending.declined) {
      if (code === 'TIMEOUT') pending.declined.delete(name);
    }
    for (const name of [...pending.acknowledged.keys(), ...pending.declined.keys()])
      pending.tried.add(name);
    const unanswered = [...group.outstanding.keys(), ...group.acknowledged.keys()].filter(
      (name) => !pending.acknowledged.has(name),
    );
    const reachable = [...turn.state.replicaByLink.values()].filter(({ name }) =>
      unanswered.includes(name),
    );
    if (reachable.length < new Set(unanswered).size) pending.doubtful = true;
    sendUpdate(turn, pending, reachable, 'apart from its group');
    advanceUpdate(turn, pending);
  }
}

/** Makes a request of one update, with the answers that its group has so far. */
function detach(turn: Turn, group: PendingUpdate, index: number): PendingUpdate {
  const pending = open(turn, group.calls.slice(index, index + 1));
  pending.wasSent = group.wasSent;
  pending.unknown = group.unknown;
  // A replica may still accept the group after it has rejected the update.
  pending.doubtful = group.doubtful || group.outstanding.size > 0;
  for (const [name, { except, ...message }] of group.acknowledged) {
    if (except?.includes(index) !== true) pending.acknowledged.set(name, message);
  }
  for (const [name, message] of group.declined) pending.declined.set(name, message);
  return pending;
}

/** Ends the updates that have reached their deadlines. The other updates stay together, and are not sent again. */
function expireDue(turn: Turn, group: PendingUpdate): void {
  if (group.calls.length === 1) return expire(turn, group);
  for (const [index, { isOver: hasEnded, deadlineMs }] of group.calls.entries()) {
    if (!hasEnded && turn.nowMs >= deadlineMs) expire(turn, detach(turn, group, index));
  }
  const left = updatesOf(group);
  if (left.length === 0) conclude(turn, group);
  else group.deadlineMs = Math.min(...left.map(({ deadlineMs }) => deadlineMs));
}

/** Answers the client if enough is known. Otherwise ensures that enough replicas are asked. */
export function advanceUpdate(turn: Turn, pending: PendingUpdate): void {
  const { state, nowMs } = turn;
  if (isOver(turn, pending)) return;
  const { durability, minCopies } = leadOf(pending);
  if (isAtBranch(state))
    return (isEnoughAtBranch(turn, pending) ? succeed : askAtBranch)(turn, pending);
  if (durability === 'two-zones') return advanceAcrossZones(turn, pending);
  const wanted = copiesWanted(state);
  const copies = countCopies(turn, pending);
  const enough = durability === 'one-copy' ? Math.max(1, minCopies) : wanted;
  if (copies >= enough) return succeed(turn, pending);
  const hopedFor = nowMs < pending.recountUntilMs ? soonCounted(turn, pending) : 0;
  const expected = copies + hopedFor + awaited(state, pending, nowMs);
  if (expected < wanted) askMore(turn, pending, wanted - expected);
  if (isOver(turn, pending) || hopedFor + awaited(state, pending, nowMs) > 0) return;
  // No replica is left to ask.
  if (holders(turn, pending).length >= Math.max(1, minCopies)) succeed(turn, pending);
  else if (pending.acknowledged.size === 0) refuseIfAllDid(turn, pending);
}

/** Keeps a replica asked in each of two zones, and never settles for fewer. */
function advanceAcrossZones(turn: Turn, pending: PendingUpdate): void {
  const { state, nowMs } = turn;
  const held = zonesWithCopy(turn, pending);
  if (held.size >= ZONES_WANTED) return succeed(turn, pending);
  const asked = [...pending.outstanding.keys()].filter((name) => isReliable(state, name, nowMs));
  const ranked = candidates(state, pending, leadOf(pending).session, nowMs);
  sendUpdate(turn, pending, inFurtherZones(ranked, [...held, ...zonesOf(state, asked)]));
  if (pending.acknowledged.size === 0) refuseIfAllDid(turn, pending);
}

/** Members that acknowledged under another label and can be asked again now. */
function uncounted(
  { state, nowMs }: Turn,
  { acknowledged, outstanding }: PendingUpdate,
): Replica[] {
  const found: Replica[] = [];
  for (const [name, message] of acknowledged) {
    const replica = state.replicas.get(name);
    if (replica === undefined || replica.link === null || outstanding.has(name)) continue;
    if (!isMember(state, replica) || isOfEpoch(state, replica, message)) continue;
    if (replica.status.value !== 'OFFLINE' && !isSilent(replica, nowMs)) found.push(replica);
  }
  return found;
}

/**
 * Counts the uncounted members that are worth waiting for. A replica that restarted at a cut-off site has label 0
 * until a majority grants its start (rules E), and must not delay every update meanwhile.
 */
function soonCounted(turn: Turn, pending: PendingUpdate): number {
  const waiting = uncounted(turn, pending);
  if (waiting.length === 0 || reachesMajority(turn)) return waiting.length;
  return waiting.filter(({ name }) => pending.acknowledged.get(name)?.epoch !== 0).length;
}

function reachesMajority({ state, nowMs }: Turn): boolean {
  const members = state.known?.configuration.members ?? [];
  const reached = members.filter(({ name }) => {
    const replica = state.replicas.get(name);
    return replica !== undefined && replica.link !== null && !isSilent(replica, nowMs);
  });
  return 2 * reached.length > members.length;
}

/** Handles a new epoch. Earlier acknowledgements count only once they are repeated. */
export function recount(turn: Turn, pending: PendingUpdate): void {
  pending.recountAtMs = turn.nowMs + RECOUNT_MS;
  pending.recountUntilMs = turn.nowMs + RECOUNT_PATIENCE_MS;
  advanceUpdate(turn, pending);
}

/** Handles an update's timers: asks more replicas, and asks again those whose acknowledgement did not count. */
export function tickUpdate(turn: Turn, pending: PendingUpdate): void {
  const { state, nowMs } = turn;
  if (nowMs >= pending.deadlineMs) expireDue(turn, pending);
  if (isOver(turn, pending)) return;
  if (nowMs >= pending.hedgeAtMs && isHeldUpByItsSize(turn, pending)) return split(turn, pending);
  forgiveDeclined(pending, nowMs);
  if (nowMs >= pending.recountAtMs) {
    const isHoped = nowMs < pending.recountUntilMs;
    pending.recountAtMs = nowMs + (isHoped ? RECOUNT_MS : ASK_AGAIN_MS);
    sendUpdate(turn, pending, uncounted(turn, pending), 'its label was of another epoch');
  }
  if (nowMs >= pending.hedgeAtMs) {
    pending.hedgeAtMs = nowMs + state.hedgeAfterMs;
    if (!isInTransit(turn, pending)) askMore(turn, pending, 1);
  }
  advanceUpdate(turn, pending);
}

/** Asks up to `count` more replicas. */
function askMore(turn: Turn, pending: PendingUpdate, count: number): void {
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

function succeed(turn: Turn, pending: PendingUpdate): void {
  const copies = holders(turn, pending);
  // A session's dependencies have two forms, one for the records of each replica in its pair. If either replica
  // fails, the other replica still holds one complete form (A7).
  const [first] = copies;
  if (first === undefined) return;
  for (const { failure } of pending.acknowledged.values()) {
    // Not definite: the update may have succeeded at another replica, and an operator may retry it (A19).
    if (failure !== undefined) return fail(turn, pending, 'REFUSED', asShown(failure), false);
  }
  const second = copies.find(([, other]) => !other.timestamp.equals(first[1].timestamp));
  const alone = [first[1].timestamp, first[1].timestamp] as const;
  let hasExceptions = false;
  let isHeldBack = false;
  for (const [index, call] of pending.calls.entries()) {
    if (call.isOver) continue;
    if (isExcepted(pending, index)) {
      hasExceptions = true;
      continue;
    }
    const forms = second === undefined ? alone : formsOf(turn, pending, call, first, second);
    if (forms === null) isHeldBack = true;
    else replyUpdated(turn, call, copies, forms);
  }
  // Waiting for all answers keeps the errors of the excepted updates definite.
  if (hasExceptions && awaited(turn.state, pending, turn.nowMs) === 0) return split(turn, pending);
  if (hasExceptions || isHeldBack) return;
  for (const name of pending.outstanding.keys()) noteWait(turn, pending, name);
  conclude(turn, pending);
}

/** The first form stays complete at a branch, so that a cut blocks no session there (rule K4). */
const formsOf: typeof addToForms = (turn, pending, call, first, second) =>
  isAtBranch(turn.state)
    ? [first[1].timestamp, second[1].timestamp]
    : addToForms(turn, pending, call, first, second);

function replyUpdated(
  turn: Turn,
  call: CausalCall,
  copies: readonly Copy[],
  [timestamp, alternative]: readonly [VectorTimestamp, VectorTimestamp],
): void {
  const { client, request } = call;
  closeCall(turn, call);
  traceRequest(turn, request, () => ({
    event: `update ${request.operation} done`,
    id: numberOf(request),
    from: copies.map(([name]) => name).join(' '),
    before: request.prev,
    after: timestamp,
  }));
  let latest = ZERO_STAMP;
  for (const [, copy] of copies) latest = laterStamp(latest, copy.latest);
  const reply = {
    kind: 'updated',
    requestId: request.requestId,
    copies: copies.length,
    timestamp,
    latest,
    result: null,
  } as const;
  const message = alternative === timestamp ? reply : { ...reply, alternative };
  turn.effects.push({ kind: 'reply', client, message });
}

/** Ends an update at its deadline. One durable copy is a success, unless the client demanded more. */
function expire(turn: Turn, pending: PendingUpdate): void {
  const { minCopies, durability, attempt } = leadOf(pending);
  const copies = holders(turn, pending).length;
  const lacksZone = durability === 'two-zones' && zonesWithCopy(turn, pending).size < ZONES_WANTED;
  if (!lacksZone && copies >= Math.max(1, minCopies)) return succeed(turn, pending);
  const reach = describeReach(turn);
  const declined = [...pending.declined.values()];
  if (copies > 0) {
    // Replicas forget an id at different times. No retry gets a copy from a replica that has forgotten it.
    const expired = declined.find(({ code }) => code === 'EXPIRED');
    if (expired !== undefined) return fail(turn, pending, expired.code, expired.message);
    const held = lacksZone ? 'in 1 zone, 2' : `at ${copies} replica, ${minCopies}`;
    return fail(turn, pending, 'UNAVAILABLE', `durable ${held} were asked for; ${reach}`);
  }
  const told = declined.find(({ code }) => code !== 'UNAVAILABLE');
  if (told !== undefined) return fail(turn, pending, told.code, told.message, false);
  // Each replica that was sent the update has declined it, or its outcome is unknown.
  const neverSent = !pending.wasSent && !pending.unknown && attempt === 1;
  fail(turn, pending, 'UNAVAILABLE', `no replica accepted the update in time; ${reach}`, neverSent);
}
