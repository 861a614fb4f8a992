/**
 * A client's session as a state machine without I/O. It tracks dependencies, numbers and stamps updates, and
 * retries them with the same id at any front end. The library and the simulator run the same code.
 */

import { unreachable } from '../../base/assert.js';
import { ERROR_CODES, reasonOf } from '../../base/errors.js';
import { learn } from '../../timestamp/past.js';
import { laterStamp } from '../../timestamp/stamp.js';
import { learnFrom } from '../../wire/client-update.js';
import type { Failed, LookedUp } from '../../wire/messages.js';
import { recallFollowers } from './burst.js';
import {
  blameAll,
  enqueue,
  failAll,
  onAborted,
  onClusterChanged,
  onClusterRestored,
  onTick,
  timedOut,
} from './deadlines.js';
import type {
  SessionCall,
  SessionEffect,
  SessionError,
  SessionEvent,
  SessionMessage,
} from './events.js';
import {
  begin,
  beginUpdate,
  beginWaiting,
  close,
  failCall,
  forget,
  hasRoom,
  isLookup,
  narrowIfOverdue,
  patienceMs,
  planNext,
  retryLater,
  storedOf,
  type Turn,
  wakeBy,
  wouldOvertake,
} from './requests.js';
import { advanceBurst, resend } from './resend.js';
import { isOutdated, noteWallJump, noteWay, setClock, stampAnew } from './stamps.js';
import type { OpenRequest, SessionState } from './state.js';

export function stepSession(state: SessionState, event: SessionEvent): SessionEffect[] {
  const turn: Turn = { state, nowMs: event.nowMs, effects: [] };
  switch (event.kind) {
    case 'call':
      onCall(turn, event.call, event.wallMs);
      break;
    case 'connected':
      onConnected(turn, event);
      break;
    case 'disconnected':
      onDisconnected(turn);
      break;
    case 'passed-by':
      blameAll(turn, event.why);
      break;
    case 'unauthorized':
      failAll(turn, 'UNAUTHORIZED', event.why);
      break;
    case 'cluster-changed':
      onClusterChanged(turn, event.session, event.why);
      break;
    case 'cluster-restored':
      onClusterRestored(turn, event.why, event.isRefilled);
      break;
    case 'heard':
      state.lastHeardMs = event.nowMs;
      break;
    case 'message':
      onMessage(turn, event.message);
      break;
    case 'frontends':
      onFrontends(turn, event.hasOthers);
      break;
    case 'tick':
      state.wakeAtMs = Number.POSITIVE_INFINITY;
      onTick(turn);
      break;
    case 'aborted':
      onAborted(turn, event.call);
      break;
    case 'closed':
      failAll(turn, 'UNAVAILABLE', 'the client was closed');
      break;
    default:
      unreachable(event);
  }
  advanceBurst(turn);
  return turn.effects;
}

const OUTDATED: SessionError = {
  code: 'UNAVAILABLE',
  message:
    'the connection broke, and the write time of this update is outdated, as after a sleep; it may have taken effect, and is not retried: read the state, then repeat the update',
  definite: false,
};

function onConnected(
  turn: Turn,
  { clock, wayMs = 0 }: Extract<SessionEvent, { kind: 'connected' }>,
): void {
  const { state } = turn;
  state.helloWayMs = wayMs;
  if (clock !== undefined) {
    noteWallJump(turn, clock.wallMs);
    setClock(turn, clock.clockMs, wayMs);
  }
  // A failed update lets the next one begin, which must not be sent twice. So this precedes `connected`.
  for (const open of state.open.values())
    if (isOutdated(turn, open)) failCall(turn, open, OUTDATED);
  state.connected = true;
  state.lastHeardMs = turn.nowMs;
  for (const open of state.open.values()) {
    resend(turn, open);
    planNext(turn, open);
  }
}

function onCall(turn: Turn, call: SessionCall, wallMs: number): void {
  const { state, nowMs } = turn;
  const { notice } = state;
  if (notice !== null && (call.kind === 'query' || !state.isNoticeForQuery)) {
    state.notice = null;
    turn.effects.push({ kind: 'failed', call: call.call, error: notice });
    return;
  }
  if (call.kind === 'update' && noteWallJump(turn, wallMs) && state.connected) {
    // A sleep usually kills the connection, and an update sent into it could never get another stamp (rule A8).
    onDisconnected(turn);
    turn.effects.push({ kind: 'leave', why: 'this machine has slept, or its clock was set' });
  }
  state.backlogs[call.kind].relax(nowMs);
  narrowIfOverdue(turn);
  const timed = { call, deadlineMs: nowMs + call.timeoutMs, wallMs };
  const hasToWait = state.backlogs[call.kind].waiting.length > 0 || !hasRoom(state, call.kind);
  if (hasToWait || wouldOvertake(state, call)) enqueue(turn, timed);
  else begin(turn, timed);
}

