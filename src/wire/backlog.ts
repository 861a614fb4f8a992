/** Encodes the backlog's segments and the members' last reports (rule A38). Each value begins with the tables of a frame. */

import { FORCED_ORIGIN, type ForcedEntry } from '../log/forced-log.js';
import type { MemberId, Origin } from '../base/ids.js';
import {
  isAlias,
  keyOf,
  type LogRecord,
  type RecordBody,
  type TravellingRecord,
  updatesIn,
} from '../log/record.js';
import type { MissingRange, VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { type Field, fields, list, memberId, origin, timestamp, whole } from './fields.js';
import { FrameReader, FrameWriter } from './frame.js';
import { entry, record } from './log-fields.js';
import { malformed } from './unpack.js';

export interface BacklogContents {
  /** In the order of the update log. */
  readonly records: readonly LogRecord[];
  readonly entries: readonly ForcedEntry[];
}

export interface BacklogHead {
  /** One range for each origin. Entries count under `!0`, whatever their generation. */
  readonly ranges: readonly MissingRange[];
  /** The earliest and the latest write time of the updates. */
  readonly oldestMs: number;
  readonly newestMs: number;
}

const head = fields<BacklogHead>({
  ranges: list(fields<MissingRange>({ origin, from: whole(1), to: whole(1) })),
  oldestMs: whole(),
  newestMs: whole(),
});

const contents = fields<{
  records: readonly TravellingRecord[];
  entries: readonly ForcedEntry[];
}>({ records: list(record), entries: list(entry) });

export function headOf({ records, entries }: BacklogContents): BacklogHead {
  const ranges = new Map<Origin, MissingRange>();
  let [oldestMs, newestMs] = [Number.MAX_SAFE_INTEGER, 0];
  const note = (of: Origin, seq: number, body: RecordBody | null): void => {
    ranges.set(of, { origin: of, from: ranges.get(of)?.from ?? seq, to: seq });
    for (const { stamp } of body === null ? [] : updatesIn(body)) {
      oldestMs = Math.min(oldestMs, stamp.physicalMs);
      newestMs = Math.max(newestMs, stamp.physicalMs);
    }
  };
  for (const each of records) note(each.origin, each.seq, each.body);
  for (const each of entries) note(FORCED_ORIGIN, each.seq, 'body' in each ? each.body : null);
  return { ranges: [...ranges.values()], oldestMs, newestMs };
}

export const encodeHead = (value: BacklogHead): Uint8Array => encode(head, value);

export const decodeHead = (bytes: Uint8Array): BacklogHead => decode(head, bytes);

export const encodeContents = ({ records, entries }: BacklogContents): Uint8Array =>
  encode(contents, { records: withAliases(records), entries });

/** Replaces each record by an alias if an earlier record of the list has its body. */
function withAliases(records: readonly LogRecord[]): TravellingRecord[] {
  const seen = new Set<RecordBody>();
  return records.map((each) => {
    const { seq, prev, body } = each;
    if (seen.has(body)) return { origin: each.origin, seq, prev, id: body };
    seen.add(body);
    return each;
  });
}

export function decodeContents(bytes: Uint8Array): BacklogContents {
  const { records, entries } = decode(contents, bytes);
  const bodies = new Map<string, RecordBody>();
  const withBody = (each: TravellingRecord): LogRecord => {
    if (!isAlias(each)) {
      bodies.set(keyOf(each.body), each.body);
      return each;
    }
    const body = bodies.get(keyOf(each.id));
    if (body === undefined) throw malformed('an alias without its body');
    return { origin: each.origin, seq: each.seq, prev: each.prev, body };
  };
  return { records: records.map(withBody), entries };
}

/** A member's last report, and its last report that the local state covered. */
export interface LastSeen {
  readonly id: MemberId;
  readonly atMs: number;
  readonly held: VectorTimestamp;
  readonly covered: VectorTimestamp;
}

const lastSeen = list(
  fields<LastSeen>({ id: memberId, atMs: whole(), held: timestamp, covered: timestamp }),
);

export const encodeLastSeen = (all: readonly LastSeen[]): Uint8Array => encode(lastSeen, all);

export const decodeLastSeen = (bytes: Uint8Array): readonly LastSeen[] => decode(lastSeen, bytes);

function encode<Value>(field: Field<Value>, value: Value): Uint8Array {
  const to = new FrameWriter();
  return to.pack(field.encode(value, to));
}

function decode<Value>(field: Field<Value>, bytes: Uint8Array): Value {
  const from = new FrameReader(bytes, Number.POSITIVE_INFINITY);
  from.fields(3);
  from.tables();
  const value = field.read(from);
  from.end();
  return value;
}
