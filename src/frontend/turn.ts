/** One step of a front end under way: the state, the time, and the effects gathered so far. */

import { bytesOf } from '../base/bytes.js';
import { type ErrorCode, reasonOf } from '../base/errors.js';
import { ERROR_CODES } from '../base/errors.js';
import { traceRequest } from '../base/followed-requests.js';
import { compareNames, type Name } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { numberOf } from '../log/record.js';
import { sentFormOf } from '../log/update-form.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import type { Declined, Failed, Trace } from '../wire/messages.js';
import { isAtBranch } from './branch.js';
import type { FrontendEffect } from './events.js';
import { ASK_AGAIN_MS, isSilent } from './routing.js';
import {
  type Asking,
  type Call,
  type FrontendState,
  HEDGE_MAX_MS,
  HEDGE_MIN_MS,
  isListed,
  isMember,
  type LinkId,
  formOf,
  type MadeUpdate,
  type Pending,
  type PendingForced,
  type PendingUpdate,
  type UpdateCall,
  type WithCaller,
} from './state.js';

export interface Turn {
  readonly state: FrontendState;
  readonly nowMs: number;
  readonly effects: FrontendEffect[];
}

/** Asks for a tick at `atMs` at the latest. */
export function wakeBy(turn: Turn, atMs: number): void {
  if (atMs >= turn.state.wakeAtMs) return;
  turn.state.wakeAtMs = atMs;
  turn.effects.push({ kind: 'wake', atMs });
}

/** Makes a request id for the next round of a request. */
export function nextRequestId(
  turn: Turn,
  pending: Pending,
  requestId = turn.state.nextRequestId++,
): number {
  pending.requestIds.push(requestId);
  turn.state.pending.set(requestId, pending);
  turn.state.touched.push(pending);
  return requestId;
}

/** A request counts as several if its timestamp has more entries than this, because every entry takes memory. */
const ENTRIES_A_REQUEST = 16;

/** A request with larger arguments also counts as several. */
const BYTES_A_REQUEST = LIMITS.connectionBytes / LIMITS.connectionRequests;

/** Returns how much a request with this `prev` counts towards its connection's limit. */
export const weightOf = (prev: VectorTimestamp): number =>
  1 + Math.floor(prev.size / ENTRIES_A_REQUEST);

/** The id of a request's current round. */
export const currentId = ({ requestIds }: Asking): number => requestIds.at(-1) as number;

export const callsOf = (pending: Pending): readonly Call[] =>
  pending.kind === 'forced' ? [pending] : pending.calls;

/** Removes a request, answered or not. */
export function conclude(turn: Turn, pending: Pending): void {
  stopAsking(turn, pending);
  for (const call of callsOf(pending)) closeCall(turn, call);
}

/** Ignores all further answers of replicas to a request. */
export function stopAsking({ state }: Turn, pending: Pending): void {
  for (const requestId of pending.requestIds) state.pending.delete(requestId);
  state.heldBack.delete(pending);
  state.agenda.remove(pending.requestIds[0] ?? 0);
}

/** Stops counting a call towards the limits, unless it has ended before. */
export function closeCall({ state, nowMs }: Turn, call: Call): void {
  if (call.isOver) return;
  call.isOver = true;
  const { kind, client, weight, bytes } = call;
  if (nowMs < call.deadlineMs) state.paces[kind].answered++;
  state.paces[kind].underWay--;
  state.pendingBytes -= bytes;
  const left = (state.pendingByClient.get(client) ?? 0) - weight;
  if (left > 0) state.pendingByClient.set(client, left);
  else state.pendingByClient.delete(client);
}

/** The updates of a request that still need a reply. */
export const updatesOf = (pending: PendingUpdate | PendingForced): readonly UpdateCall[] =>
  pending.kind === 'forced' ? [pending] : pending.calls.filter((call) => !call.isOver);

