/**
 * Keeps sessions independent of any single replica (rule A16). A record is shared once a second member holds it.
 * A reply that would tie its session to unshared records is held back while the other members fetch them.
 */

import { NOW } from '../../base/operation-description.js';
import type { Name, Origin } from '../../base/ids.js';
import { type TimestampView, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Acknowledged, Answer, Query, QueryCall } from '../../wire/messages.js';
import { awaited, isSilent } from '../routing.js';
import {
  type FrontendState,
  HEDGE_MIN_MS,
  isMember,
  type Pending,
  type PendingQuery,
  type PendingUpdate,
  type HoldRequest,
  type Replica,
  type UpdateCall,
} from '../state.js';
import type { Turn } from '../turn.js';

/** A live replica whose records reach no other member for this long is cut off from its peers. */
const SHARING_PATIENCE_MS = 1000;

/** A replica with new records sends several heartbeats a second, so a longer gap suggests that it has died. */
const RECENTLY_HEARD_MS = 500;

/** An unanswered hold request is sent again after this long. */
const HOLD_REQUEST_AGAIN_MS = 500;

/** A hold request that no request has needed for this long says nothing about the present network. */
const HOLD_REQUEST_STALE_MS = 5000;

/** `pending`: another member is fetching the records. `hopeless`: no other member can. */
type Sharing = 'shared' | 'pending' | 'hopeless';

/** Has another member fetch `records` from `holder`. If the result is `pending`, the request is advanced again. */
function share(turn: Turn, request: Pending, holder: Replica, records: VectorTimestamp): Sharing {
  const { state, nowMs } = turn;
  if (isShared(state, holder, records)) return 'shared';
  const witnesses = [...state.replicas.values()].filter(
    (replica) => replica !== holder && canServe(turn, replica),
  );
  if (witnesses.length === 0 || !isAlive(turn, holder)) return 'hopeless';
  const holdRequest = holdRequestFor(turn, holder, records);
  if (nowMs >= holdRequest.sendAtMs) sendHoldRequest(turn, holdRequest, witnesses);
  // Measured by the holder's messages: a holder that has died must not look merely cut off.
  if (holder.lastHeardMs - holdRequest.startedAtMs >= SHARING_PATIENCE_MS) return 'hopeless';
  state.heldBack.add(request);
  return 'pending';
}

function isShared(state: FrontendState, holder: Replica, records: VectorTimestamp): boolean {
  for (const [origin, count] of records) {
    if (!isHeldBesides(state, holder, origin, count)) return false;
  }
  return true;
}

function isHeldBesides(
  state: FrontendState,
  holder: Replica,
  origin: Origin,
  count: number,
): boolean {
  for (const other of state.replicas.values()) {
    if (other !== holder && other.holds.get(origin) >= count && isMember(state, other)) return true;
  }
  return false;
}

const isAlive = ({ nowMs }: Turn, replica: Replica): boolean =>
  replica.link !== null && !isSilent(replica, nowMs);

export const canServe = (turn: Turn, replica: Replica): boolean =>
  isAlive(turn, replica) && replica.status.value !== 'OFFLINE' && isMember(turn.state, replica);

/** One hold request a holder is under way at a time. The next hold request covers all that was wanted meanwhile. */
function holdRequestFor(
  { state, nowMs }: Turn,
  holder: Replica,
  records: VectorTimestamp,
): HoldRequest {
  const { holdRequest } = holder;
  const wanted = holder.toRequest.merge(records);
  const isUnderWay =
    holdRequest !== null &&
    nowMs - holdRequest.sendAtMs < HOLD_REQUEST_STALE_MS &&
    !isShared(state, holder, holdRequest.records);
  holder.toRequest = isUnderWay ? wanted : VectorTimestamp.zero;
  if (isUnderWay) return holdRequest;
  holder.holdRequest = {
    requestId: state.nextRequestId++,
    records: wanted,
    startedAtMs: nowMs,
    sendAtMs: nowMs,
  };
  return holder.holdRequest;
}

/** Asks the nearest witnesses first, and all witnesses if those do not answer. */
function sendHoldRequest(
  turn: Turn,
  holdRequest: HoldRequest,
  witnesses: readonly Replica[],
): void {
  const nearest = Math.min(...witnesses.map(({ tier }) => tier));
  const isFirst = holdRequest.sendAtMs === holdRequest.startedAtMs;
  const asked = isFirst ? witnesses.filter(({ tier }) => tier === nearest) : witnesses;
  holdRequest.sendAtMs =
    turn.nowMs + (asked.length < witnesses.length ? HEDGE_MIN_MS : HOLD_REQUEST_AGAIN_MS);
  askToHold(turn, asked, holdRequest.requestId, holdRequest.records);
}

/** A query that reads nothing. */
export const EMPTY_CALL: QueryCall = {
  precondition: null,
  operation: NOW.name,
  args: {},
  user: '',
};

/** Sends an empty query that depends on the records: a replica answers once it has fetched them. */
export function askToHold(
  { effects }: Turn,
  replicas: readonly Replica[],
  requestId: number,
  records: VectorTimestamp,
): void {
  const message: Query = {
    kind: 'query',
    requestId,
    prev: records,
    collect: false,
    ...EMPTY_CALL,
    timeoutMs: SHARING_PATIENCE_MS,
  };
  for (const { link } of replicas) if (link !== null) effects.push({ kind: 'send', link, message });
}

