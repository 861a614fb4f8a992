/**
 * Sends the rounds of a query to replicas (rule A10). A lone query travels as itself. Several queries travel as the
 * `calls` of an empty query, which has no dependencies: one session's missing records must not delay another session.
 */

import { idOfCall, traceRequest } from '../../base/followed-requests.js';
import type { Name } from '../../base/ids.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Query } from '../../wire/messages.js';
import { cancelOutstanding } from '../cancels.js';
import { type Cast, castOf } from './executor.js';
import { mayBlockExecutors, mayBlockReplicas } from './long-queries.js';
import { primaryOf } from '../primary.js';
import { callOf, soughtBy } from './query-groups.js';
import { burstOf } from '../updates/dry-run-followers.js';
import { candidates } from '../routing.js';
import { replicaTimeoutMs } from '../updates/send-update.js';
import { EMPTY_CALL, type Given } from './sharing.js';
import { NO_TIP } from './target.js';
import type { PendingQuery, ReadCall, ReadGroup, Replica } from '../state.js';
import { currentId, newAsking, nextRequestId, type Turn } from '../turn.js';

/** Ask two replicas even if one is enough, and use the faster answer. */
export const ASKED_AT_ONCE = 2;

/** A long query gets all its time, except this much for the way of its error. */
const ERROR_MS = 1000;

/** Begins the first round. A query that has left a larger group brings its id in that group. */
export function openQuery(turn: Turn, calls: ReadGroup, requestId?: number): PendingQuery {
  let { deadlineMs } = calls[0];
  for (const call of calls) deadlineMs = Math.min(deadlineMs, call.deadlineMs);
  const pending: PendingQuery = {
    kind: 'query',
    calls,
    level: calls[0].level,
    answers: new Map(),
    standbys: new Set(),
    reports: new Map(),
    target: null,
    round: 1,
    roundStartedAtMs: turn.nowMs,
    long: null,
    ...newAsking(turn, deadlineMs),
  };
  numberRound(turn, pending, requestId);
  return pending;
}

/** Opens the run of a query that a replica has called `long`. Every state that covers that answer has its guarantee (rule A49). */
export function openLongQuery(
  turn: Turn,
  call: ReadCall,
  [from, { valueTimestamp: timestamp }]: Given,
  guarantee: 'causal' | 'fresh',
): PendingQuery {
  const target = guarantee === 'fresh' ? { timestamp, tip: NO_TIP } : null;
  const run = { level: 'causal', round: 2, target, long: { guarantee, from } } as const;
  return Object.assign(openQuery(turn, [call]), run);
}

export function beginRound(turn: Turn, pending: PendingQuery, round: 1 | 2): void {
  cancelOutstanding(turn, pending);
  pending.round = round;
  pending.roundStartedAtMs = turn.nowMs;
  pending.hedgeAtMs = turn.nowMs + turn.state.hedgeAfterMs;
  pending.outstanding.clear();
  pending.standbys.clear();
  pending.tried.clear();
  numberRound(turn, pending);
}

/** Gives a round its id, and reserves the ids of its queries. */
function numberRound(turn: Turn, pending: PendingQuery, requestId?: number): void {
  nextRequestId(turn, pending, requestId);
  if (pending.calls.length > 1) turn.state.nextRequestId += pending.calls.length;
}

/** Returns the id under which the event log shows a query in the round with this id. */
export const idInRound = ({ calls }: PendingQuery, requestId: number, index: number): number =>
  calls.length === 1 ? requestId : idOfCall({ requestId }, index);

/** The name of a query in the event log: `query average`, `check create`. */
export const nameOfRead = ({ isCheck, request }: ReadCall): string =>
  `${isCheck ? 'check' : 'query'} ${request.operation}`;

/** Asks up to `count` more replicas. */
export function askMore(turn: Turn, pending: PendingQuery, count: number): void {
  const replicas = nextReplicas(turn, pending, count);
  if (replicas.length === 0) return;
  const message = messageOf(turn, pending);
  send(turn, pending, castOf(turn, pending, replicas, message), message);
}

