/**
 * Sends a query to two replicas at once (rule A10).
 * - `causal` returns the first answer.
 * - `fresh` asks R members what they hold, and one of them for the answer, which must reflect this target. If no answer
 *   does, a second round asks again with the target as `prev`.
 * - `auto` is `fresh` while R members answer, else `causal`.
 *
 * The queries of one turn take these steps in groups. A query that its group's answer does not serve continues in a
 * group of its own. The check of an update is a query too (rule A9). After the outcome `long`, one replica runs the
 * query in a reader (rule A49).
 */

import { ERROR_CODES, type Reason } from '../../base/errors.js';
import { traceRequest } from '../../base/followed-requests.js';
import { LIMITS } from '../../base/limits.js';
import type { Answer, ClientQuery, Collected, Consistency, Declined } from '../../wire/messages.js';
import { isAtBranch, reachMembers } from '../branch.js';
import { cancelOutstanding } from '../cancels.js';
import { isRunning } from './long-queries.js';
import { awaitsRun, mostRunFirst } from './postponed.js';
import {
  detailsOf,
  groupsOfReads,
  isFirstRowCheck,
  mayShareGroup,
  outcomeOf,
} from './query-groups.js';
import { deliver, failRead, type Guarantee, whyExpired } from './query-result.js';
import {
  addReport,
  contentAtMs,
  freshAnswers,
  isStuck,
  QUORUM_READ_AGAIN_MS,
} from './quorum-read.js';
import { awaited, candidates, forgiveDeclined, isSilent } from '../routing.js';
import {
  ASKED_AT_ONCE,
  askMore,
  beginRound,
  idInRound,
  nameOfRead,
  messageOf,
  openLongQuery,
  openQuery,
  takeOver,
} from './send-query.js';
import { type Given, pickAnswer, pickAnswerNow } from './sharing.js';
import { answersOfRound, isReady, noteReport, readyStandby } from './standbys.js';
import {
  type ClientUpdateEvent,
  type CheckCall,
  type LinkId,
  type PendingQuery,
  type ReadCall,
  type Replica,
  readQuorum,
  type WaitingFollower,
  formOf,
} from '../state.js';
import { isAfterRead } from '../../log/update-form.js';
import {
  closeCall,
  currentId,
  distinctPending,
  noteAnswer,
  openCall,
  stopAsking,
  type Turn,
} from '../turn.js';

/** A client leaves its front end after 3 s of silence. */
const NOTICE_MS = 1000;

export function startQuery(turn: Turn, client: LinkId, request: ClientQuery): void {
  if (request.consistency === 'fresh') reachMembers(turn);
  start(turn, {
    isCheck: false,
    level: levelAt(turn, request.consistency),
    acceptsOneCopy: request.acceptsOneCopy === true,
    startedAtMs: turn.nowMs,
    ...openCall(turn, 'query', client, request, turn.nowMs),
  });
}

export function startCheck(
  turn: Turn,
  event: ClientUpdateEvent,
  followers: readonly WaitingFollower[],
): void {
  const { client, request, ordering, checkKind = 'service', checkConsistency = 'auto' } = event;
  start(turn, {
    isCheck: true,
    checkKind,
    ordering,
    followers,
    level: levelAt(turn, checkConsistency),
    // Otherwise the outcome of a check does not enter the session's dependencies (rule A16).
    acceptsOneCopy: !isAfterRead(formOf(request)),
    startedAtMs: turn.nowMs,
    ...openCall(turn, 'query', client, request, turn.nowMs),
  });
}

/** Checks an update by a quorum read, because the replica that has judged it may be late in getting a row (rule N9). */
export function checkAgain(
  turn: Turn,
  missed: Pick<CheckCall, 'client' | 'request' | 'deadlineMs' | 'ordering' | 'checkKind'>,
): void {
  const { client, request, deadlineMs, ordering, checkKind } = missed;
  const startedAtMs = deadlineMs - request.timeoutMs;
  const call: CheckCall = {
    isCheck: true,
    checkKind,
    ordering,
    followers: [],
    level: levelAt(turn, 'auto'),
    // A forced update will depend on the answer (rule A16).
    acceptsOneCopy: ordering === 'causal',
    startedAtMs,
    ...openCall(turn, 'query', client, request, startedAtMs),
  };
  advanceQuery(turn, openQuery(turn, [call]));
}

