/** Ends requests without an answer: at their deadline, on an abort, or when the session or its cluster ends. */

import { NOT_SENT } from '../../base/text/phrases.js';
import type { SessionId } from '../../base/ids.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { SessionError } from './events.js';
import {
  endMs,
  failCall,
  failUnsent,
  FRONTEND_PATIENCE_MS,
  isLookup,
  patienceMs,
  planNext,
  type Turn,
  wakeBy,
} from './requests.js';
import { resend } from './resend.js';
import {
  beginAnew,
  LATE_MS,
  type OpenRequest,
  type SessionState,
  type TimedCall,
} from './state.js';

export function onTick(turn: Turn): void {
  const { state, nowMs } = turn;
  if (nowMs >= state.queueDueMs) expireQueue(turn);
  wakeBy(turn, state.queueDueMs);
  for (const requestId of state.agenda.takeDue(nowMs)) {
    const open = state.open.get(requestId);
    if (open === undefined) continue;
    if (nowMs >= endMs(open)) {
      state.backlogs[open.call.kind].noteTimeout(nowMs);
      failCall(turn, open, timedOut(state, open));
      continue;
    }
    if (open.sentAtMs === null) resend(turn, open);
    planNext(turn, open);
  }
  wakeBy(turn, state.agenda.nextMs);
  leaveWhenSilent(turn);
}

/** Asks to leave a front end that owes an answer and stays silent. The driver stays if no other front end answers. */
function leaveWhenSilent(turn: Turn): void {
  const { state, nowMs } = turn;
  if (!state.connected || !state.hasOthers || state.open.size === 0) return;
  const soonestMs = state.lastHeardMs + FRONTEND_PATIENCE_MS;
  if (nowMs < soonestMs) return wakeBy(turn, soonestMs);
  let leaveAtMs = Number.POSITIVE_INFINITY;
  let longEndsAtMs = Number.POSITIVE_INFINITY;
  for (const open of state.open.values()) {
    if (open.sentAtMs === null) continue;
    const dueMs = Math.max(open.sentAtMs, state.lastHeardMs) + patienceMs(open);
    leaveAtMs = Math.min(leaveAtMs, dueMs);
    if (open.call.queryMs !== undefined) longEndsAtMs = Math.min(longEndsAtMs, dueMs);
  }
  // A long query blocks replicas, which explains why other requests wait too.
  if (Number.isFinite(longEndsAtMs)) leaveAtMs = longEndsAtMs;
  if (nowMs < leaveAtMs) return wakeBy(turn, leaveAtMs);
  turn.effects.push({ kind: 'leave' });
  wakeBy(turn, nowMs + FRONTEND_PATIENCE_MS);
}

const BACKLOG_FULL: SessionError = {
  code: 'OVERLOADED',
  message:
    'this session gets more calls than the cluster answers in time; this call was not sent, try again in 1 s',
  definite: true,
};

/** Queues a call behind the earlier calls of its kind, unless it would wait too long. */
export function enqueue(turn: Turn, timed: TimedCall): void {
  const { kind, call, timeoutMs } = timed.call;
  const backlog = turn.state.backlogs[kind];
  if (backlog.refuses(timeoutMs, turn.nowMs)) {
    turn.effects.push({ kind: 'failed', call, error: BACKLOG_FULL });
    return;
  }
  backlog.add(timed);
  planExpiry(turn, timed);
}

function planExpiry(turn: Turn, { deadlineMs }: TimedCall): void {
  const { state } = turn;
  state.queueDueMs = Math.min(state.queueDueMs, Math.ceil(deadlineMs / LATE_MS) * LATE_MS);
  wakeBy(turn, state.queueDueMs);
}

const removeWaiting = ({ state }: Turn, matches: (timed: TimedCall) => boolean): TimedCall[] =>
  Object.values(state.backlogs).flatMap((backlog) => backlog.remove(matches));

/** Fails waiting calls whose time is up, wherever in the queue: each has a deadline of its own. */
function expireQueue(turn: Turn): void {
  const { state, nowMs } = turn;
  for (const late of removeWaiting(turn, ({ deadlineMs }) => nowMs >= deadlineMs))
    failUnsent(turn, late);
  state.queueDueMs = Number.POSITIVE_INFINITY;
  for (const { waiting } of Object.values(state.backlogs)) {
    for (const { timed } of waiting) planExpiry(turn, timed);
  }
}

