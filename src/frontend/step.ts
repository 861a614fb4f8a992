/**
 * The front end as a state machine without I/O. `step(state, event)` changes the state and returns effects. Real
 * processes and simulations run the same code.
 */

import { trace } from '../base/followed-requests.js';
import { unreachable } from '../base/assert.js';
import { LIMITS } from '../base/limits.js';
import type { Acknowledged, Answer, ClientUpdate, Collected, Declined } from '../wire/messages.js';
import { isSameBallot } from '../timestamp/ballot.js';
import { TimestampBuilder } from '../timestamp/vector-timestamp.js';
import type { ForcedAnswered } from '../wire/messages/forced.js';
import { putOff, takeDue } from './agenda.js';
import { isAtBranch, isOwnBranch, reachMembers, wantsMembers } from './branch.js';
import { cancelOutstanding, noLongerToCancel, sendCancels } from './cancels.js';
import {
  advanceChains,
  dropChain,
  newChain,
  onClientUpdate,
  tickChains,
} from './updates/chains.js';
import type { FrontendEffect, FrontendEvent } from './events.js';
import { reviewLag } from './lag.js';
import {
  advanceForced,
  onForcedAnswered,
  onForcedDeclined,
  onForcedHeld,
  tickForced,
} from './updates/on-forced.js';
import { rechecks } from './updates/recheck.js';
import { forgetAbsent, onConfiguration } from './on-configuration.js';
import {
  abortQuery,
  restartLongQuery,
  restartQuorumRead,
  onAnswer,
  onReport,
  onQueryDeclined,
  sendNewQueries,
  startQuery,
  tickQuery,
  advanceQuery,
} from './queries/on-query.js';
import { advanceUpdate, onAcknowledged, onUpdateDeclined } from './updates/on-update.js';
import { sendGathered } from './updates/start-update.js';
import { tickUpdate } from './updates/update-timers.js';
import { wouldBeLate } from './pace.js';
import { forgive, isSilent } from './routing.js';
import { forgetHeld, noteHeld } from './queries/sharing.js';
import {
  type Call,
  type FrontendState,
  isMember,
  type LinkId,
  openRequests,
  type Pending,
  type PendingQuery,
  type Replica,
  unknownReplica,
} from './state.js';
import { hearClock, hearStamp, newRestamping, plausibleTime } from './updates/stamps.js';
import { assignTiers, onRoundTrip } from './tiers.js';
import { onFlow } from './transfers.js';
import {
  callsOf,
  closeCall,
  distinctPending,
  hedgeAfterMs,
  lastLatencyMs,
  stopAsking,
  type Turn,
} from './turn.js';
import { whyNoTwoZones } from './zones.js';

/** A tick later than this was held up by a pause of this process. */
const PAUSE_MS = 300;

export function step(state: FrontendState, event: FrontendEvent): FrontendEffect[] {
  const turn: Turn = { state, nowMs: event.nowMs, effects: [] };
  switch (event.kind) {
    case 'replica-up':
      onReplicaUp(turn, event);
      break;
    case 'cluster-left':
      state.known = null;
      forgetAbsent(state);
      break;
    case 'replica-down':
      onReplicaDown(turn, event.link);
      break;
    case 'flow':
      onFlow(turn, event);
      break;
    case 'round-trip':
      onRoundTrip(state, event.link, event.roundTripMs);
      break;
    case 'replica-message':
      onReplicaMessage(turn, event);
      break;
    case 'configuration':
      onConfiguration(turn, event);
      break;
    case 'client-up':
      state.restamping.set(event.client, newRestamping());
      state.chains.set(event.client, newChain());
      state.formsByClient.set(event.client, {
        prev: new TimestampBuilder(),
        alternative: new TimestampBuilder(),
      });
      break;
    case 'branch-time':
      hearClock(turn, state.branchClock, event.wallMs);
      break;
    case 'client-update':
      if (!admit(turn, event.client, event.request, UPDATES[event.ordering])) break;
      if (wantsMembers(event.request)) reachMembers(turn);
      if (canMakeCopies(turn, event.client, event.request)) onClientUpdate(turn, event);
      break;
    case 'client-query':
      if (admit(turn, event.client, event.request, 'query')) {
        startQuery(turn, event.client, event.request);
      }
      break;
    case 'client-down':
      onClientDown(turn, event.client);
      break;
    case 'query-aborted':
      abortQuery(turn, event.client, event.requestId);
      break;
    case 'turn-end':
      sendNewQueries(turn);
      sendGathered(turn);
      break;
    case 'flush':
      sendCancels(turn);
      break;
    case 'tick':
      excuseReplicas(turn, event.nowMs - state.wakeAtMs);
      state.wakeAtMs = Number.POSITIVE_INFINITY;
      onTick(turn);
      break;
    default:
      unreachable(event);
  }
  advanceChains(turn);
  putOff(turn);
  return turn.effects;
}