/** Notes what an answer proves that `witness` holds. Returns true if the answer completes a hold request. */
export function noteHeld(state: FrontendState, witness: Replica, answer: Answer): boolean {
  witness.holds = answer.valueTimestamp;
  for (const holder of state.replicas.values()) {
    if (holder.holdRequest?.requestId !== answer.requestId) continue;
    // Closed origins may have left the witness's timestamp although it holds their records.
    witness.holds = witness.holds.merge(holder.holdRequest.records);
    holder.holdRequest = null;
    return true;
  }
  return false;
}

/** Forgets what a replica held: it may return with another disk. */
export function forgetHeld(replica: Replica): void {
  replica.holds = VectorTimestamp.zero;
  replica.toRequest = VectorTimestamp.zero;
  replica.holdRequest = null;
}

/** An answer and the replica that gave it. */
export type Given = readonly [Name, Answer];

/**
 * Picks one of these answers for the session. Returns `wait` if one may become shared, and null if there is none.
 * An answer that cannot be shared is the last resort.
 */
export function pickAnswer(
  turn: Turn,
  query: PendingQuery,
  answers: Iterable<Given>,
): Given | 'wait' | null {
  const { state, nowMs } = turn;
  const { acceptsOneCopy, startedAtMs } = query.calls[0];
  const unshared: [Given, Replica, VectorTimestamp][] = [];
  for (const given of answers) {
    const [name, { unshared: records, outcome }] = given;
    // Only a value enters the session's past; a refusal and the outcome of a check do not.
    // The run of a long query may depend on its first answer (rule A49).
    const ties = outcome.kind === 'value' || outcome.kind === 'long';
    if (records === undefined || !ties || acceptsOneCopy) return given;
    const holder = state.replicas.get(name);
    if (holder === undefined) continue;
    if (isShared(state, holder, records)) return given;
    if (isAlive(turn, holder)) unshared.push([given, holder, records]);
    else query.answers.delete(name);
  }
  const [first] = unshared;
  if (first === undefined) return null;
  if (
    unshared.map(([, holder, records]) => share(turn, query, holder, records)).includes('pending')
  )
    return 'wait';
  const mayGetBetter = awaited(state, query, nowMs) > 0 && nowMs < startedAtMs + state.hedgeAfterMs;
  if (!mayGetBetter) return first[0];
  state.heldBack.add(query);
  return 'wait';
}

/**
 * Picks an answer for a query that cannot wait: a shared one, else that of the replica heard last. If that replica may
 * have died, its records would block the session, so the query waits until its deadline.
 */
export function pickAnswerNow(turn: Turn, query: PendingQuery): Given | null {
  const { state, nowMs } = turn;
  const picked = pickAnswer(turn, query, query.answers);
  if (picked !== 'wait') return picked;
  const heardMs = ([name]: Given): number => state.replicas.get(name)?.lastHeardMs ?? 0;
  const last = [...query.answers].reduce((best, each) =>
    heardMs(each) > heardMs(best) ? each : best,
  );
  return nowMs - heardMs(last) <= RECENTLY_HEARD_MS || nowMs >= query.deadlineMs ? last : null;
}

/** A replica's acknowledgement, which goes into one form of the session's past. */
export type Copy = readonly [Name, Acknowledged];

/**
 * Returns the timestamps that two copies add to the two forms of a session's dependencies (rule A7), or null if the
 * update has to wait. After a change of pair a replica may feed the other form than before, and its earlier records
 * must be shared first. If that replica dies meanwhile, its partner feeds both forms.
 */
export function addToForms(
  turn: Turn,
  update: PendingUpdate,
  { client, request, deadlineMs }: UpdateCall,
  first: Copy,
  second: Copy,
): readonly [VectorTimestamp, VectorTimestamp] | null {
  const { prev, alternative = prev } = request;
  // A pipelined update does not carry the replies that were sent since it began.
  const sent = turn.state.formsByClient.get(client);
  const ofFirst = tieOf(turn, update, first, second, alternative, sent?.alternative);
  const ofSecond = tieOf(turn, update, second, first, prev, sent?.prev);
  if ((ofFirst === 'pending' || ofSecond === 'pending') && turn.nowMs < deadlineMs) return null;
  const [, { timestamp: one }] = ofFirst === 'dead' ? second : first;
  const [, { timestamp: other }] = ofSecond === 'dead' ? first : second;
  sent?.prev.mergeIn(one);
  sent?.alternative.mergeIn(other);
  return [one, other];
}

/** Shares the records of `copy` that the form of `partner` names too. `dead`: only a dead replica may hold them. */
function tieOf(
  turn: Turn,
  update: PendingUpdate,
  [name, copy]: Copy,
  [, partner]: Copy,
  otherForm: TimestampView,
  otherFormSent: TimestampView = VectorTimestamp.zero,
): Sharing | 'dead' {
  let inBoth = VectorTimestamp.zero;
  for (const [origin, count] of copy.timestamp) {
    const common = Math.min(count, Math.max(otherForm.get(origin), otherFormSent.get(origin)));
    if (common > partner.timestamp.get(origin)) inBoth = inBoth.with(origin, common);
  }
  const holder = turn.state.replicas.get(name);
  if (holder === undefined) return 'hopeless';
  const sharing = share(turn, update, holder, inBoth);
  return sharing === 'hopeless' && !isAlive(turn, holder) ? 'dead' : sharing;
}