/** A branch waits for its link only if the client demands that (rule K4). */
const levelAt = ({ state }: Turn, level: Consistency): Consistency =>
  level === 'auto' && isAtBranch(state) ? 'causal' : level;

function start(turn: Turn, call: ReadCall): void {
  if (mayShareGroup(call)) turn.state.newQueries.push(call);
  else advanceQuery(turn, openQuery(turn, [call]));
}

/** Ends a query without a reply. A query in a group may still run. */
export function abortQuery(turn: Turn, client: LinkId, requestId: number): void {
  const isMeant = (call: ReadCall): boolean =>
    call.client === client && call.request.requestId === requestId && !call.isCheck;
  for (const call of turn.state.newQueries.filter(isMeant)) closeCall(turn, call);
  for (const pending of distinctPending(turn.state)) {
    if (pending.kind !== 'query' || !pending.calls.some(isMeant)) continue;
    for (const call of pending.calls.filter(isMeant)) closeCall(turn, call);
    if (pending.calls.some((call) => !call.isOver)) continue;
    cancelOutstanding(turn, pending);
    stopAsking(turn, pending);
  }
}

/** Sends the queries of this turn. */
export function sendNewQueries(turn: Turn): void {
  for (const calls of groupsOfReads(turn.state.newQueries.splice(0)))
    advanceQuery(turn, openQuery(turn, calls));
}

/** Answers the clients if an answer is good enough. Otherwise ensures that enough replicas are asked. */
export function advanceQuery(turn: Turn, pending: PendingQuery): void {
  const { state, nowMs } = turn;
  const { level, target, answers } = pending;
  const invalid = invalidCheckOf(pending);
  if (invalid !== undefined) {
    if (awaited(state, pending, nowMs) === 0) failQuery(turn, pending, invalid);
    return;
  }
  if (level === 'causal') {
    if (answers.size > 0 && answerFrom(turn, pending, answers, leastGuarantee(pending))) return;
  } else if (target !== null) {
    const fresh = freshAnswers(turn, pending, target);
    if (pending.round === 1 && fresh.length > 0) state.areReplicasApart = false;
    if (answerFrom(turn, pending, fresh, 'fresh')) return;
    if (pending.round === 1 && !isRunning(turn, pending)) return secondRound(turn, pending);
  }
  const missing = stillWanted(turn, pending) - awaited(state, pending, nowMs);
  if (missing > 0) askMore(turn, pending, missing);
  if (awaited(state, pending, nowMs) === 0 && answersOfRound(pending).length === 0) {
    const standby = readyStandby(turn, pending);
    if (standby !== undefined) takeOver(turn, pending, standby);
  }
  const refusal = versionRefusal(turn, pending);
  if (refusal !== null) return failQuery(turn, pending, { code: 'VERSION', message: refusal });
  // No replica is left to ask, so `auto` falls back to a causal answer.
  if (
    level === 'auto' &&
    awaited(state, pending, nowMs) === 0 &&
    !allMembersAnswered(turn, pending)
  )
    answerFrom(turn, pending, answers, 'causal');
}

/** The guarantee that every answer to the query has. */
const leastGuarantee = ({ long }: PendingQuery): Guarantee => long?.guarantee ?? 'causal';

/** Answers that this round still needs. */
function stillWanted(turn: Turn, pending: PendingQuery): number {
  if (pending.long !== null) return 1;
  if (pending.level === 'causal') return pending.calls.every(isFirstRowCheck) ? 1 : ASKED_AT_ONCE;
  if (pending.round === 2) return readyStandby(turn, pending) === undefined ? 1 : 0;
  const missingReports = readQuorum(turn.state) - pending.reports.size;
  return pending.tried.size === 0 ? Math.max(missingReports, ASKED_AT_ONCE) : missingReports;
}

/**
 * Returns a replica's rejection of the arguments of a lone check. The replica judged them by its clock, so the front
 * end waits for the other replicas that it asked: one of them may have executed an earlier attempt (rule A24).
 */
const invalidCheckOf = ({ calls, declined }: PendingQuery): Declined | undefined =>
  declined.size === 0 || calls.length > 1 || !calls[0].isCheck
    ? undefined
    : [...declined.values()].find(({ code }) => code === 'INVALID');

/** If all members answer and too few count, they are starting or changing the epoch. That soon passes. */
const allMembersAnswered = ({ state }: Turn, pending: PendingQuery): boolean =>
  state.known?.configuration.members.every(
    ({ name }) => pending.answers.has(name) || isReady(pending, name),
  ) === true;

