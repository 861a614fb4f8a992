/**
 * Starts, sends, retries and closes the requests of a session. An update gets its number and stamp before it is
 * first sent, and every attempt has the same body.
 */

import { bytesOf } from '../../base/bytes.js';
import { LIMITS } from '../../base/limits.js';
import { laterStamp } from '../../timestamp/stamp.js';
import { updateMessage } from '../../wire/client-update.js';
import type { Arguments, ClientUpdate } from '../../wire/messages.js';
import { joinBurst, mayExtendBurst, reportInOrder } from './burst.js';
import type { SessionCall, SessionEffect, SessionError, StoredIdentity } from './events.js';
import { giveStamp } from './stamps.js';
import type { OpenRequest, SessionState, TimedCall } from './state.js';

/** A retriable refusal is tried again after this long, then after twice as long, and so on. */
const RETRY_FIRST_MS = 50;
const RETRY_MAX_MS = 1000;

/** The client leaves a front end that is silent for this long, if it knows another. */
export const FRONTEND_PATIENCE_MS = 3000;
/** The same during a lookup, which waits for an outside service. */
const LOOKUP_PATIENCE_MS = 8000;

export interface Turn {
  readonly state: SessionState;
  readonly nowMs: number;
  readonly effects: SessionEffect[];
}

/** Without a number, an update's arguments are still being looked up. */
export const isLookup = ({ call, identity }: OpenRequest): boolean =>
  call.kind === 'update' && identity === null;

const onlyGenerates = (call: SessionCall): boolean =>
  call.kind === 'update' && call.onlyGenerates === true;

export const storedOf = (call: SessionCall): StoredIdentity | undefined =>
  call.kind === 'update' ? call.stored : undefined;

const mayFollow = ({ pipeline }: SessionState, call: SessionCall): boolean =>
  !pipeline && call.kind === 'update' && call.mayFollow === true;

export function patienceMs(open: OpenRequest): number {
  if (isLookup(open) && !onlyGenerates(open.call)) return LOOKUP_PATIENCE_MS;
  // Another front end would only start a long query again.
  const extraMs = (open.call.queryMs ?? LIMITS.queryMs) - LIMITS.queryMs;
  return Math.min(FRONTEND_PATIENCE_MS + extraMs, LIMITS.deadPeerMs);
}

/** Half of what a front end accepts, because the front end rounds each request up. */
const UNDER_WAY_BYTES = LIMITS.connectionBytes / 2;

/** Whether one more call of this kind may begin. Otherwise it waits until an earlier one ends. */
export function hasRoom(state: SessionState, kind: SessionCall['kind']): boolean {
  const backlog = state.backlogs[kind];
  if (backlog.underWay === 0) return true;
  if (!backlog.hasRoom) return false;
  if (kind === 'query') return true;
  return (state.pipeline || mayExtendBurst(state)) && state.bytesUnderWay < UNDER_WAY_BYTES;
}

/** Whether an update must wait for open updates: it cannot follow them, or their values are still being generated. */
export function wouldOvertake(state: SessionState, call: SessionCall): boolean {
  const { generating, open, burst } = state;
  if (call.kind !== 'update') return false;
  if (burst.updates.length > 0) return !mayFollow(state, call);
  if (generating.size === 0) return false;
  // A lookup that overtakes a retried lookup is retried too. Under steady calls that would never end.
  const [oldest = 0] = generating;
  return !onlyGenerates(call) || open.get(oldest)?.pauseMs !== RETRY_FIRST_MS;
}

/** Many open requests count as overload once the oldest has used this fraction of its timeout. */
const MANY_REQUESTS = 32;
const MANY_WHILE_SHEDDING = 2;
const OVERDUE_SHARE = 0.2;

/** Notices overload before a front end reports it: the front end cannot see the queue in a connection. */
export function narrowIfOverdue({ state, nowMs }: Turn): void {
  if (state.open.size <= MANY_WHILE_SHEDDING) return;
  const [oldest] = state.open.values();
  if (oldest?.sentAtMs == null) return;
  const { call, sentAtMs } = oldest;
  const backlog = state.backlogs[call.kind];
  const many = backlog.isShedding ? MANY_WHILE_SHEDDING : MANY_REQUESTS;
  if (backlog.underWay <= many || nowMs - sentAtMs < OVERDUE_SHARE * call.timeoutMs) return;
  // A request that waits for a majority must not hold up those that need none.
  const needsMajority = call.kind === 'query' ? call.consistency === 'fresh' : call.isForced;
  if (!needsMajority) backlog.noteOverload(sentAtMs, nowMs);
}

