/**
 * Selects the next entries for a cursor from one replica's history (rule A30). An update is delivered at its first
 * record in this history, unless the cursor includes another of its records. The reader holds one batch at a time.
 */

import { idOf, isAlias, keyOf, type LogRecord, updatesIn } from '../../../log/record.js';
import { type BegunRecord, damagedCursor } from '../../../wire/history/cursor.js';
import {
  type Execution,
  hasExecutions,
  type HistoryEntry,
  overlaps,
  rangeOf,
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
  if (begun !== undefined)
    return { start, entries: [await restOf(begun, rest)], isCaughtUp: false };
  const unread = ((await segments[0]?.load()) ?? []).filter(
    ({ record }) => !positions.includes(start, record.origin, record.seq),
  );
  const unshared = unread.findIndex(({ record }) => !history.isShared(record));
  const entries = unshared < 0 ? unread : unread.slice(0, unshared);
  const delivered = await deliveredAmong(entries, start, rest);
  return {
    start,
    entries: entries.map((entry) => without(delivered, entry)),
    isCaughtUp: unshared >= 0 || segments.length === 1,
  };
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

/** Returns the keys of those updates in `batch` that have another record in `start`. */
async function deliveredAmong(
  batch: readonly HistoryEntry[],
  start: Position,
  { segments, positions }: ReadableHistory,
): Promise<ReadonlySet<string>> {
  const delivered = new Set<string>();
  const isRead = ({ record }: HistoryEntry): boolean =>
    positions.includes(start, record.origin, record.seq);
  const [first] = batch;
  if (first === undefined) return delivered;
  const last = segments.findIndex(({ head }) => positions.covers(head.after, start));
  if (last === 0) {
    // A consumer that stays with this replica has read a prefix, and a second record never precedes the first.
    const all = (await segments[0]?.load()) ?? [];
    if (all.findLastIndex(isRead) < all.findIndex((entry) => !isRead(entry))) return delivered;
  }
  const keysIn = ({ record }: HistoryEntry): string[] =>
    isAlias(record) ? [] : updatesIn(record.body).map(keyOf);
  const candidates = new Set(batch.flatMap(keysIn));
  const candidatesByBody = new Map<string, readonly string[]>();
  for await (const entries of entriesIn(segments.slice(0, last + 1), rangeOf(batch))) {
    for (const entry of entries) {
      const body = keyOf(idOf(entry.record));
      const carried = keysIn(entry).filter((key) => candidates.has(key));
      if (carried.length > 0) candidatesByBody.set(body, carried);
      if (isRead(entry)) for (const key of candidatesByBody.get(body) ?? []) delivered.add(key);
    }
  }
  return delivered;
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