const UPDATES = { causal: 'update', forced: 'forced' } as const;

/** Limits open requests per client, in total and by expected wait. A rejected request was certainly not sent. */
function admit(
  { state, nowMs, effects }: Turn,
  client: LinkId,
  { requestId, timeoutMs }: Pick<ClientUpdate, 'requestId' | 'timeoutMs'>,
  kind: Pending['kind'],
): boolean {
  const own = state.pendingByClient.get(client) ?? 0;
  const full =
    own >= LIMITS.connectionRequests
      ? `too many requests of this connection are under way (${own} of ${LIMITS.connectionRequests}); await some answers before you send more`
      : openRequests(state) >= LIMITS.frontendRequests || state.pendingBytes >= LIMITS.queueBytes
        ? `${state.self.name} has ${openRequests(state)} requests under way; try again in 1 s`
        : wouldBeLate(state.paces[kind], timeoutMs, lastLatencyMs(state), nowMs)
          ? `${state.self.name} has more requests under way than can be answered in ${timeoutMs} ms; try again in 1 s`
          : null;
  if (full === null) return true;
  effects.push({
    kind: 'reply',
    client,
    message: { kind: 'failed', requestId, code: 'OVERLOADED', message: full, definite: true },
  });
  return false;
}

/** Rejects an update that demands more copies or zones than the members offer, before it is sent. */
function canMakeCopies(turn: Turn, client: LinkId, request: ClientUpdate): boolean {
  const { requestId, minCopies, durability, attempt } = request;
  const listed = turn.state.known?.configuration.members.length ?? minCopies;
  const members = isAtBranch(turn.state) ? listed + 1 : listed;
  let message = durability === 'two-zones' ? whyNoTwoZones(turn.state) : null;
  if (minCopies > members)
    message = `there is only ${members} replica: it cannot make ${minCopies} copies; ask for 1`;
  if (message === null) return true;
  const definite = attempt === 1;
  // An outbox must wait for the missing member, instead of giving up all its updates.
  const code = request.isStored === true ? 'UNAVAILABLE' : 'INVALID';
  turn.effects.push({
    kind: 'reply',
    client,
    message: { kind: 'failed', requestId, code, message, definite },
  });
  return false;
}

function onReplicaUp(turn: Turn, event: Extract<FrontendEvent, { kind: 'replica-up' }>): void {
  const { state, nowMs } = turn;
  const replica = state.replicas.get(event.name) ?? unknownReplica(event.name);
  // Another replica with a member's name does not replace the member while the member is connected.
  if (replica.link !== null && isMember(state, replica) && !isMember(state, event)) return;
  // A newer connection replaces an older one whose end is not noticed yet.
  if (replica.link !== null) onReplicaDown(turn, replica.link);
  const hasLostDisk = replica.memberId !== null && replica.memberId !== event.memberId;
  replica.link = event.link;
  replica.memberId = event.memberId;
  replica.zone = event.zone ?? null;
  replica.lastHeardMs = nowMs;
  state.replicas.set(event.name, replica);
  state.replicaByLink.set(event.link, replica);
  assignTiers(state);
  trace(turn, () => ({ event: 'connected', to: replica.name }));
  for (const pending of distinctPending(state)) {
    pending.tried.delete(replica.name);
    // The copy on the lost disk does not count.
    if (hasLostDisk && pending.kind === 'update' && pending.acknowledged.delete(replica.name)) {
      pending.unknown = true;
    }
    advance(turn, pending);
  }
}

