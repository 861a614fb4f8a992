/**
 * Stores local and received records in the log. A received record waits in bounded memory until the log has all
 * that its `prev` names (rule A3). An alias also waits for its body (rule A4).
 */

import { isReservedOrigin, type Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { idOf, isAlias, keyOf, type LogRecord, type TravellingRecord } from '../../log/record.js';
import type { MissingRange } from '../../timestamp/vector-timestamp.js';
import type { Update } from '../../wire/messages.js';
import { mayStore } from './membership/closed-origins.js';
import { fetchMissing } from './fetch.js';
import { reporterOf, noteReporter } from './links/deferred-execution.js';
import { batchDelayMs } from './links/laziness.js';
import type { Peer } from './state.js';
import { type Turn, wakeBy } from './turn.js';

/**
 * How long to wait before fetching a missing body. The first holder's gossip usually arrives sooner, even with its
 * pause.
 */
const BODY_PATIENCE_MS = 25;
const bodyPatienceMs = (turn: Turn): number => BODY_PATIENCE_MS + batchDelayMs(turn);

/** How long out-of-order records wait before their dependencies are fetched. */
const EARLY_PATIENCE_MS = 30;

/** Appends a local record, and returns its position. `request` is absent if no front end has sent its updates. */
export function appendOwn(turn: Turn, record: LogRecord, request?: Update): number {
  const position = append(turn, record, request && reporterOf(turn.state, request, record.body));
  if (request?.isPaired !== true) turn.state.urgentLength = position + 1;
  turn.state.early.moved(record.origin, record.seq);
  return position;
}

/** Accepts received records in any order. Stores the ready records, and queues the rest. */
export function storeArrived(turn: Turn, from: Peer, records: readonly TravellingRecord[]): void {
  const { state } = turn;
  for (const record of records) {
    // Only this process creates records of this start, and no causal record has a reserved origin. Void records of
    // a closed origin are skipped too.
    if (record.origin === state.self.origin || isReservedOrigin(record.origin)) continue;
    if (!mayStore(state, from, record.origin, record.seq)) continue;
    // An alias never replaces a waiting record that has its body.
    if (isAlias(record) && state.early.has(record.origin, record.seq)) continue;
    // Drop a record if the queue is full; anti-entropy or a fetch brings it again. Keep an origin's next record,
    // because other records may wait for it.
    const isNext = record.seq === state.received.get(record.origin) + 1;
    const hasRoom = state.early.size < LIMITS.earlyRecords && state.early.bytes < LIMITS.queueBytes;
    if (isNext || hasRoom) state.early.add(record);
  }
  storeReady(turn);
}

/** Stores the early records that have become ready, in causal order. */
export function storeReady(turn: Turn): void {
  const { state } = turn;
  if (state.early.size === 0) return;
  const before = state.log.length;
  state.early.take((record) => {
    const whole = isAlias(record) ? withBody(turn, record) : record;
    if (whole === null) return false;
    append(turn, whole);
    state.missingBodies.delete(record.origin);
    return true;
  });
  if (state.early.size === 0) state.earlySinceMs = null;
  else if (state.earlySinceMs === null || state.log.length > before) {
    state.earlySinceMs = turn.nowMs;
    wakeBy(turn, turn.nowMs + EARLY_PATIENCE_MS);
  }
}

function append(turn: Turn, record: LogRecord, reporter: Name | null = null): number {
  const { state } = turn;
  const position = state.log.length;
  const held = state.log.append(record);
  const isFirst = held.bodyAt === position;
  state.received.advance(record.origin, record.seq);
  if (isFirst) noteReporter(state, position, reporter);
  // A received record is durable at its sender. A local record waits for the disk (rule A2).
  if (record.origin !== state.self.origin) state.unexecuted.add(record);
  if (isFirst && state.missingBodies.size > 0) {
    const key = keyOf(record.body);
    for (const [origin, missing] of state.missingBodies) {
      if (missing.key === key) state.early.retry(origin);
    }
  }
  turn.effects.push({
    kind: 'append',
    record: isFirst
      ? record
      : { origin: record.origin, seq: record.seq, prev: record.prev, id: held.body },
  });
  return position;
}

function withBody(turn: Turn, alias: TravellingRecord): LogRecord | null {
  const { state } = turn;
  const { origin, seq, prev } = alias;
  const id = idOf(alias);
  const held = state.log.find(id);
  if (held !== undefined) return { origin, seq, prev, body: held.body };
  if (state.missingBodies.get(origin)?.seq !== seq) {
    state.missingBodies.set(origin, { key: keyOf(id), seq, sinceMs: turn.nowMs });
    wakeBy(turn, turn.nowMs + bodyPatienceMs(turn));
  }
  return null;
}

/** How long such a fetch is repeated; anti-entropy repairs the rest. */
const GIVE_UP_MS = 2000;

/** Fetches the dependencies of out-of-order records that have waited too long (rules A3, A4). */
export function fetchForEarly(turn: Turn): void {
  const { state, nowMs } = turn;
  const ranges: MissingRange[] = [];
  for (const [origin, { seq, sinceMs }] of state.missingBodies) {
    const dueMs = sinceMs + bodyPatienceMs(turn);
    if (nowMs >= dueMs) ranges.push({ origin, from: seq, to: seq });
    else wakeBy(turn, dueMs);
  }
  if (state.earlySinceMs !== null) {
    const dueMs = state.earlySinceMs + EARLY_PATIENCE_MS;
    if (nowMs < dueMs) wakeBy(turn, dueMs);
    else fetchBeforeEarly(turn);
  }
  if (ranges.length > 0) fetchMissing(turn, ranges, nowMs + GIVE_UP_MS);
}

/** Fetches the dependencies of out-of-order records at once. */
export function fetchBeforeEarly(turn: Turn): void {
  const { early } = turn.state;
  const ranges = [...early.heads()].flatMap((head) => early.missingBefore(head));
  if (ranges.length > 0) fetchMissing(turn, ranges, turn.nowMs + GIVE_UP_MS);
}
