/**
 * Accepts causal updates (rule A2). As in the paper, the replica advances its own component of replicaTS, logs a record,
 * and returns `prev` with that component replaced. It answers a known id directly.
 *
 * Unlike in the paper, it first fetches missing dependencies, and acknowledges once the record is durable and executed.
 *
 * A request may carry a group of updates (rule A22). The replica judges each update, and the new updates share one
 * record.
 */

import { doubtedClockNote } from '../../base/text/doubted-clock.js';
import { traceRequest } from '../../base/followed-requests.js';
import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { STAMP_IS, TIME_IN_DOUBT } from '../../compat/wording.js';
import {
  bodyOfAll,
  isGroup,
  isSameCall,
  type LogRecord,
  numberOf,
  type RecordBody,
  timestampOf,
  type UpdateBody,
  type UpdateId,
  updatesIn,
} from '../../log/record.js';
import { numberedIn, weightOf } from '../../log/update-log.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Objection, Offer } from '../interface/events.js';
import { acknowledgeAt } from './acknowledge.js';
import { clockDoubtedMs, isTimeUnknown, trustedTime } from './retention/clocks.js';
import { whyOriginsAreFull } from './membership/closed-origins.js';
import { whyLogIsFull } from './compaction.js';
import { afterPredecessor, lacksPredecessor } from './followers.js';
import { floorAheadMs, stampToExceed } from './retention/horizon.js';
import { isListed } from './membership/label.js';
import type { GossipState, UpdateRequest } from './state.js';
import { appendOwn } from './store.js';
import { send, type Turn } from './turn.js';
import { coveredPast, waitFor } from './waiting.js';

/** What a replica has decided so far about the updates of one request. */
interface Draft {
  /** The dependencies of the new record, or null if the state does not cover them yet. */
  prev: VectorTimestamp | null;
  /** The updates of the new record, and the last number of each session among them. */
  readonly accepted: UpdateBody[];
  readonly lastAccepted: Map<SessionId, number>;
  /** The merged timestamp of the records that hold the updates, and a length of the log that includes those records. */
  timestamp: VectorTimestamp;
  length: number;
}

export function onUpdates(turn: Turn, asked: UpdateRequest): void {
  const { state } = turn;
  const { link, request, offers } = asked;
  const draft: Draft = {
    prev: coveredPast(turn, request),
    accepted: [],
    lastAccepted: new Map(),
    timestamp: VectorTimestamp.zero,
    length: 0,
  };
  const except: number[] = [];
  for (const [index, offer] of offers.entries()) {
    const follows = (index === 0 ? request : request.more?.[index - 1])?.follows;
    const verdict = offer === null ? 'excepted' : judge(turn, draft, offer, follows, asked.wallMs);
    if (verdict === 'taken') continue;
    if (verdict === 'waits') return waitFor(turn, { kind: 'update', ...asked });
    if (verdict !== 'excepted' && offers.length === 1) return decline(turn, asked, verdict);
    except.push(index);
  }
  if (draft.prev !== null && draft.accepted.length > 0) {
    const { accepted } = draft;
    const body = bodyOfAll(accepted);
    const full = whyLogIsFull(state, state.log.size) ?? whyOriginsAreFull(state);
    const hasKnown = accepted.length + except.length < offers.length;
    if (full !== null && !hasKnown)
      return decline(turn, asked, { code: 'OVERLOADED', message: full });
    // A schema may enlarge arguments, and a record that fits into no message would stop all gossip.
    if (full !== null || (isGroup(body) && weightOf(body) > LIMITS.gossipBytes)) {
      const known = offers.map((offer) =>
        offer !== null && accepted.includes(offer.body) ? null : offer,
      );
      return onUpdates(turn, { ...asked, offers: known });
    }
    addRecord(state, draft, append(turn, asked, draft.prev, body));
  }
  const { timestamp, length } = draft;
  acknowledgeAt(turn, length, { link, request, offers, timestamp, except });
}

/** Adds one update to the draft, as a known or a new update, or returns why it cannot. */
function judge(
  turn: Turn,
  draft: Draft,
  offer: Offer,
  follows: number | undefined,
  wallMs: number,
): 'taken' | 'waits' | 'excepted' | Objection {
  const { state } = turn;
  const { body } = offer;
  const last = draft.lastAccepted.get(body.session) ?? 0;
  // A session's numbers must ascend within a record, so that no record has one number twice.
  if (body.n <= last) return 'excepted';
  const known = addKnown(state, draft, offer);
  if (known === 'same') return 'taken';
  if (known === 'other-body') return { code: 'INVALID', message: sentBefore(body) };
  if (!isListed(state)) return noMember(state);
  if (draft.prev === null) return 'waits';
  const objection = objectionTo(turn, offer, wallMs);
  if (objection !== undefined) return objection;
  if (follows !== undefined && follows !== last) {
    const prev = afterPredecessor(state, body.session, follows, draft.prev);
    if (prev === null) return lacksPredecessor(state);
    draft.prev = prev;
  }
  draft.accepted.push(body);
  draft.lastAccepted.set(body.session, body.n);
  return 'taken';
}