/** Ends a call as if its time were up, so that the next update need not wait. */
export function onAborted(turn: Turn, call: number): void {
  const { state } = turn;
  for (const timed of removeWaiting(turn, (each) => each.call.call === call))
    failUnsent(turn, timed);
  const open = [...state.open.values()].find((each) => each.call.call === call);
  if (open === undefined) return;
  if (open.call.kind === 'query' && open.call.watch === undefined && open.sentAtMs !== null)
    turn.effects.push({
      kind: 'send',
      message: { kind: 'abort-query', requestId: open.requestId },
    });
  failCall(turn, open, timedOut(state, open));
}

/** The error for a request that has reached its deadline. */
export function timedOut({ connected }: SessionState, open: OpenRequest): SessionError {
  const definite = open.identity === null || (open.unknownAttempts === 0 && open.sentAtMs === null);
  if (open.lastError !== null) return { ...open.lastError, definite };
  if (open.sentAtMs === null && open.isInBurst && connected) {
    const outcome = definite ? 'it was not sent' : 'its outcome is unknown';
    const message = `the update timed out behind earlier updates of this session; ${outcome}`;
    return { code: 'TIMEOUT', message, definite };
  }
  if (open.sentAtMs === null) {
    const message = 'no front end could be reached; check that one runs at the given address';
    return { code: 'UNAVAILABLE', message, definite };
  }
  const within = `within ${open.call.timeoutMs} ms`;
  const message = isLookup(open)
    ? `the front end did not look up what ${open.call.operation} needs ${within}; it was not sent`
    : `no answer ${within}; its outcome is unknown`;
  return { code: 'TIMEOUT', message, definite };
}

/** Records why requests cannot be sent. They fail with this message if they reach their deadline. */
export function blameAll({ state }: Turn, message: string): void {
  for (const open of state.open.values()) {
    if (open.sentAtMs === null) open.lastError = { code: 'UNAVAILABLE', message, definite: false };
  }
}

/** Fails all open and queued requests. `ofUnknown` is the message for updates that may have taken effect. */
export function failAll(
  turn: Turn,
  code: SessionError['code'],
  message: string,
  ofUnknown = message,
): void {
  const { state } = turn;
  const unsent = { code, message, definite: true } as const;
  const unknown = { code, message: ofUnknown, definite: false } as const;
  for (const { call } of removeWaiting(turn, () => true)) {
    turn.effects.push({ kind: 'failed', call: call.call, error: unsent });
  }
  for (const open of [...state.open.values()]) {
    failCall(turn, open, timedOut(state, open).definite ? unsent : unknown);
  }
}

/**
 * Starts a new session. No request is repeated at the new cluster, because it rests on a state that this cluster
 * never had. The program gets one error, now or at its next request.
 */
export function onClusterChanged(turn: Turn, session: SessionId, why: string): void {
  const { state } = turn;
  const message = `${why}; ${NOT_SENT}`;
  const isTold = state.open.size > 0;
  failAll(
    turn,
    'UNAVAILABLE',
    message,
    `${why}; this update may have taken effect, and is not retried`,
  );
  beginAnew(state, session);
  if (!isTold) state.notice = { code: 'UNAVAILABLE', message, definite: true };
  state.isNoticeForQuery = false;
}

/**
 * Continues at a cluster that was restored from a backup. The backup knows this session, so open updates are
 * resent unchanged and take effect once. The session drops its dependencies, which may be lost. The program gets
 * one error.
 */
export function onClusterRestored(turn: Turn, why: string, isRefilled = false): void {
  const { state } = turn;
  state.isNoticeForQuery = isRefilled;
  const error = {
    code: 'UNAVAILABLE',
    message: `${why}; ${NOT_SENT}`,
    definite: true,
  } as const;
  const queries = [...state.open.values()].filter(({ call }) => call.kind === 'query');
  for (const { call } of state.backlogs.query.remove(() => true)) {
    turn.effects.push({ kind: 'failed', call: call.call, error });
  }
  for (const query of queries) failCall(turn, query, error);
  if (queries.length === 0) state.notice = error;
  state.prev = state.alternative = VectorTimestamp.zero;
  for (const open of state.open.values()) open.prev = open.alternative = state.prev;
}
