/**
 * The text by which a forced update reports its rows to its device (rule N12). It has one word for each row: the row's
 * **mark**, which is a short digest of its table and key.
 */

import { digestOf } from '../digest.js';
import { LIMITS } from '../limits.js';

const MARK_DIGITS = 12;

/** Precedes the mark of a row that the update has only changed. */
const CHANGED = '~';
/** Stands for the writes that no device can see, and for removals. */
const OTHERS = '-';
/** Stands for the rows beyond the limit. */
const MORE = '+';
/** Stands between the mark of the row that an upsert has offered, and the key that it has found. */
const FOUND = '>';

export interface WrittenRow {
  /** The table's identity (rule N4). */
  readonly table: string;
  readonly key: readonly unknown[];
  readonly isCreated: boolean;
  /** An upsert has found this row in place of a new row with this key. */
  readonly offeredKey?: readonly unknown[] | undefined;
}

export const markOfRow = (table: string, key: readonly unknown[]): string =>
  digestOf(JSON.stringify([table, key])).slice(0, MARK_DIGITS);

function wordsOf({ table, key, isCreated, offeredKey }: WrittenRow): string[] {
  const word = (isCreated ? '' : CHANGED) + markOfRow(table, key);
  if (offeredKey === undefined) return [word];
  return [word, markOfRow(table, offeredKey) + FOUND + encodeURIComponent(JSON.stringify(key))];
}

/** The text is empty only if the update has written nothing. */
export function describeWritten(rows: readonly WrittenRow[], hasOthers: boolean): string {
  const words = rows
    .toSorted((one, other) => Number(other.isCreated) - Number(one.isCreated))
    .slice(0, LIMITS.reportedRows)
    .flatMap(wordsOf);
  if (hasOthers) words.push(OTHERS);
  if (rows.length > LIMITS.reportedRows) words.push(MORE);
  return [...new Set(words)].join(' ');
}

/** Returns what an update has done to the row with this mark, or undefined if the text has no room for that row. */
export function writeOfRow(
  written: string,
  mark: string,
): 'created' | 'changed' | 'none' | undefined {
  const words = written.split(' ');
  if (words.includes(mark)) return 'created';
  if (words.includes(CHANGED + mark)) return 'changed';
  return words.includes(MORE) ? undefined : 'none';
}

export const hasNewRow = (written: string): boolean =>
  written
    .split(' ')
    .some((word) => word !== OTHERS && !word.startsWith(CHANGED) && !word.includes(FOUND));

/** Returns the key of the row that an upsert has found in place of the row with this mark. */
export function keyFoundFor(written: string, mark: string): readonly unknown[] | undefined {
  const start = mark + FOUND;
  const word = written.split(' ').find((each) => each.startsWith(start));
  if (word === undefined) return undefined;
  return JSON.parse(decodeURIComponent(word.slice(start.length))) as unknown[];
}