/** Notes whether other front ends exist. The session leaves a silent front end only if they do. */
function onFrontends(turn: Turn, hasOthers: boolean): void {
  turn.state.hasOthers = hasOthers;
  if (!hasOthers) return;
  for (const open of turn.state.open.values()) wakeBy(turn, turn.nowMs + patienceMs(open));
}

function onDisconnected(turn: Turn): void {
  const { state } = turn;
  state.connected = false;
  for (const open of state.open.values()) {
    if (open.sentAtMs === null) continue;
    open.sentAtMs = null;
    // The request keeps its grace period: another front end may still return a more precise error.
    if (!open.isRecalled) open.unknownAttempts++;
  }
}

const updateIdOf = ({ session }: SessionState, { call, identity }: OpenRequest): string =>
  `${storedOf(call)?.session ?? session}:${identity?.n}`;

function onMessage(turn: Turn, message: SessionMessage): void {
  const { state } = turn;
  state.lastHeardMs = turn.nowMs;
  const open = state.open.get(message.requestId);
  if (open === undefined) return;
  noteWay(turn, open);
  const { call } = open.call;
  let outcome: SessionEffect;
  switch (message.kind) {
    case 'restamp':
      if (!stampAnew(turn, open, message)) return;
      recallFollowers(state, open);
      return resend(turn, open);
    case 'failed':
      return onFailed(turn, open, message);
    case 'looked-up':
      return onLookedUp(turn, open, message);
    case 'updated':
      learnFrom(state, message, open.unknownAttempts > 0 || storedOf(open.call) ? null : open);
      outcome = { kind: 'updated', call, id: updateIdOf(state, open), message };
      break;
    case 'answered':
      learnFrom(state, message, open);
      outcome = { kind: 'answered', call, message };
      break;
    default:
      unreachable(message);
  }
  state.stamp = laterStamp(state.stamp, message.latest);
  state.backlogs[open.call.kind].noteAnswer(open.sentAtMs ?? turn.nowMs, turn.nowMs);
  close(turn, open, outcome, true);
}

/** Replaces a finished lookup with its update. */
function onLookedUp(turn: Turn, lookup: OpenRequest, { args }: LookedUp): void {
  if (!isLookup(lookup)) return;
  if (turn.nowMs >= lookup.deadlineMs) return failCall(turn, lookup, timedOut(turn.state, lookup));
  const { generating } = turn.state;
  const [oldest] = generating;
  if (generating.has(lookup.requestId) && lookup.requestId !== oldest) {
    // An earlier update is being retried, and must get the earlier number. Generating again is harmless.
    if (!retryLater(turn, lookup, lookup.lastError))
      failCall(turn, lookup, timedOut(turn.state, lookup));
    return;
  }
  forget(turn.state, lookup);
  beginUpdate(turn, lookup, args);
  beginWaiting(turn, 'update');
}

function onFailed(turn: Turn, open: OpenRequest, message: Failed): void {
  const { code, definite, timestamp } = message;
  if (timestamp !== undefined) learn(turn.state, timestamp);
  // `definite` covers only this attempt, and an earlier attempt may have succeeded. But a forced update's refusal is
  // the result of all attempts, and a lookup has no effect.
  const isDefinite =
    isLookup(open) ||
    (definite && (open.identity === null || open.unknownAttempts === 0 || timestamp !== undefined));
  const error = {
    definite: isDefinite,
    ...reasonOf(message),
    ...(timestamp === undefined ? {} : { timestamp }),
  };
  if (!definite) {
    open.unknownAttempts++;
    open.isRecalled = false;
  }
  if (code === 'OVERLOADED' && open.sentAtMs !== null) {
    turn.state.backlogs[open.call.kind].noteOverload(open.sentAtMs, turn.nowMs);
  }
  if (ERROR_CODES[code].retriable && message.isFinal !== true && retryLater(turn, open, error)) {
    if (isDefinite) recallFollowers(turn.state, open);
    return;
  }
  // A retried lookup may time out only because little time was left. The earlier error is more useful.
  const isCutShort = isLookup(open) && code === 'TIMEOUT';
  failCall(turn, open, (isCutShort ? open.lastError : null) ?? error);
}
