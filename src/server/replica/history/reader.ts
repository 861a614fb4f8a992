/**
 * Selects the next entries for a cursor from one replica's history (rule A30). An update is delivered at its first
 * record in this history, unless the cursor includes another of its records. The reader holds one batch at a time.
 */

import { isReservedOrigin } from '../../../base/ids.js';
import {
  idOf,
  isAlias,
  keyOf,
  type LogRecord,
  numberOf,
  type UpdateBody,
  updatesIn,
} from '../../../log/record.js';
import { type BegunRecord, damagedCursor } from '../../../wire/history/cursor.js';
import {
  type Execution,
  hasExecutions,
  type HistoryEntry,
  overlaps,
  rangeOf,
  SECOND_BODY,
  type StampRange,
} from '../../../wire/history/entry.js';
import type { Position, Positions } from '../../../wire/history/position.js';
import type { SegmentHead } from '../../../wire/history/segment.js';

export interface ReadableSegment {
  readonly head: SegmentHead;
  load(): Promise<readonly HistoryEntry[]>;
}

export interface ReadableHistory {
  /** Oldest first. The last segment covers the cursor. */
  readonly segments: readonly ReadableSegment[];
  readonly positions: Positions;
  /** Whether no single failure can make this record void. */
  isShared(record: Pick<LogRecord, 'origin' | 'seq'>): boolean;
}

export interface Selection {
  readonly start: Position;
  readonly entries: readonly HistoryEntry[];
  readonly isCaughtUp: boolean;
}

/** Returns null if the history lacks updates after the position. */
export async function selectEntries(
  history: ReadableHistory,
  position: Position,
  begun?: BegunRecord,
): Promise<Selection | null> {
  const { positions } = history;
  const start = startOf(history, position);
  if (start === null) return null;
  const first = history.segments.findLastIndex(({ head }) => positions.covers(start, head.before));
  const segments = history.segments.slice(first);
  const rest = { ...history, segments };
  // Only the consumer's record can come next, because a cursor can name only one begun record.
  if (begun !== undefined) {
    const entry = await restOf(begun, rest);
    const { calls, firstCalls } = await deliveredAmong([entry], start, rest);
    // This record overtakes the unread entries, which may have the first body.
    const isSecond: IsSecond = (call, isMarked) =>
      calls.has(call) || (isMarked && !firstCalls.has(call));
    return { start, entries: [withMarks(entry, isSecond)], isCaughtUp: false };
  }
  const unread = ((await segments[0]?.load()) ?? []).filter(
    ({ record }) => !positions.includes(start, record.origin, record.seq),
  );
  const unshared = unread.findIndex(({ record }) => !history.isShared(record));
  const entries = unshared < 0 ? unread : unread.slice(0, unshared);
  const isCaughtUp = unshared >= 0 || segments.length === 1;
  const last = segments.findIndex(({ head }) => positions.covers(head.after, start));
  if (entries.length === 0 || (last === 0 && (await hasReadPrefix(rest, start))))
    return { start, entries, isCaughtUp };
  const read = { ...history, segments: segments.slice(0, last + 1) };
  const { bodies, calls } = await deliveredAmong(entries, start, read);
  const isSecond: IsSecond = (call, isMarked) => isMarked || calls.has(call);
  return {
    start,
    entries: entries.map((entry) => withMarks(without(bodies, entry), isSecond)),
    isCaughtUp,
  };
}

/** A consumer that stays with this replica has read a prefix, and a second record never precedes the first. */
async function hasReadPrefix(
  { segments, positions }: ReadableHistory,
  start: Position,
): Promise<boolean> {
  const isRead = ({ record }: HistoryEntry): boolean =>
    positions.includes(start, record.origin, record.seq);
  const all = (await segments[0]?.load()) ?? [];
  return all.findLastIndex(isRead) < all.findIndex((entry) => !isRead(entry));
}

/** Adds to a position the second records that the history no longer has. */
function startOf({ segments, positions }: ReadableHistory, position: Position): Position | null {
  const usable =
    segments.findLast(({ head }) => positions.covers(position, head.before)) ??
    segments.find(({ head }) => positions.covers(position, head.needed));
  return usable === undefined ? null : positions.merge(position, usable.head.before);
}

/** Yields the entries that may carry an update with a stamp in the range. */
async function* entriesIn(
  segments: readonly ReadableSegment[],
  range: StampRange,
): AsyncGenerator<readonly HistoryEntry[]> {
  for (const segment of segments) {
    if (!overlaps(segment.head, range)) continue;
    yield (await segment.load()).filter((entry) => overlaps(entry, range));
  }
}