function nextReplicas(turn: Turn, pending: PendingQuery, count: number): Replica[] {
  if (mayBlockReplicas(turn, pending)) return [];
  const { state, nowMs } = turn;
  // A quorum read that crosses sites includes the primary, whose report spares the wait for uncommitted entries.
  const primary = wantsReports(pending) ? primaryOf(state, nowMs) : null;
  // The replica that has called a query long has the state for it, and learns from the run.
  const source = pending.long && (state.replicas.get(pending.long.from) ?? null);
  const favourite = primary !== null && primary.tier > 0 ? primary : source;
  const { session } = pending.calls[0].request;
  return candidates(state, pending, session, nowMs, favourite).slice(0, count);
}

/**
 * Has a ready standby run the query, unless the query may be blocking two executors (rule A25). A further member
 * reports in the place of an executor that has not.
 */
export function takeOver(turn: Turn, pending: PendingQuery, standby: Replica): void {
  if (mayBlockExecutors(turn, pending)) return;
  const reporters = pending.target === null ? nextReplicas(turn, pending, 1) : [];
  const cast: Cast = [[standby, 'runs'], ...reporters.map((each) => [each, 'reports'] as const)];
  send(turn, pending, cast, messageOf(turn, pending));
}

function send(turn: Turn, pending: PendingQuery, cast: Cast, message: Unsent): void {
  const { state, nowMs } = turn;
  const { calls, level } = pending;
  // The executor and its helpers get the same message, which is then encoded once.
  if (cast.some(([, role]) => role === 'helps')) message.executor = (cast[0] as Cast[0])[0].name;
  let forReporters: Query | undefined;
  for (const [{ name, link }, role] of cast) {
    if (link === null) continue;
    pending.tried.add(name);
    pending.outstanding.set(name, { link, atMs: nowMs });
    if (role === 'runs') pending.standbys.delete(name);
    else pending.standbys.add(name);
    const sent =
      role === 'reports' ? (forReporters ??= { reportsOnly: true, ...message }) : message;
    turn.effects.push({ kind: 'send', link, message: sent });
  }
  if (!state.tuning.trace) return;
  for (const [index, call] of calls.entries()) {
    const id = idInRound(pending, message.requestId, index);
    traceRequest(turn, id, () => ({
      event: nameOfRead(call),
      id: String(id),
      to: cast.map(([{ name }]) => name).join(' '),
      before: call.request.prev.merge(message.prev),
      detail: level,
    }));
  }
}

const wantsReports = ({ level, round }: PendingQuery): boolean => level !== 'causal' && round === 1;

/**
 * Gives later rounds the deadline of the first, while that lies ahead. A share of the remaining time could be too short
 * for the replica's error to arrive, and only that error names the missing records.
 */
function roundTimeoutMs({ nowMs }: Turn, { deadlineMs, calls, long }: PendingQuery): number {
  const { startedAtMs } = calls[0];
  const leftMs = Math.floor(replicaTimeoutMs(deadlineMs, startedAtMs) - (nowMs - startedAtMs));
  if (long !== null && leftMs > 0)
    return Math.max(leftMs, Math.floor(deadlineMs - nowMs) - ERROR_MS);
  return leftMs > 0 ? leftMs : replicaTimeoutMs(deadlineMs, nowMs);
}

/** A query that can still get its executor. */
type Unsent = Query & { executor?: Name };

export function messageOf(turn: Turn, pending: PendingQuery): Unsent {
  const { calls } = pending;
  const lone = calls.length === 1 ? calls[0] : null;
  const target = pending.round === 2 ? pending.target : null;
  const withTarget = (past: VectorTimestamp): VectorTimestamp =>
    target === null ? past : past.merge(target.timestamp);
  const alternative = lone?.request.alternative;
  const seeks = lone === null ? undefined : soughtBy(lone);
  return {
    kind: 'query',
    requestId: currentId(pending),
    prev: withTarget(lone?.request.prev ?? VectorTimestamp.zero),
    collect: wantsReports(pending),
    ...(lone === null ? EMPTY_CALL : callOf(lone)),
    timeoutMs: roundTimeoutMs(turn, pending),
    ...(alternative === undefined ? {} : { alternative: withTarget(alternative) }),
    ...(target === null ? {} : { tip: target.tip }),
    ...(seeks === undefined ? {} : { seeks }),
    ...(lone?.isCheck === true && lone.followers.length > 0 ? { burst: burstOf(lone) } : {}),
    ...(pending.long === null ? {} : { isLong: true }),
    ...(lone === null ? { calls: calls.map(callOf) } : {}),
  };
}
