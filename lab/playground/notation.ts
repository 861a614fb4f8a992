/** Writes timestamps, records and results as short texts. */

import type { Counts } from '../../src/base/inspection.js';
import type { Origin } from '../../src/base/ids.js';
import { labelOf } from '../../src/client/status/inspection-notes.js';
import type { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Ratings } from './cinema.js';
import type { Outcome } from './client-host.js';
import type { Scene } from './scene.js';

type Columns = Pick<Scene, 'origins'>;

/** One timestamp in a table that has a column for each of the scene's origins. */
export interface Vector {
  readonly title: string;
  readonly counts: Counts;
  /** The columns to which the step draws attention. */
  readonly marked: readonly number[];
}

/** Marks the columns in which `timestamp` exceeds `base`. */
export function vectorOf(
  { origins }: Columns,
  title: string,
  timestamp: VectorTimestamp,
  base = timestamp,
): Vector {
  const counts = origins.map((origin) => timestamp.get(origin as Origin));
  const marked = [...origins.keys()].filter(
    (column) => (counts[column] ?? 0) > base.get(origins[column] as Origin),
  );
  return { title, counts, marked };
}

export function listOf(items: readonly string[]): string {
  if (items.length < 2) return items.join('');
  return `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`;
}

export const entryText = (
  columns: Columns,
  { origin, seq }: { readonly origin: string; readonly seq: number },
): string => `${labelOf(columns, origin)}:${seq}`;

/** A sentence names so many records, and counts the rest. */
const NAMED_RECORDS = 4;

export function recordsText(
  columns: Columns,
  records: readonly { readonly origin: string; readonly seq: number }[],
): string {
  if (records.length === 0) return 'no record';
  if (records.length > NAMED_RECORDS) return `${records.length} records`;
  const names = listOf(records.map((record) => entryText(columns, record)));
  return `${records.length === 1 ? 'record' : 'records'} ${names}`;
}

export function timestampText(columns: Columns, timestamp: VectorTimestamp): string {
  const entries = [...timestamp].map(([origin, seq]) => entryText(columns, { origin, seq }));
  return entries.length === 0 ? 'nothing' : entries.sort().join(' ');
}

export function ratingsText(ratings: Ratings): string {
  const texts = Object.entries(ratings).map(([user, stars]) => `${user} ${stars}★`);
  return texts.length === 0 ? 'no ratings' : texts.join(', ');
}

export function outcomeText(outcome: Outcome): string {
  if (outcome.kind === 'failed') return `${outcome.error.code}: ${outcome.error.message}`;
  if (outcome.kind === 'answered') return ratingsText(outcome.message.value as Ratings);
  const { result, copies } = outcome.message;
  if (typeof result === 'number') return `ticket bought, ${result} left`;
  return `rating stored on ${copies} ${copies === 1 ? 'disk' : 'disks'}`;
}