/** Answers the clients with one of these answers, at once or when it is shared. False if there is none. */
function answerFrom(
  turn: Turn,
  pending: PendingQuery,
  answers: Iterable<Given>,
  guarantee: Guarantee,
): boolean {
  if (awaitsRun(turn, pending)) return true;
  const picked = pickAnswer(turn, pending, mostRunFirst(pending, answers));
  if (picked !== null && picked !== 'wait') finish(turn, pending, picked, guarantee);
  return picked !== null;
}

/** Asks a replica to answer once it covers the target, because no answer so far does. */
function secondRound(turn: Turn, pending: PendingQuery): void {
  beginRound(turn, pending, 2);
  const { prev, alternative = prev } = messageOf(turn, pending);
  if (Math.max(prev.size, alternative.size) > LIMITS.timestampEntries) {
    const message =
      `the timestamps of the request and of the replicas have more than ` +
      `${LIMITS.timestampEntries} entries together; connect a new client, or leave Hearsay-Timestamp out`;
    return failQuery(turn, pending, { code: 'TOO_LARGE', message });
  }
  askMore(turn, pending, ASKED_AT_ONCE);
}

/** Restarts the quorum read if the epoch has changed, a reporting member has gone, or too few members were in sync. */
export function restartQuorumRead(turn: Turn, pending: PendingQuery): void {
  pending.reports.clear();
  pending.target = null;
  beginRound(turn, pending, 1);
  advanceQuery(turn, pending);
}

/** Begins a long query again with its quorum read. `auto` gets its patience again. */
export function restartLongQuery(turn: Turn, pending: PendingQuery): void {
  cancelOutstanding(turn, pending);
  stopAsking(turn, pending);
  advanceQuery(turn, openQuery(turn, [{ ...pending.calls[0], startedAtMs: turn.nowMs }]));
}

export function onAnswer(
  turn: Turn,
  pending: PendingQuery,
  replica: Replica,
  message: Answer,
): void {
  if (message.requestId === currentId(pending)) {
    // The time of a long query says nothing about the replica's load.
    if (pending.long === null) noteAnswer(turn, pending, replica.name);
    else pending.outstanding.delete(replica.name);
    pending.standbys.delete(replica.name);
  }
  // One replica that executed the update is proof enough, whatever the check says elsewhere.
  if (message.outcome.kind === 'executed')
    return finish(turn, pending, [replica.name, message], 'causal');
  pending.answers.set(replica.name, message);
  addReport(turn, pending, replica, message);
  advanceQuery(turn, pending);
}

export function onReport(
  turn: Turn,
  pending: PendingQuery,
  replica: Replica,
  message: Collected,
): void {
  addReport(turn, pending, replica, message);
  noteReport(turn, pending, replica.name, message);
  advanceQuery(turn, pending);
}

export function onQueryDeclined(
  turn: Turn,
  pending: PendingQuery,
  replica: Pick<Replica, 'name'>,
  message: Declined,
): void {
  if (message.requestId === currentId(pending)) {
    pending.outstanding.delete(replica.name);
    pending.standbys.delete(replica.name);
  }
  pending.declined.set(replica.name, message);
  if (invalidCheckOf(pending) !== undefined) return advanceQuery(turn, pending);
  // Every replica would reject this query in the same way, unless that replica runs a newer service.
  if (!ERROR_CODES[message.code].retriable && message.code !== 'VERSION') {
    return failQuery(turn, pending, message);
  }
  advanceQuery(turn, pending);
}

/** Gives each query its outcome. A query that the answer does not serve continues alone. */
function finish(turn: Turn, pending: PendingQuery, given: Given, guarantee: Guarantee): void {
  const [name, answer] = given;
  const { calls } = pending;
  const ran = answer.outcomes?.length || calls.length;
  cancelOutstanding(turn, pending);
  stopAsking(turn, pending);
  for (const [index, call] of calls.entries()) {
    if (index === ran) break;
    if (call.isOver) continue;
    const requestId = idInRound(pending, answer.requestId, index);
    const outcome = outcomeOf(pending, answer, call, index);
    if (outcome === null)
      continueAfter(turn, pending, openQuery(turn, [call], requestId), guarantee);
    else if (outcome.kind === 'declined') {
      const alone = openQuery(turn, [call], requestId);
      alone.tried.add(name);
      onQueryDeclined(turn, alone, { name }, { ...outcome, requestId });
    } else if (outcome.kind === 'long') {
      advanceQuery(turn, openLongQuery(turn, call, given, guarantee));
    } else if (outcome.kind === 'missing' && call.isCheck && call.level !== levelAt(turn, 'auto')) {
      closeCall(turn, call);
      checkAgain(turn, call);
    } else
      deliver(turn, call, requestId, outcome, detailsOf(pending, answer, index), given, guarantee);
  }
  // A replica ends a large answer early. The other queries continue in groups of the size that has fitted.
  for (let from = ran; from < calls.length; from += ran) {
    for (const group of groupsOfReads(calls.slice(from, from + ran)))
      continueAfter(turn, pending, openQuery(turn, group), guarantee);
  }
}