/** Starts a call, with its lookup if it has one. */
export function begin(turn: Turn, timed: TimedCall): void {
  const { call } = timed;
  turn.state.backlogs[call.kind].underWay++;
  if (call.kind === 'query' || call.hasLookup) openRequest(turn, timed, call.args, null);
  else beginUpdate(turn, timed, call.args);
}

/** Gives an update with complete arguments its number, stamp and dependencies, and sends it. */
export function beginUpdate(turn: Turn, timed: TimedCall, args: Arguments): void {
  const { state } = turn;
  const stored = storedOf(timed.call);
  if (stored !== undefined)
    return openRequest(turn, timed, args, { n: stored.n, stamp: stored.stamp, isChecked: true });
  state.n++;
  openRequest(turn, timed, args, { n: state.n, stamp: giveStamp(turn, timed.wallMs) });
}

function openRequest(
  turn: Turn,
  { call, deadlineMs, wallMs }: TimedCall,
  args: Arguments,
  identity: OpenRequest['identity'],
): void {
  const { state } = turn;
  const request: OpenRequest = {
    call,
    deadlineMs,
    wallMs,
    requestId: state.nextRequestId++,
    args,
    bytes: bytesOf(args),
    identity,
    prev: state.prev,
    alternative: state.alternative,
    unknownAttempts: 0,
    sentAtMs: null,
    retryAtMs: 0,
    pauseMs: RETRY_FIRST_MS,
    lastError: null,
    isInBurst: false,
    follows: undefined,
    isRecalled: false,
    laterOutcomes: null,
  };
  if (mayFollow(state, call)) joinBurst(state, request);
  state.open.set(request.requestId, request);
  if (identity === null && onlyGenerates(call)) state.generating.add(request.requestId);
  state.bytesUnderWay += request.bytes;
  send(turn, request);
  planNext(turn, request);
}

/** How long to wait past the deadline for the front end's own error, which is more precise. */
export const GRACE_MS = 250;

/** When a request ends without an answer. */
export const endMs = ({ deadlineMs, sentAtMs }: OpenRequest): number =>
  deadlineMs + (sentAtMs === null ? 0 : GRACE_MS);

/** Schedules the request's next retry or deadline. */
export function planNext(turn: Turn, open: OpenRequest): void {
  const { state, nowMs } = turn;
  const isPaused = open.sentAtMs === null && open.retryAtMs > nowMs;
  const atMs = isPaused ? Math.min(endMs(open), open.retryAtMs) : endMs(open);
  wakeBy(turn, state.agenda.put(open.requestId, atMs));
}

/** Sends a request if there is a connection. */
export function send(turn: Turn, open: OpenRequest): void {
  const { state, nowMs } = turn;
  if (!state.connected) return;
  open.sentAtMs = nowMs;
  turn.effects.push({ kind: 'send', message: messageOf(state, open, nowMs) });
  if (state.hasOthers) wakeBy(turn, nowMs + patienceMs(open));
}

function messageOf(
  state: SessionState,
  open: OpenRequest,
  nowMs: number,
): Extract<SessionEffect, { kind: 'send' }>['message'] {
  const { call, requestId, args, identity } = open;
  const { session, user } = state;
  const { operation } = call;
  const { prev, alternative } = open;
  const leftMs = Math.max(1, Math.ceil(open.deadlineMs - nowMs));
  const timeoutMs = Math.min(
    call.kind === 'query' ? LIMITS.queryTimeoutMs : LIMITS.timeoutMs,
    leftMs,
  );
  if (call.kind === 'query') {
    const { consistency } = call;
    const kind = 'client-query';
    return {
      kind,
      requestId,
      session,
      prev,
      consistency,
      operation,
      args,
      user,
      timeoutMs,
      // Properties that may be missing come last: V8 takes ten times as long over them in the middle.
      ...(alternative === prev ? null : { alternative }),
      ...(call.copies === 1 ? { acceptsOneCopy: true } : null),
      ...(call.watch === undefined ? null : { watch: call.watch }),
      ...(call.replica === undefined ? null : { replica: call.replica }),
    };
  }
  if (identity === null) {
    return { kind: 'client-lookup', requestId, operation, args, user, timeoutMs };
  }
  const body = { session, n: identity.n, stamp: identity.stamp, operation, args, user };
  const attempt = open.unknownAttempts + 1;
  const how = { requestId, answered: state.answered, attempt, timeoutMs, follows: open.follows };
  const update = updateMessage(body, open, call, how);
  return call.stored === undefined ? update : asStored(update, call.stored);
}

