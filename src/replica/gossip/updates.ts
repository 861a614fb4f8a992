/**
 * Accepts causal updates (rule A2). The replica answers a known id directly. Otherwise it fetches missing
 * dependencies and appends a new record. It acknowledges the update once the record is durable and executed.
 */

import { traceRequest } from '../../base/followed-requests.js';
import type { ErrorCode } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import {
  type LogRecord,
  numberOf,
  timestampOf,
  type UpdateBody,
  type UpdateId,
} from '../../log/record.js';
import type { HeldUpdate } from '../../log/update-log.js';
import type { Acknowledged, Update } from '../../wire/messages.js';
import type { LinkId, Objection } from '../events.js';
import { trustedTime } from './clocks.js';
import { whyLogIsFull } from './compaction.js';
import { afterPredecessor, lacksPredecessor } from './followers.js';
import { floorAheadMs, stampToExceed } from './horizon.js';
import { isMember, toldEpoch } from './label.js';
import { appendOwn } from './store.js';
import { send, type Turn } from './turn.js';
import { coveredPast, waitFor } from './waiting.js';

export interface UpdateRequest {
  readonly link: LinkId;
  readonly request: Update;
  readonly body: UpdateBody;
  readonly objection?: Objection | undefined;
  readonly wallMs: number;
  readonly deadlineMs: number;
}

export function onUpdate(turn: Turn, update: UpdateRequest): void {
  const { state } = turn;
  const { link, request, body, objection } = update;
  const known = state.log.withNumber(body.session, body.n);
  const same = known.find((held) => held.body.digest === body.digest);
  if (same !== undefined) return answerKnown(turn, update, same);
  if (known.length > 0) {
    return decline(turn, update, 'INVALID', sentBefore(body));
  }
  if (state.executed.has(body.session, body.n)) return answerExecuted(turn, update);
  if (!isMember(state)) {
    const message = `${state.self.name} is no longer a member and accepts no updates`;
    return decline(turn, update, 'UNAVAILABLE', message);
  }
  const covered = coveredPast(turn, request);
  if (covered === null) return waitFor(turn, { kind: 'update', ...update });
  const ahead = stampAhead(turn, body, update.wallMs);
  if (ahead !== null) return decline(turn, update, 'INVALID', ahead);
  const old = stampTooOld(turn, body);
  if (old !== null) return decline(turn, update, 'EXPIRED', old);
  if (objection !== undefined) return decline(turn, update, objection.code, objection.message);
  const full = whyLogIsFull(state, state.log.size);
  if (full !== null) return decline(turn, update, 'OVERLOADED', full);
  const prev = afterPredecessor(state, request, covered);
  if (prev === null) return decline(turn, update, 'UNAVAILABLE', lacksPredecessor(state));
  const record: LogRecord = {
    origin: state.self.origin,
    seq: state.received.get(state.self.origin) + 1,
    prev,
    body,
  };
  const position = appendOwn(turn, record);
  if (request.holders.length > 1 && state.gossip === 'on') {
    state.holders.set(position, request.holders);
  }
  traceRequest(turn, body, () => ({
    event: `accepted ${body.operation}`,
    id: numberOf(body),
    from: state.frontends.get(link)?.name ?? '?',
    before: record.prev,
    after: timestampOf(record),
  }));
  acknowledgeWhenDurable(turn, position, link, request.requestId);
}

/** Answers a retry or a second copy of an update, as soon as one of its records is durable here. */
function answerKnown(turn: Turn, update: UpdateRequest, held: HeldUpdate): void {
  const { state } = turn;
  // The first record of an update is durable before any other one is.
  const [position] = held.positions;
  if (position === undefined) answerExecuted(turn, update);
  else if (position < state.durableLength) {
    acknowledge(turn, position, update.link, update.request.requestId);
  } else acknowledgeWhenDurable(turn, position, update.link, update.request.requestId);
}

/**
 * Answers an update whose records are compacted, so all members have them. The update's own timestamp is gone, but
 * this replica's timestamp covers it.
 */
function answerExecuted(turn: Turn, { link, request, body }: UpdateRequest): void {
  const { state } = turn;
  const { requestId } = request;
  const timestamp = state.durable.value();
  const epoch = toldEpoch(state);
  const message: Acknowledged = {
    kind: 'acknowledged',
    requestId,
    timestamp,
    latest: state.latest,
    epoch,
  };
  turn.effects.push({ kind: 'send', link, message, update: body });
}

function acknowledgeWhenDurable(
  turn: Turn,
  position: number,
  link: LinkId,
  requestId: number,
): void {
  const { unacknowledged } = turn.state;
  const asker = { link, requestId };
  const askers = unacknowledged.get(position);
  if (askers === undefined) unacknowledged.set(position, [asker]);
  else askers.push(asker);
}

/** Acknowledges the records from position `from` on, which have become durable. */
export function acknowledgeFrom(turn: Turn, from: number): void {
  const { unacknowledged, durableLength } = turn.state;
  for (let position = from; position < durableLength; position++) {
    const askers = unacknowledged.get(position);
    if (askers === undefined) continue;
    unacknowledged.delete(position);
    for (const { link, requestId } of askers) acknowledge(turn, position, link, requestId);
  }
}

/** Tells a front end that the update of the record at `position` is durable and executed here. */
function acknowledge(turn: Turn, position: number, link: LinkId, requestId: number): void {
  const { state } = turn;
  const record = state.log.at(position);
  const message: Acknowledged = {
    kind: 'acknowledged',
    requestId,
    timestamp: timestampOf(record),
    latest: state.latest,
    epoch: toldEpoch(state),
  };
  turn.effects.push({ kind: 'send', link, message, update: record.body });
}

function decline(turn: Turn, update: UpdateRequest, code: ErrorCode, message: string): void {
  send(turn, update.link, {
    kind: 'declined',
    requestId: update.request.requestId,
    code,
    message,
  });
}

/** The error for a number that was already used with another body. */
export const sentBefore = ({ session, n }: Pick<UpdateId, 'session' | 'n'>): string =>
  `update ${session}:${n} was sent before with other contents; a new update needs a new number, or over HTTP a new Idempotency-Key`;

/**
 * Rejects a stamp that is ahead of both the trusted time and all applied stamps, else returns null. Applying it
 * would push the stamps of all sessions ahead. `wallMs` is the clock when the update arrived.
 */
export function stampAhead(
  { state, nowMs }: Turn,
  { stamp }: UpdateBody,
  wallMs: number,
): string | null {
  const { physicalMs } = stamp;
  const timeMs = trustedTime(state, nowMs, wallMs);
  const isAhead = physicalMs > timeMs + LIMITS.stampAheadMs;
  if (!isAhead || physicalMs <= stampToExceed(state).physicalMs) return null;
  const ahead = Math.round((physicalMs - timeMs) / 1000);
  return `the update's stamp is ${ahead} s ahead of ${state.self.name}'s clock; correct the client's clock`;
}

/** Rejects a stamp below this replica's floor, because what the update would undo may be forgotten (rule A8). */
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