interface Delivered {
  /** The updates that have a record in the position, by `keyOf`. */
  readonly bodies: Set<string>;
  /** The same by `numberOf`, because a call may have a second body (rule A6). */
  readonly calls: Set<string>;
  /** The calls whose first body these segments have executed. */
  readonly firstCalls: Set<string>;
}

/** Finds the other records of the calls in `batch`. */
async function deliveredAmong(
  batch: readonly HistoryEntry[],
  start: Position,
  { segments, positions }: ReadableHistory,
): Promise<Delivered> {
  const delivered: Delivered = { bodies: new Set(), calls: new Set(), firstCalls: new Set() };
  const updatesOf = ({ record }: HistoryEntry): readonly UpdateBody[] =>
    isAlias(record) ? [] : updatesIn(record.body);
  const candidates = new Set(batch.flatMap(updatesOf).map(numberOf));
  const candidatesByBody = new Map<string, readonly UpdateBody[]>();
  for await (const entries of entriesIn(segments, rangeOf(batch))) {
    for (const entry of entries) {
      const { record, executions } = entry;
      const body = keyOf(idOf(record));
      const carried = updatesOf(entry).filter((update) => candidates.has(numberOf(update)));
      if (carried.length > 0) candidatesByBody.set(body, carried);
      for (const [index, update] of updatesOf(entry).entries()) {
        const execution = executions[index] ?? null;
        if (execution !== null && execution.result !== SECOND_BODY)
          delivered.firstCalls.add(numberOf(update));
      }
      if (!positions.includes(start, record.origin, record.seq)) continue;
      for (const update of candidatesByBody.get(body) ?? []) {
        delivered.bodies.add(keyOf(update));
        delivered.calls.add(numberOf(update));
      }
    }
  }
  return delivered;
}

type IsSecond = (call: string, isMarked: boolean) => boolean;

/** Corrects the marks of second bodies. The consumer may get two bodies in another order than this replica has executed them. */
function withMarks(entry: HistoryEntry, isSecond: IsSecond): HistoryEntry {
  const { record } = entry;
  if (isAlias(record) || isReservedOrigin(record.origin)) return entry;
  const executions = updatesIn(record.body).map((update, index) => {
    const execution = entry.executions[index] ?? null;
    if (execution === null) return null;
    const isMarked = execution.result === SECOND_BODY;
    if (isSecond(numberOf(update), isMarked) === isMarked) return execution;
    return { ...execution, result: isMarked ? undefined : SECOND_BODY };
  });
  return { ...entry, executions };
}

function without(delivered: ReadonlySet<string>, entry: HistoryEntry): HistoryEntry {
  const { record } = entry;
  if (delivered.size === 0 || isAlias(record)) return entry;
  const executions = updatesIn(record.body).map((update, index) =>
    delivered.has(keyOf(update)) ? null : (entry.executions[index] ?? null),
  );
  if (hasExecutions({ ...entry, executions })) return { ...entry, executions };
  const { body, ...place } = record;
  return { ...entry, record: { ...place, id: body }, executions: [] };
}

/** Returns a begun record with its remaining updates. This replica may have executed them by other records. */
async function restOf(begun: BegunRecord, history: ReadableHistory): Promise<HistoryEntry> {
  const { origin, seq, done, skipped } = begun;
  const { positions } = history;
  const last = history.segments.findIndex(({ head }) =>
    positions.includes(head.after, origin, seq),
  );
  const segments = history.segments.slice(0, last + 1);
  const entry = (await segments.at(-1)?.load())?.find(
    ({ record }) => record.origin === origin && record.seq === seq,
  );
  if (entry === undefined) throw damagedCursor();
  const wanted = keyOf(idOf(entry.record));
  let body: LogRecord['body'] | undefined;
  for await (const entries of entriesIn(segments, entry)) {
    for (const { record } of entries)
      if (!isAlias(record) && keyOf(record.body) === wanted) body = record.body;
  }
  if (body === undefined) throw damagedCursor();
  const indexes = new Map(updatesIn(body).map((update, index) => [keyOf(update), index]));
  const executions = new Array<Execution | null>(updatesIn(body).length).fill(null);
  for await (const entries of entriesIn(segments, entry)) {
    for (const { record, executions: own } of entries) {
      if (isAlias(record)) continue;
      for (const [at, update] of updatesIn(record.body).entries()) {
        const index = indexes.get(keyOf(update)) ?? -1;
        if (index >= done && !skipped.includes(index)) executions[index] ??= own[at] ?? null;
      }
    }
  }
  return { ...entry, record: { origin, seq, prev: entry.record.prev, body }, executions };
}
