/** Snapshots as bytes: the core's part and the exported database, of one instant (rule A14). */

import { HearsayError } from '../../../base/errors.js';
import { isOrigin, isSessionId, type Origin } from '../../../base/ids.js';
import type { ExecutedEntries, Interval } from '../../../log/executed-table.js';
import type { SnapshotState } from '../../../replica/state.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { Stamp } from '../../../timestamp/stamp.js';
import { FrameReader } from '../../../wire/frame.js';
import { pack } from '../../../wire/msgpack.js';
import {
  decodeKept,
  decodeResults,
  encodeKept,
  encodeResults,
} from '../../../wire/snapshot-parts.js';

/** The version of the format. Raise it with any change, and keep reading the previous format. */
const FORMAT = 3;
const PARTS = 8;

/** All at once; see `packSnapshot`. */
export const encodeSnapshot = (...taken: Parameters<typeof packSnapshot>): Uint8Array =>
  packSnapshot(...taken)();

/**
 * Packs the small, mutable part now, and returns a function that builds the bytes. Copying a large database takes
 * as long as exporting it, so the two pauses are kept apart. `transitions` counts the forced log's changes in the
 * journal so far.
 */
export function packSnapshot(
  state: SnapshotState,
  database: Uint8Array,
  transitions = 0,
): () => Uint8Array {
  const before = [
    FORMAT,
    [...state.valueTimestamp.entries()],
    state.executed.map(([session, intervals, latest]) => [session, intervals, stampOf(latest)]),
    stampOf(state.latest),
  ];
  const after = [encodeResults(state.results), encodeKept(state), pack(transitions)];
  const parts = [
    Uint8Array.of(FIXED_ARRAY + PARTS),
    ...before.map(pack),
    binaryHeader(database.length),
    database,
    ...after,
  ];
  return () => concatenated(parts);
}

/** Types of msgpack: a list of so many elements, and bytes whose length follows in 32 bits. */
const FIXED_ARRAY = 0x90;
const BINARY_32 = 0xc6;

function binaryHeader(length: number): Uint8Array {
  const header = new DataView(new ArrayBuffer(5));
  header.setUint8(0, BINARY_32);
  header.setUint32(1, length);
  return new Uint8Array(header.buffer);
}

function concatenated(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

const stampOf = ({ physicalMs, logical }: Stamp) => [physicalMs, logical];

export interface DecodedSnapshot {
  readonly state: SnapshotState;
  readonly database: Uint8Array;
  /** How many transitions of the forced log the snapshot reflects. */
  readonly transitions: number;
}

/** Throws HearsayError INVALID when the bytes are no snapshot of this form. */
export function decodeSnapshot(bytes: Uint8Array): DecodedSnapshot {
  // A replica wrote these bytes, so the number of values needs no limit.
  const from = new FrameReader(bytes, Number.POSITIVE_INFINITY);
  const parts = from.list('expected a snapshot');
  if (from.value() !== FORMAT) throw wrong('of another format');
  if (parts !== PARTS) throw wrong('with parts missing');
  const valueTimestamp = VectorTimestamp.of(listIn(from.value()).map(asEntry));
  const executed = listIn(from.value()).map(asSession);
  const latest = asStamp(from.value());
  const database = from.bytes();
  if (database === null) throw wrong('without a database');
  const results = decodeResults(from);
  const kept = decodeKept(from);
  const transitions = from.value();
  if (typeof transitions !== 'number' || !Number.isSafeInteger(transitions) || transitions < 0) {
    throw wrong('without a journal position');
  }
  from.end();
  return { state: { valueTimestamp, executed, latest, results, ...kept }, database, transitions };
}

const wrong = (how: string): HearsayError => new HearsayError('INVALID', `a snapshot ${how}`);

function listIn(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw wrong('with parts missing');
  return value;
}

function isPairs(value: unknown): value is [unknown, unknown][] {
  return Array.isArray(value) && value.every((pair) => Array.isArray(pair) && pair.length === 2);
}

function asEntry(value: unknown): [Origin, number] {
  const [origin, count] = listIn(value);
  const isCount = typeof count === 'number' && Number.isSafeInteger(count) && count >= 0;
  if (typeof origin !== 'string' || !isOrigin(origin) || !isCount) {
    throw wrong('with a wrong timestamp');
  }
  return [origin, count];
}

function asStamp(value: unknown): Stamp {
  const [physicalMs, logical] = Array.isArray(value) ? (value as unknown[]) : [];
  if (typeof physicalMs !== 'number' || typeof logical !== 'number') {
    throw wrong('with a wrong stamp');
  }
  return { physicalMs, logical };
}

/** `[session, intervals, last stamp]` */
function asSession(value: unknown): ExecutedEntries[number] {
  const [session, intervals, stamp] = Array.isArray(value) ? (value as unknown[]) : [];
  if (typeof session !== 'string' || !isSessionId(session) || !isPairs(intervals)) {
    throw wrong('with a wrong executed table');
  }
  return [session, intervals as Interval[], asStamp(stamp)];
}
