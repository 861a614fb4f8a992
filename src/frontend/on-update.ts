/**
 * Sends a causal update to two replicas at once, and answers when w members hold it durably. Another replica
 * replaces one that does not answer. If only one replica is left, the answer has `copies: 1`, unless the client
 * demanded two. A client may instead ask for the first copy, or for copies in two zones (rule A21).
 *
 * A copy is an acknowledgement from a distinct member, labelled with the current epoch (rules C). A member that
 * acknowledged in another epoch still holds the update. The front end asks it again until its epoch matches.
 * Meanwhile the update's outcome is unknown.
 */

import { traceRequest } from '../base/followed-requests.js';
import { insertSorted } from '../base/insert-sorted.js';
import { laterStamp } from '../timestamp/stamp.js';
import type { Acknowledged, ClientUpdate, Declined } from '../wire/messages.js';
import type { Name } from '../base/ids.js';
import { returnIfDeclined } from './bursts.js';
import { noteWait } from './lag.js';
import {
  ASK_AGAIN_MS,
  awaited,
  candidates,
  forgiveDeclined,
  isReliable,
  isSilent,
} from './routing.js';
import { sendUpdate } from './send-update.js';
import { addToForms, type Copy } from './sharing.js';
import {
  copiesWanted,
  isMember,
  isOfEpoch,
  type LinkId,
  type PendingUpdate,
  type Replica,
} from './state.js';
import {
  begin,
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
import { inFurtherZones, ZONES_WANTED, zonesOf } from './zones.js';

/** The initial delay before a member that acknowledged in another epoch is asked again. */
const RECOUNT_MS = 50;

/** How long to wait for such a member. Adopting a configuration takes one or two disk writes. */
const RECOUNT_PATIENCE_MS = 2000;

export function startUpdate(
  turn: Turn,
  client: LinkId,
  request: ClientUpdate,
  startedAtMs: number,
): void {
  const pending: PendingUpdate = {
    kind: 'update',
    request,
    acknowledged: new Map(),
    fastestMs: Number.POSITIVE_INFINITY,
    recountAtMs: 0,
    recountUntilMs: turn.nowMs + RECOUNT_PATIENCE_MS,
    wasSent: false,
    unknown: false,
    doubtful: false,
    ...begin(turn, client, request, startedAtMs),
  };
  nextRequestId(turn, pending);
  advanceUpdate(turn, pending);
}

/** Answers the client if enough is known. Otherwise ensures that enough replicas are asked. */
export function advanceUpdate(turn: Turn, pending: PendingUpdate): void {
  const { state, nowMs } = turn;
  const { durability, minCopies } = pending.request;
  if (durability === 'two-zones') return advanceAcrossZones(turn, pending);
  const wanted = copiesWanted(state);
  const copies = countCopies(turn, pending);
  const enough = durability === 'one-copy' ? Math.max(1, minCopies) : wanted;
  if (copies >= enough) return succeed(turn, pending);
  const hopedFor = nowMs < pending.recountUntilMs ? soonCounted(turn, pending) : 0;
  const expected = copies + hopedFor + awaited(state, pending, nowMs);
  if (expected < wanted) askMore(turn, pending, wanted - expected);
  if (hopedFor + awaited(state, pending, nowMs) > 0) return;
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
  const ranked = candidates(state, pending, pending.request.session, nowMs);
  sendUpdate(turn, pending, inFurtherZones(ranked, [...held, ...zonesOf(state, asked)]));
  if (pending.acknowledged.size === 0) refuseIfAllDid(turn, pending);
}

const zonesWithCopy = (turn: Turn, pending: PendingUpdate): Set<string> =>
  zonesOf(
    turn.state,
    copiesOf(turn, pending).map(([name]) => name),
  );

/** Whether an acknowledgement comes from a current member and carries the current epoch. */
function isCopy({ state }: Turn, name: Name, message: Acknowledged): boolean {
  const replica = state.replicas.get(name);
  return replica !== undefined && isOfEpoch(state, replica, message);
}

function countCopies(turn: Turn, { acknowledged }: PendingUpdate): number {
  let count = 0;
  for (const [name, message] of acknowledged) if (isCopy(turn, name, message)) count++;
  return count;
}

/** Returns the acknowledgements that count as copies, sorted by their replicas' names. */
function copiesOf(turn: Turn, { acknowledged }: PendingUpdate): Copy[] {
  const copies: Copy[] = [];
  for (const copy of acknowledged)
    if (isCopy(turn, copy[0], copy[1])) insertSorted(copies, copy, hasEarlierName);
  return copies;
}

const hasEarlierName = (one: Copy, other: Copy): boolean => one[0] < other[0];

/**
 * Returns the acknowledgements for an answer with too few copies. If none counts as a copy, any one is enough. The
 * update is durable at that replica, even if its start is unclaimed or its epoch differs.
 */
function holders(turn: Turn, pending: PendingUpdate): Copy[] {
  const copies = copiesOf(turn, pending);
  return copies.length > 0 ? copies : [...pending.acknowledged].slice(0, 1);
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
  if (nowMs >= pending.deadlineMs) return expire(turn, pending);
  forgiveDeclined(pending, nowMs);
  if (nowMs >= pending.recountAtMs) {
    const isHoped = nowMs < pending.recountUntilMs;
    pending.recountAtMs = nowMs + (isHoped ? RECOUNT_MS : ASK_AGAIN_MS);
    sendUpdate(turn, pending, uncounted(turn, pending), 'its label was of another epoch');
  }
  if (nowMs >= pending.hedgeAtMs) {
    pending.hedgeAtMs = nowMs + state.hedgeAfterMs;
    askMore(turn, pending, 1);
  }
  advanceUpdate(turn, pending);
}

/** Asks up to `count` more replicas. */
function askMore(turn: Turn, pending: PendingUpdate, count: number): void {
  const { state, nowMs } = turn;
  const { session, durability } = pending.request;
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
  advanceUpdate(turn, pending);
}

export function onUpdateDeclined(
  turn: Turn,
  pending: PendingUpdate,
  replica: Replica,
  message: Declined,
): void {
  if (returnIfDeclined(turn, pending, message)) return;
  noteDeclined(pending, replica.name, message);
  advanceUpdate(turn, pending);
}

function succeed(turn: Turn, pending: PendingUpdate): void {
  const copies = holders(turn, pending);
  // A session's dependencies have two forms, one for the records of each replica in its pair. If either replica
  // fails, the other replica still holds one complete form (A7).
  const [first] = copies;
  if (first === undefined) return;
  for (const { failure } of pending.acknowledged.values()) {
    // Not definite: the update may have succeeded at another replica, and an operator may retry it (A19).
    if (failure !== undefined) return fail(turn, pending, 'REFUSED', failure, false);
  }
  const [, { timestamp, latest }] = first;
  const second = copies.find(([, other]) => !other.timestamp.equals(timestamp));
  if (second !== undefined && !addToForms(turn, pending, first, second)) return;
  if (pending.outstanding.size > 0)
    for (const name of pending.outstanding.keys()) noteWait(turn, pending, name);
  conclude(turn, pending);
  const alternative = second?.[1].timestamp;
  traceRequest(turn, pending.request, () => ({
    event: `update ${pending.request.operation} done`,
    id: `${pending.request.session}:${pending.request.n}`,
    from: copies.map(([name]) => name).join(' '),
    before: pending.request.prev,
    after: timestamp,
  }));
  turn.effects.push({
    kind: 'reply',
    client: pending.client,
    message: {
      kind: 'updated',
      requestId: pending.clientRequestId,
      copies: copies.length,
      timestamp,
      latest: copies.reduce((stamp, [, other]) => laterStamp(stamp, other.latest), latest),
      result: null,
      ...(alternative === undefined ? {} : { alternative }),
    },
  });
}

/** Ends an update at its deadline. One durable copy is a success, unless the client demanded more. */
function expire(turn: Turn, pending: PendingUpdate): void {
  const { minCopies, durability } = pending.request;
  const copies = holders(turn, pending).length;
  if (
    durability === 'two-zones' &&
    copies > 0 &&
    zonesWithCopy(turn, pending).size < ZONES_WANTED
  ) {
    return fail(
      turn,
      pending,
      'UNAVAILABLE',
      `durable in 1 zone, 2 were asked for; ${describeReach(turn)}`,
    );
  }
  if (copies >= Math.max(1, minCopies)) return succeed(turn, pending);
  const reach = describeReach(turn);
  if (copies > 0) {
    const message = `durable at ${copies} replica, ${minCopies} were asked for; ${reach}`;
    return fail(turn, pending, 'UNAVAILABLE', message);
  }
  const told = [...pending.declined.values()].find(({ code }) => code !== 'UNAVAILABLE');
  if (told !== undefined) return fail(turn, pending, told.code, told.message, false);
  // Each replica that was sent the update has declined it, or its outcome is unknown.
  const neverSent = !pending.wasSent && !pending.unknown && pending.request.attempt === 1;
  fail(turn, pending, 'UNAVAILABLE', `no replica accepted the update in time; ${reach}`, neverSent);
}
