/** Writes timestamps, records and results as short texts. */

import type { ErrorCode } from '../../src/base/errors.js';
import type { Counts } from '../../src/base/inspection.js';
import type { Origin } from '../../src/base/ids.js';
import { labelOf } from '../../src/client/status/inspection-notes.js';
import type { ForcedEntry } from '../../src/log/forced-log.js';
import { numberOf } from '../../src/log/record.js';
import type { Stamp } from '../../src/timestamp/stamp.js';
import type { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { WALL_MS } from '../cores/requests.js';
import type { Listing } from './cinema.js';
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
  return entries.length > 1 ? `(${entries.sort().join(' ')})` : (entries[0] ?? 'nothing');
}

export const countsText = (counts: Counts): string => `[${counts.join(',')}]`;

export const writeTimeText = ({ physicalMs }: Stamp): string =>
  `${((physicalMs - WALL_MS) / 1000).toFixed(3)} s`;

export function listingText({ ratings, show }: Listing): string {
  const texts = Object.entries(ratings).map(([user, stars]) => `${user} ${stars}★`);
  if (show !== null) texts.push(`show at ${show.hour} pm`);
  return texts.length === 0 ? 'no ratings' : texts.join(', ');
}

/** Says what an entry of the forced log is for. In the playground, only a restart changes the members. */
export function purposeOf(entry: ForcedEntry): string {
  if (entry.kind === 'update') return `sale ${numberOf(entry.body)}`;
  return entry.kind === 'no-op' ? 'new view' : 'restart';
}

const ERRORS: { readonly [Code in ErrorCode]?: string } = {
  REFUSED: 'sold out',
  TIMEOUT: 'no answer in time',
  UNAVAILABLE: 'service unavailable',
};

export const errorText = (code: ErrorCode): string => ERRORS[code] ?? 'request rejected';

export function outcomeText(outcome: Outcome): string {
  if (outcome.kind === 'failed') return errorText(outcome.error.code);
  if (outcome.kind === 'answered') return listingText(outcome.message.value as Listing);
  const { result, copies } = outcome.message;
  if (typeof result === 'number') return `ticket bought, ${result} left`;
  return `stored on ${copies} ${copies === 1 ? 'disk' : 'disks'}`;
}