function onReplicaDown(turn: Turn, link: LinkId): void {
  const { state } = turn;
  const replica = state.replicaByLink.get(link);
  if (replica === undefined) return;
  state.replicaByLink.delete(link);
  replica.link = null;
  forgetHeld(replica);
  assignTiers(state);
  trace(turn, () => ({ event: 'disconnected', to: replica.name }));
  for (const pending of distinctPending(state)) {
    const wasAwaited = pending.outstanding.get(replica.name)?.link === link;
    if (wasAwaited) pending.outstanding.delete(replica.name);
    if (pending.kind !== 'query') {
      if (!wasAwaited) continue;
      pending.unknown = true;
      advance(turn, pending);
    } else if (pending.level !== 'causal' && isPartOfRound(pending, replica)) {
      // The replica may have reported records that only it holds. A quorum read without it does not wait for them.
      restartQuorumRead(turn, pending);
    } else if (wasAwaited && pending.long?.from === replica.name && pending.target !== null) {
      // Perhaps only that replica has held the records that its answer `long` has named.
      restartLongQuery(turn, pending);
    } else if (wasAwaited) advanceQuery(turn, pending);
  }
  advanceHeldBack(turn);
  forgetAbsent(state);
}

function onReplicaMessage(
  turn: Turn,
  event: Extract<FrontendEvent, { kind: 'replica-message' }>,
): void {
  const { state } = turn;
  const { link, message } = event;
  const replica = state.replicaByLink.get(link);
  if (replica === undefined) return;
  const wasSilent = isSilent(replica, turn.nowMs);
  replica.lastHeardMs = turn.nowMs;
  if (wasSilent) for (const pending of distinctPending(state)) advance(turn, pending);
  if (message.kind === 'applied') return hearStamp(state, message.latest);
  if (message.kind === 'heartbeat') {
    // The front end shares its clock with its branch, which has already judged that clock (rule K10).
    if (isOwnBranch(state, replica)) hearClock(turn, state.branchClock, message.wallMs);
    else hearClock(turn, replica, plausibleTime(message, event.wallMs));
    replica.holds = message.replicaTimestamp;
    reviewLag(turn, replica);
    onStatus(turn, replica, message.status);
    return onPrimary(turn, replica, message.standing.primary);
  }
  if ('latest' in message) hearStamp(state, message.latest);
  if (message.kind === 'answer' && noteHeld(state, replica, message)) return advanceHeldBack(turn);
  if (message.kind !== 'collected') noLongerToCancel(state, message.requestId, link);
  else if (message.standsByAt !== undefined) {
    replica.holds = message.standsByAt;
    noLongerToCancel(state, message.requestId, link);
  }
  const pending = state.pending.get(message.requestId);
  if (pending === undefined) return;
  state.touched.push(pending);
  onAnswerToPending(turn, pending, replica, message);
}

/** Reroutes open requests when a replica stops or resumes accepting requests. */
function onStatus(turn: Turn, replica: Replica, status: Replica['status']): void {
  const { value: before } = replica.status;
  replica.status = status;
  if (status.value === before || (status.value !== 'OFFLINE' && before !== 'OFFLINE')) return;
  for (const pending of distinctPending(turn.state)) {
    forgive(pending, replica.name);
    advance(turn, pending);
  }
}