/** Whether the request was removed earlier in this step. */
export const isOver = ({ state }: Turn, { requestIds: [id] }: Pending): boolean =>
  id === undefined || !state.pending.has(id);

type Requested = WithCaller<Pick<MadeUpdate, 'requestId' | 'prev' | 'args' | 'timeoutMs' | 'form'>>;

/** Counts a client's request towards the limits. */
export function openCall<Kind extends Call['kind'], Request extends Requested>(
  { state }: Turn,
  kind: Kind,
  client: LinkId,
  request: Request,
  startedAtMs: number,
): Call & { readonly kind: Kind; readonly request: Request } {
  const { prev, args, timeoutMs, caller } = request;
  const form = sentFormOf(formOf(request));
  const bytes =
    bytesOf(args) +
    (caller?.claims.length ?? 0) +
    (form.kind === 'writes' ? form.writes.length : 0) +
    (form.kind !== 'unparsed' && form.args ? bytesOf(form.args) : 0);
  const weight = weightOf(prev) + Math.floor(bytes / BYTES_A_REQUEST);
  state.paces[kind].underWay++;
  state.pendingBytes += bytes;
  state.pendingByClient.set(client, (state.pendingByClient.get(client) ?? 0) + weight);
  const deadlineMs = startedAtMs + timeoutMs;
  return { kind, client, request, weight, bytes, deadlineMs, isOver: false };
}

export const newAsking = ({ state, nowMs }: Turn, deadlineMs: number): Asking => ({
  requestIds: [],
  deadlineMs,
  hedgeAtMs: nowMs + state.hedgeAfterMs,
  askAgainAtMs: nowMs + ASK_AGAIN_MS,
  outstanding: new Map(),
  tried: new Set(),
  declined: new Map(),
});

/** Notes that a replica has declined an update. */
export function noteDeclined(
  pending: PendingUpdate | PendingForced,
  name: Name,
  message: Declined,
): void {
  pending.outstanding.delete(name);
  pending.declined.set(name, message);
  const { definite, retriable } = ERROR_CODES[message.code];
  if (!definite && !retriable) pending.doubtful = true;
}

/**
 * Reports a definite refusal only if every replica that was sent the update refused it, since replicas may disagree
 * (rule A9). Other failures may be temporary, so the update waits until its deadline.
 */
export function refuseIfAllDid(turn: Turn, pending: PendingUpdate | PendingForced): void {
  if (pending.unknown || pending.outstanding.size > 0) return;
  const refusals = [...pending.declined.values()];
  // An older build may call an update invalid that only waits for an upgrade.
  const first =
    refusals.find(({ code }) => code === 'VERSION') ??
    refusals.find(({ code }) => !ERROR_CODES[code].retriable);
  if (first === undefined || pending.declined.size < pending.tried.size) return;
  const isCertain =
    !pending.doubtful &&
    updatesOf(pending).every(({ request }) => request.attempt === 1) &&
    refusals.every(({ code }) => ERROR_CODES[code].definite);
  const failure = { definite: isCertain, ...reasonOf(first) };
  for (const call of updatesOf(pending)) failUpdate(turn, call, failure);
  conclude(turn, pending);
}

/** Ends the updates of a request with an error. */
export function fail(
  turn: Turn,
  pending: PendingUpdate | PendingForced,
  code: ErrorCode,
  message: string,
  definite: boolean = ERROR_CODES[code].definite,
): void {
  const failure = { code, message, definite };
  for (const call of updatesOf(pending)) failUpdate(turn, call, failure);
  conclude(turn, pending);
}

type Failure = Omit<Failed, 'kind' | 'requestId'>;

/** Sends the client of one update an error. The caller ends the update. */
export function failUpdate(turn: Turn, call: UpdateCall, failure: Failure): void {
  const { request } = call;
  traceRequest(turn, request, () =>
    traceOfFailure(`update ${request.operation}`, numberOf(request), failure),
  );
  replyFailed(turn, call, failure);
}

