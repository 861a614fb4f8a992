/** Compares two trials of one update. A plain time may differ between them, but no key, id or code may (rule A43). */

import { isContainer, isSame } from '../base/same-values.js';
import { presentAsText } from '../engine/environment/update-time.js';
import type { MergedTables } from '../engine/merged/tables.js';
import type { QueuedUpdate } from '../offline/api.js';
import type { Prediction, Write } from './prediction.js';

export interface Trial {
  readonly timeMs: number;
  readonly stamp: string;
  readonly writes: Prediction;
}

const DAY_MS = 86_400_000;
const UNITS_MS = [1, 1000, 60_000, 3_600_000, DAY_MS];

/** A time may be rounded to the start of its month. */
const ROUNDING_MS = 32 * DAY_MS;

const ISO_TIME = /^(?:\d{4}-\d\d(?:-\d\d(?:[T ][\d:.]+(?:Z|[+-][\d:]+)?)?)?|\d\d:\d\d[\d:.]*)$/;

/** Returns the writes of `first` that have another key, id or code in `other`. */
export function uncertainWrites(tables: MergedTables, first: Trial, other: Trial): Write[] {
  // A deadline may decide whether a write happens, or set a status. That replaces no id.
  const hasMoved = first.timeMs !== other.timeMs;
  const isStatus = (table: string, column: string): boolean =>
    tables.get(table)?.columns.find(({ name }) => name === column)?.isChoice === true;
  const unmatched = other.writes.toReversed();
  return first.writes.filter(({ method, table, key, values }) => {
    const at = unmatched.findLastIndex((each) => each.method === method && each.table === table);
    if (at < 0) return !hasMoved;
    const [twin] = unmatched.splice(at, 1) as [Write];
    const isKept = (column: string): boolean =>
      isSameButForTime(values[column], twin.values[column], first, other) ||
      (hasMoved && isStatus(table, column));
    return !isSame(key, twin.key) || !Object.keys(values).every(isKept);
  });
}

/**
 * Returns the writes whose key contains the present time, although the update does not. In a page, code can keep
 * `Date.now` from before the trials, which then cannot move that clock.
 */
export function keyedByRealClock(writes: Prediction, { id, args }: QueuedUpdate): Write[] {
  const marks = presentAsText();
  const hasMark = (value: unknown): boolean => {
    const text = JSON.stringify(value);
    return marks.some((mark) => text.includes(mark));
  };
  const marked = writes.filter(({ key }) => hasMark(key.map(String)));
  return marked.length === 0 || hasMark([id, args]) ? [] : marked;
}

function isSameButForTime(value: unknown, twin: unknown, first: Trial, other: Trial): boolean {
  if (value === twin || (value === first.stamp && twin === other.stamp)) return true;
  const [parts, twinParts] = [decoded(value), decoded(twin)];
  if (isContainer(parts) && isContainer(twinParts))
    return Object.keys(parts).every((key) =>
      isSameButForTime(parts[key], twinParts[key], first, other),
    );
  const shiftMs = Math.abs(other.timeMs - first.timeMs);
  if (shiftMs === 0) return false;
  if (typeof value === 'number' && typeof twin === 'number')
    return UNITS_MS.some(
      (unit) => Math.abs(Math.abs(twin - value) * unit - shiftMs) <= ROUNDING_MS,
    );
  return [value, twin].every((each) => typeof each === 'string' && ISO_TIME.test(each));
}

/** A column stores a list or an object as JSON text. */
function decoded(value: unknown): unknown {
  if (typeof value !== 'string' || !/^[[{]/.test(value)) return value;
  try {
    return JSON.parse(value);
  } catch {
    return value;
  }
}