/** Looks for a retry or a second copy of an update, and adds its first record to the draft. */
function addKnown(
  state: GossipState,
  draft: Draft,
  { body: update, mayBeStored, callDigestOf }: Offer,
): 'new' | 'same' | 'other-body' {
  const { log, executed, durable } = state;
  const numbered = log.withNumber(update.session, update.n);
  if (numbered.length > 0) {
    // Another build may have made another body of the same call.
    const same =
      log.holding(update)[0] ??
      numbered.find(({ body }) =>
        isSameCall(numberedIn(body, update) as UpdateBody, update, callDigestOf),
      );
    if (same === undefined) return 'other-body';
    // The first record of an update is durable before any other one is.
    const [position] = same.positions;
    if (position !== undefined) {
      addRecord(state, draft, position);
      return 'same';
    }
  } else if (!executed.has(update.session, update.n)) return 'new';
  // An offline store repeats an id with a new stamp on purpose, if the update seemed lost (rule A39).
  else if (mayBeStored !== true && executed.hasOtherBody(update)) return 'other-body';
  // The update's records are compacted. Their timestamps are gone, but this replica's timestamp covers them.
  draft.timestamp = draft.timestamp.merge(durable.value());
  return 'same';
}

function addRecord({ log }: GossipState, draft: Draft, position: number): void {
  draft.timestamp = draft.timestamp.merge(timestampOf(log.at(position)));
  draft.length = Math.max(draft.length, position + 1);
}

function objectionTo(turn: Turn, offer: Offer, wallMs: number): Objection | undefined {
  const untrusted = untrustedStamp(turn, offer.body, wallMs);
  if (untrusted !== null) return { code: 'INVALID', message: untrusted };
  const old = stampTooOld(turn, offer.body);
  return old === null ? offer.objection : { code: 'EXPIRED', message: old };
}

/** Appends the record of a request's new updates, and returns its position. */
function append(
  turn: Turn,
  { link, request, offers }: UpdateRequest,
  prev: VectorTimestamp,
  body: RecordBody,
): number {
  const { state } = turn;
  const { origin } = state.self;
  const record: LogRecord = { origin, seq: state.received.get(origin) + 1, prev, body };
  const position = appendOwn(turn, record, request);
  const updates = updatesIn(body);
  // The other holders make the same body only from the same updates.
  if (request.holders.length > 1 && updates.length === offers.length && state.gossip === 'on') {
    state.holders.set(position, request.holders);
  }
  for (const update of updates) {
    traceRequest(turn, update, () => ({
      event: `accepted ${update.operation}`,
      id: numberOf(update),
      from: state.frontends.get(link)?.name ?? '?',
      before: prev,
      after: timestampOf(record),
    }));
  }
  return position;
}

function decline(
  turn: Turn,
  { link, request }: UpdateRequest,
  { code, message, cause }: Objection,
): void {
  send(turn, link, {
    kind: 'declined',
    requestId: request.requestId,
    code,
    message,
    ...(cause && { cause }),
  });
}

const noMember = ({ self }: GossipState): Objection => ({
  code: 'UNAVAILABLE',
  message: `${self.name} is no longer a member and accepts no updates`,
});

/** The error for a number that was already used with another body. */
export const sentBefore = ({ session, n }: Pick<UpdateId, 'session' | 'n'>): string =>
  `update ${session}:${n} was sent before with other contents, and that first update stands: do not repeat it. Only a different update needs a new id, from prepare or as a new Idempotency-Key`;

/**
 * Rejects a stamp that is ahead of both the trusted time and all applied stamps, else returns null. Applying it
 * would push the stamps of all sessions ahead. Rejects every stamp while the time is unknown, because the update could be
 * dated months too early (rule A31). `wallMs` is the clock when the update arrived.
 */
export function untrustedStamp(
  { state, nowMs }: Turn,
  { stamp }: UpdateBody,
  wallMs: number,
): string | null {
  if (isTimeUnknown(state, nowMs)) return `${STAMP_IS} from ${inDoubt(state, nowMs)}`;
  const { physicalMs } = stamp;
  const timeMs = trustedTime(state, nowMs, wallMs);
  const isAhead = physicalMs > timeMs + LIMITS.stampAheadMs;
  if (!isAhead || physicalMs <= stampToExceed(state).physicalMs) return null;
  const ahead = Math.round((physicalMs - timeMs) / 1000);
  const doubtedMs = clockDoubtedMs(state, nowMs);
  // After a clock that is behind, the present may be any time later.
  if (doubtedMs < 0 || physicalMs <= timeMs + doubtedMs + LIMITS.stampAheadMs)
    return `${STAMP_IS} ${ahead} s ahead of ${inDoubt(state, nowMs)}`;
  return `${STAMP_IS} ${ahead} s ahead of ${state.self.name}'s clock; correct the client's clock`;
}

const inDoubt = (state: GossipState, nowMs: number): string =>
  `${TIME_IN_DOUBT}: ${doubtedClockNote(state.self.name, clockDoubtedMs(state, nowMs))}`;

/** Rejects a stamp below this replica's floor, because what the update would undo may be forgotten (rule A32). */
export function stampTooOld({ state, nowMs }: Turn, { stamp }: UpdateBody): string | null {
  const { floorMs } = state.forced.log;
  if (stamp.physicalMs >= floorMs) return null;
  if (floorAheadMs(state, nowMs) > 0) {
    return `${state.self.name} rejects updates with this write time, because a clock is or was wrong; see \`hearsay status\``;
  }
  if (stamp.physicalMs >= trustedTime(state, nowMs) - state.tuning.resultTtlMs) {
    return `a clock was ahead, so ${state.self.name} may have forgotten whether the update was executed`;
  }
  const hours = Math.round(state.tuning.resultTtlMs / 3_600_000);
  return `the update is more than ${hours} h old, too old to know whether it was executed`;
}