/** No result of a stored update may be freed, because another process may still send the update. */
function asStored(update: ClientUpdate, stored: StoredIdentity): ClientUpdate {
  const { session, user } = stored;
  const prev = update.prev.merge(stored.prev);
  const alternative = (update.alternative ?? update.prev).merge(stored.alternative);
  return { ...update, session, user, prev, alternative, answered: 0, isStored: true };
}

/** Schedules a retry if the deadline allows one. Returns whether it did. */
export function retryLater(turn: Turn, open: OpenRequest, error: SessionError | null): boolean {
  if (open.deadlineMs - turn.nowMs <= open.pauseMs) return false;
  const { burst } = turn.state;
  open.sentAtMs = null;
  if (open.isInBurst) burst.isStalled = true;
  if (open.follows === undefined) {
    open.lastError = error;
    open.retryAtMs = turn.nowMs + open.pauseMs;
    open.pauseMs = Math.min(2 * open.pauseMs, RETRY_MAX_MS);
  } else {
    // A returned follower needs no pause, because it waits for the earlier updates.
    burst.window = 1;
  }
  planNext(turn, open);
  return true;
}

export function failCall(turn: Turn, open: OpenRequest, error: SessionError): void {
  // A refusal with a timestamp was executed. If a causal update may have taken effect, later stamps must exceed its
  // stamp. Otherwise drop the stamp, which may be too far ahead.
  const mayDecide = open.call.kind === 'update' && !open.call.isForced && !error.definite;
  close(
    turn,
    open,
    { kind: 'failed', call: open.call.call, error },
    mayDecide || error.timestamp !== undefined,
  );
}

export function forget(state: SessionState, { requestId, bytes }: OpenRequest): void {
  state.bytesUnderWay -= bytes;
  state.open.delete(requestId);
  state.generating.delete(requestId);
  state.agenda.remove(requestId);
}

/** Ends a request with an outcome for the program, so that the next waiting call can start. */
export function close(
  turn: Turn,
  open: OpenRequest,
  outcome: SessionEffect,
  hasEffect: boolean,
): void {
  const { state } = turn;
  reportInOrder(state, open, outcome, turn.effects);
  forget(state, open);
  if (open.identity !== null && hasEffect)
    state.stamp = laterStamp(state.stamp, open.identity.stamp);
  if (open.identity !== null && storedOf(open.call) === undefined) {
    const { n } = open.identity;
    if (n === state.answered + 1) state.answered = n;
    else state.answeredAbove.add(n);
    while (state.answeredAbove.delete(state.answered + 1)) state.answered++;
  }
  const { kind } = open.call;
  const backlog = state.backlogs[kind];
  backlog.underWay--;
  if (kind === 'update' && backlog.underWay === 0) state.given = state.stamp;
  beginWaiting(turn, kind);
}

/** Starts the waiting calls for which there is room, in their order. */
export function beginWaiting(turn: Turn, kind: SessionCall['kind']): void {
  const { state } = turn;
  while (hasRoom(state, kind)) {
    const next = state.backlogs[kind].next(
      turn.nowMs,
      (late) => failUnsent(turn, late),
      ({ call }) => wouldOvertake(state, call),
    );
    if (next === null) return;
    begin(turn, next);
  }
}

/** A call that never got its turn was certainly not sent. */
export function failUnsent(turn: Turn, { call }: TimedCall): void {
  const earlier = call.kind === 'update' ? 'updates' : 'queries';
  const message = `the ${call.kind} timed out behind earlier ${earlier} of this session; it was not sent`;
  turn.effects.push({
    kind: 'failed',
    call: call.call,
    error: { code: 'TIMEOUT', message, definite: true },
  });
}

export function wakeBy(turn: Turn, atMs: number): void {
  if (atMs >= turn.state.wakeAtMs) return;
  turn.state.wakeAtMs = atMs;
  turn.effects.push({ kind: 'wake', atMs });
}