export function replyFailed({ effects }: Turn, { client, request }: Call, failure: Failure): void {
  effects.push({
    kind: 'reply',
    client,
    message: { kind: 'failed', requestId: request.requestId, ...failure },
  });
}

export const traceOfFailure = (what: string, id: string, { code, message }: Failure): Trace => ({
  event: `${what} ${code === 'REFUSED' ? 'refused' : 'failed'}`,
  id,
  detail: `${code}: ${message}`,
});

/**
 * Records an answer's latency, which sets the hedge delay. Latency counts from when this replica was asked.
 * Counting from the request's start would let each hedge delay the next.
 */
export function noteAnswer(turn: Turn, pending: Pending, name: Name): void {
  const { state } = turn;
  const asked = pending.outstanding.get(name);
  if (asked === undefined) return;
  pending.outstanding.delete(name);
  state.latenciesMs[state.latencyIndex] = turn.nowMs - asked.atMs;
  state.latencyIndex = (state.latencyIndex + 1) % LATENCIES;
}

/** How many recent latencies are kept: enough for a 99th percentile. */
const LATENCIES = 512;

/** Latency of the most recent answer, in ms. */
export const lastLatencyMs = ({ latenciesMs, latencyIndex }: FrontendState): number =>
  latenciesMs.at(latencyIndex - 1) ?? 0;

/**
 * Returns the hedge delay, max(150 ms, 3 x p99) of recent latencies (rule H, Routing). The cap of one second keeps one
 * stalled replica from slowing the reaction to the next stall.
 */
export function hedgeAfterMs({ latenciesMs }: FrontendState): number {
  // This runs at every tick, so it sorts only the latencies that can raise the delay.
  const slow = latenciesMs.filter((ms) => 3 * ms > HEDGE_MIN_MS).sort((a, b) => a - b);
  const p99 = slow.at(Math.floor(latenciesMs.length * 0.99) - latenciesMs.length) ?? 0;
  return Math.min(Math.max(HEDGE_MIN_MS, 3 * p99), HEDGE_MAX_MS);
}

/** Names the unreachable and silent replicas, for error messages. */
export function describeReach({ state, nowMs }: Pick<Turn, 'state' | 'nowMs'>): string {
  if (state.known === null) return 'no replica has reported the members yet';
  if (isAtBranch(state) && state.replicaByLink.size <= 1) {
    const { ownReplica } = state.self;
    const [own] = state.replicaByLink.values();
    if (own === undefined) return `the branch ${ownReplica} is not ready`;
    if (own.primary === null)
      return `the branch ${ownReplica} has no link to a majority of the voting members`;
  }
  const all = [...state.replicas.values()].filter((replica) => isListed(state, replica));
  all.sort((one, other) => compareNames(one.name, other.name));
  const away = all.flatMap((replica) => {
    const { name, link, status } = replica;
    if (link === null) return [name];
    if (!isMember(state, replica)) return [`${name} (new disk)`];
    if (status.value === 'OFFLINE') return [`${name} (OFFLINE)`];
    return isSilent(replica, nowMs) ? [`${name} (silent)`] : [];
  });
  if (away.length === 0) return `all ${all.length} replicas can be reached`;
  const replaced = all.filter((replica) => replica.link !== null && !isMember(state, replica));
  const remedy =
    2 * replaced.length >= all.length
      ? '; "hearsay status" shows how to continue with "hearsay recover"'
      : '';
  return `${all.length - away.length} of ${all.length} replicas can be reached, not ${away.join(', ')}${remedy}`;
}

/** Lists each open request once. Returns a copy, because requests may end while the caller iterates. */
export function distinctPending(state: FrontendState): Pending[] {
  const distinct: Pending[] = [];
  for (const [requestId, pending] of state.pending) {
    if (requestId === pending.requestIds[0]) distinct.push(pending);
  }
  state.touched.push(...distinct);
  return distinct;
}