/** Sends waiting forced updates to a newly reported primary at once. */
function onPrimary(turn: Turn, replica: Replica, primary: Replica['primary']): void {
  const known = replica.primary;
  replica.primary = primary;
  if (primary === null || (known !== null && isSameBallot(known.view, primary.view))) return;
  for (const pending of distinctPending(turn.state)) {
    if (pending.kind === 'forced') advanceForced(turn, pending);
  }
}

function onAnswerToPending(
  turn: Turn,
  pending: Pending,
  replica: Replica,
  message: Acknowledged | ForcedAnswered | Answer | Collected | Declined,
): void {
  switch (message.kind) {
    case 'acknowledged':
      if (pending.kind === 'update') onAcknowledged(turn, pending, replica, message);
      return;
    case 'forced-answered':
      if (pending.kind === 'forced') onForcedAnswered(turn, pending, replica, message);
      return;
    case 'answer':
      if (pending.kind === 'query') onAnswer(turn, pending, replica, message);
      else if (pending.kind === 'forced') onForcedHeld(turn, pending, replica, message);
      return;
    case 'collected':
      if (pending.kind === 'query') onReport(turn, pending, replica, message);
      return;
    case 'declined':
      if (pending.kind === 'query') onQueryDeclined(turn, pending, replica, message);
      else if (rechecks(turn, pending, message)) return;
      else if (pending.kind === 'update') onUpdateDeclined(turn, pending, replica, message);
      else onForcedDeclined(turn, pending, replica, message);
      return;
    default:
      unreachable(message);
  }
}

/** Ends the calls of a client that has gone. Returns true if no call is left. */
function dropCallsOf(turn: Turn, calls: readonly Call[], client: LinkId): boolean {
  for (const call of calls) if (call.client === client) closeCall(turn, call);
  return calls.every((call) => call.isOver);
}

function onClientDown(turn: Turn, client: LinkId): void {
  dropChain(turn, client);
  dropCallsOf(turn, turn.state.newQueries, client);
  dropCallsOf(turn, turn.state.gathered, client);
  for (const pending of distinctPending(turn.state)) {
    if (!dropCallsOf(turn, callsOf(pending), client)) continue;
    if (pending.kind === 'query') cancelOutstanding(turn, pending);
    stopAsking(turn, pending);
  }
  turn.state.pendingByClient.delete(client);
  turn.state.restamping.delete(client);
  turn.state.formsByClient.delete(client);
}

/**
 * Discounts a pause of this process, which a late tick reveals. The replicas' messages are still unread,
 * so the pause must not count as their silence.
 */
function excuseReplicas({ state, nowMs }: Turn, lateMs: number): void {
  if (lateMs < PAUSE_MS) return;
  for (const replica of state.replicas.values()) {
    replica.lastHeardMs = Math.min(nowMs, replica.lastHeardMs + lateMs);
  }
}

function onTick(turn: Turn): void {
  const { state } = turn;
  state.hedgeAfterMs = hedgeAfterMs(state);
  tickChains(turn);
  for (const pending of takeDue(turn)) {
    if (pending.kind === 'query') tickQuery(turn, pending);
    else if (pending.kind === 'forced') tickForced(turn, pending);
    else tickUpdate(turn, pending);
  }
  advanceHeldBack(turn);
}

function advanceHeldBack(turn: Turn): void {
  const { heldBack, touched } = turn.state;
  for (const pending of [...heldBack]) {
    heldBack.delete(pending);
    touched.push(pending);
    advance(turn, pending);
  }
}

function advance(turn: Turn, pending: Pending): void {
  if (pending.kind === 'update') advanceUpdate(turn, pending);
  else if (pending.kind === 'forced') advanceForced(turn, pending);
  else advanceQuery(turn, pending);
}

/** Whether the replica was asked in this round, or the second round waits for what it reported in the first. */
const isPartOfRound = ({ tried, reports }: PendingQuery, { name, memberId }: Replica): boolean =>
  tried.has(name) || (memberId !== null && reports.has(memberId));
