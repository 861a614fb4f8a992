/** The entries of a history, and the encoding that segments and batches share. */

import { HearsayError } from '../../base/errors.js';
import { isReservedOrigin } from '../../base/ids.js';
import {
  bodyOfAll,
  isAlias,
  type LogRecord,
  type TravellingRecord,
  updatesIn,
} from '../../log/record.js';
import {
  anything,
  type Field,
  fields,
  flag,
  list,
  longText,
  nullable,
  optional,
  text,
  whole,
} from '../fields.js';
import { FrameReader, FrameWriter } from '../frame.js';
import { record } from '../log-fields.js';
import type { WrittenKey } from './change.js';

/** How an update ended at the replica that executed it. */
export interface Execution {
  readonly keys: readonly WrittenKey[];
  /** In a causal record, this is `SECOND_BODY`, or a list with the result of a branch's decision (rule Q5). */
  readonly result?: unknown;
  readonly error?: string | undefined;
  /** The members gave the update up (rule A26), so a replay must not run it. */
  readonly isGivenUp?: boolean | undefined;
  /** For a forced update: the session has got its results up to this number, so a replay frees them. */
  readonly answered?: number | undefined;
}

/** The `result` of a causal update whose id had already executed (rule A6). */
export const SECOND_BODY = 'second body';

/** The least and greatest physical part of some stamps. All records of an update have the same stamp. */
export interface StampRange {
  readonly earliestMs: number;
  readonly latestMs: number;
}

/** An executed record, or an update of the forced log under its reserved origin. */
export interface HistoryEntry extends StampRange {
  /** An alias if an earlier record had the same body. */
  readonly record: TravellingRecord;
  /** One for each update of the body, or none for an alias. Null if another record has executed the update. */
  readonly executions: readonly (Execution | null)[];
}

export function rangeOf(ranges: readonly StampRange[]): StampRange {
  let [earliestMs, latestMs] = [Number.MAX_SAFE_INTEGER, 0];
  for (const range of ranges) {
    earliestMs = Math.min(earliestMs, range.earliestMs);
    latestMs = Math.max(latestMs, range.latestMs);
  }
  return { earliestMs, latestMs };
}

export const overlaps = (one: StampRange, other: StampRange): boolean =>
  one.earliestMs <= other.latestMs && other.earliestMs <= one.latestMs;

export const hasExecutions = ({ executions }: HistoryEntry): boolean =>
  executions.some((execution) => execution !== null);

/** Omits second records, and forced updates that were refused and so had no effect. */
export const recordsIn = (entries: readonly HistoryEntry[]): LogRecord[] =>
  entries.flatMap(({ record, executions }) =>
    isAlias(record) || (isReservedOrigin(record.origin) && executions[0]?.error !== undefined)
      ? []
      : [record],
  );

type LaterFields = readonly ('sent' | 'writes' | 'decision')[];

export const RECORDED_FIELDS: LaterFields = ['writes', 'decision'];

const hasAny = (travelling: TravellingRecord, names: LaterFields): travelling is LogRecord =>
  !isAlias(travelling) &&
  updatesIn(travelling.body).some((update) => names.some((name) => update[name] !== undefined));

/** Removes fields from all updates of a record. */
export function withoutFields(travelling: TravellingRecord, names: LaterFields): TravellingRecord {
  if (!hasAny(travelling, names)) return travelling;
  const updates = updatesIn(travelling.body).map((update) => {
    const copy = { ...update };
    for (const name of names) copy[name] = undefined;
    return copy;
  });
  return { ...travelling, body: bodyOfAll(updates) };
}

const writtenKey = fields<WrittenKey>({ table: text(), key: anything as Field<WrittenKey['key']> });

const execution = fields<Execution>({
  keys: list(writtenKey),
  result: optional(anything),
  error: optional(longText),
  isGivenUp: optional(flag),
  answered: optional(whole()),
});

export const STAMP_RANGE = { earliestMs: whole(), latestMs: whole() };

export const entries = list(
  fields<HistoryEntry>({ record, executions: list(nullable(execution)), ...STAMP_RANGE }),
);

/** The version of segments and batches. Raise it with any change, and keep reading the previous format. */
const FORMAT = 2;

/** Encodes `[origins, timestamps, format, value]`. */
export function encodeAs<Value>(field: Field<Value>, value: Value): Uint8Array {
  const to = new FrameWriter();
  // The copy frees the buffer that frames share.
  return new Uint8Array(to.pack(FORMAT, field.encode(value, to)));
}

/** Throws HearsayError: VERSION for a newer format, INVALID for other bytes. */
export function decodeAs<Value>(field: Field<Value>, bytes: Uint8Array): Value {
  const from = new FrameReader(bytes, bytes.length);
  from.fields(4);
  from.tables();
  const format = whole(1).read(from);
  if (format > FORMAT) {
    const message = `this history has format ${format}, and this release reads format ${FORMAT}; upgrade hearsay`;
    throw new HearsayError('VERSION', message);
  }
  const value = field.read(from);
  from.end();
  return value;
}