/** Continues queries that have left a group. The group's reports save them a second round trip to distant members. */
function continueAfter(
  turn: Turn,
  group: PendingQuery,
  pending: PendingQuery,
  guarantee: Guarantee,
): void {
  if (guarantee === 'causal') return advanceQuery(turn, pending);
  for (const [member, report] of group.reports) pending.reports.set(member, report);
  pending.target = group.target;
  secondRound(turn, pending);
}

/** Ends a lone query with an error. In a larger group the error may be another query's, so each continues alone. */
function failQuery(turn: Turn, pending: PendingQuery, reason: Reason): void {
  const isShared = pending.calls.length > 1;
  if (isShared) cancelOutstanding(turn, pending);
  stopAsking(turn, pending);
  for (const [index, call] of pending.calls.entries()) {
    if (call.isOver) continue;
    if (isShared && turn.nowMs < call.deadlineMs) advanceQuery(turn, openQuery(turn, [call]));
    else {
      const id = idInRound(pending, currentId(pending), index);
      // The event of the failure lacks the operation, and no sent request has named it.
      if (pending.tried.size === 0)
        traceRequest(turn, id, () => ({ event: nameOfRead(call), id: String(id) }));
      failRead(turn, call, id, reason);
    }
  }
}

/** Handles a query's timers: asks more replicas, restarts the quorum read, or lets `auto` fall back. */
export function tickQuery(turn: Turn, pending: PendingQuery): void {
  const { nowMs } = turn;
  if (pending.level !== 'fresh' && nowMs >= contentAtMs(pending) && !awaitsRun(turn, pending)) {
    const given = pickAnswerNow(turn, pending);
    if (given !== null) return finish(turn, pending, given, leastGuarantee(pending));
  }
  if (nowMs >= pending.deadlineMs) {
    const reason = whyExpired(turn, pending);
    cancelOutstanding(turn, pending);
    return failQuery(turn, pending, reason);
  }
  if (nowMs - pending.roundStartedAtMs >= QUORUM_READ_AGAIN_MS && isStuck(turn, pending)) {
    return restartQuorumRead(turn, pending);
  }
  forgiveDeclined(pending, nowMs);
  if (nowMs >= pending.hedgeAtMs && pending.long !== null) {
    pending.hedgeAtMs = nowMs + NOTICE_MS;
    turn.effects.push({ kind: 'in-transit', client: pending.calls[0].client });
  } else if (nowMs >= pending.hedgeAtMs) {
    pending.hedgeAtMs = nowMs + turn.state.hedgeAfterMs;
    hedge(turn, pending);
  }
  advanceQuery(turn, pending);
}

/** Has one more replica run a late query. A standby is first, unless only reports are missing. */
function hedge(turn: Turn, pending: PendingQuery): void {
  // An answer with unshared records may never become usable (rule A16).
  const lacksAnswer =
    pending.round === 2 || answersOfRound(pending).every(({ unshared }) => unshared !== undefined);
  const standby = lacksAnswer ? readyStandby(turn, pending) : undefined;
  if (standby === undefined) askMore(turn, pending, 1);
  else takeOver(turn, pending, standby);
}

/** Returns a replica's VERSION message once no replica is left that may have the query, else null. */
function versionRefusal({ state, nowMs }: Turn, pending: PendingQuery): string | null {
  if (pending.declined.size === 0 || pending.answers.size > 0) return null;
  const refusal = [...pending.declined.values()].find(({ code }) => code === 'VERSION');
  if (refusal === undefined || awaited(state, pending, nowMs) > 0) return null;
  const [next] = candidates(state, pending, pending.calls[0].request.session, nowMs);
  return next === undefined || isSilent(next, nowMs) ? refusal.message : null;
}
