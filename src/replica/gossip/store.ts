/**
 * Putting records into the log: own ones, and those that arrived. One that arrived is stored only when
 * the log has all that its `prev` names (rule A3); until then it waits in bounded memory. An alias
 * is stored only when its body is here (rule A4).
 */

import { isReservedOrigin } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { idOf, isAlias, keyOf, type LogRecord, type TravellingRecord } from '../../log/record.js';
import type { MissingRange } from '../../timestamp/vector-timestamp.js';
import { mayStore } from './closed-origins.js';
import { fetchMissing } from './fetch.js';
import type { Peer } from './state.js';
import { type Turn, wakeBy } from './turn.js';

/** A body that has not come after this long is asked for: the first holder's gossip is usually faster, its pause included. */
const BODY_PATIENCE_MS = 25;

/** How long early records wait for what is on its way before it is asked for. */
const EARLY_PATIENCE_MS = 30;

/** Appends a record made here; answers its position. */
export function appendOwn(turn: Turn, record: LogRecord): number {
  const position = append(turn, record);
  turn.state.early.moved(record.origin, record.seq);
  return position;
}

/** Takes records that arrived, in any order; stores those that can be, and keeps the rest for later. */
export function storeArrived(turn: Turn, from: Peer, records: readonly TravellingRecord[]): void {
  const { state } = turn;
  for (const record of records) {
    // Nobody else makes records of this start, and no causal record has a reserved origin; of a closed
    // origin only what counts is taken.
    if (record.origin === state.self.origin || isReservedOrigin(record.origin)) continue;
    if (!mayStore(state, from, record.origin, record.seq)) continue;
    // A copy without body never takes the place of a whole one that waits.
    if (isAlias(record) && state.early.has(record.origin, record.seq)) continue;
    // One too many is dropped (anti-entropy or a fetch brings it again), but never the next of its
    // origin: others may wait for it.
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

function append(turn: Turn, record: LogRecord): number {
  const { state } = turn;
  const position = state.log.length;
  const held = state.log.append(record);
  const isFirst = held.bodyAt === position;
  state.received.advance(record.origin, record.seq);
  // What was made elsewhere is durable there; what is made here waits for the disk (rule A2).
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
    wakeBy(turn, turn.nowMs + BODY_PATIENCE_MS);
  }
  return null;
}

/** How long such a fetch is repeated; anti-entropy repairs the rest. */
const GIVE_UP_MS = 2000;

/** What records that came early wait for is asked for once it has not come by itself (rules A3, A4). */
export function fetchForEarly(turn: Turn): void {
  const { state, nowMs } = turn;
  const ranges: MissingRange[] = [];
  for (const [origin, { seq, sinceMs }] of state.missingBodies) {
    if (nowMs - sinceMs >= BODY_PATIENCE_MS) ranges.push({ origin, from: seq, to: seq });
    else wakeBy(turn, sinceMs + BODY_PATIENCE_MS);
  }
  if (state.earlySinceMs !== null) {
    const dueMs = state.earlySinceMs + EARLY_PATIENCE_MS;
    if (nowMs < dueMs) wakeBy(turn, dueMs);
    else fetchBeforeEarly(turn);
  }
  if (ranges.length > 0) fetchMissing(turn, ranges, nowMs + GIVE_UP_MS);
}

/** The same without patience. */
export function fetchBeforeEarly(turn: Turn): void {
  const ranges: MissingRange[] = [];
  for (const head of turn.state.early.heads()) ranges.push(...neededBefore(turn, head));
  if (ranges.length > 0) fetchMissing(turn, ranges, turn.nowMs + GIVE_UP_MS);
}

/** The records before it of its own origin, and what its `prev` names. */
function neededBefore(turn: Turn, { origin, seq, prev }: TravellingRecord): MissingRange[] {
  const { received } = turn.state;
  return prev
    .with(origin, seq)
    .missingFrom(received)
    .flatMap((range) => {
      if (range.origin !== origin) return [range];
      return range.from < seq ? [{ origin, from: range.from, to: seq - 1 }] : [];
    });
}
