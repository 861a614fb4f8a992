/** Snapshots as bytes: the core's part and the exported database, of one instant (rule A14). */

import { type ByteSource, concatenated, rangeOf, wholeOf } from '../../../base/byte-source.js';
import { HearsayError } from '../../../base/errors.js';
import type { SnapshotState } from '../../../replica/state.js';
import { whole } from '../../../wire/fields.js';
import { FrameReader } from '../../../wire/frame.js';
import { pack } from '../../../wire/msgpack.js';
import {
  decodeExecuted,
  decodeKept,
  decodeResults,
  encodeExecuted,
  encodeKept,
  encodeResults,
  type Executed,
} from '../../../wire/snapshot-parts.js';
import { joinTables, splitTables } from '../../../wire/carried-tables.js';
import { shown } from '../../../wire/unpack.js';

/** The version of the format. Raise it with any change, and keep reading the previous format. */
const FORMAT = 3;
const PARTS = 8;

/** msgpack's bytes end at 4 GiB. In format 4 a larger database follows its length as a number. */
const LARGE_FORMAT = 4;
export const LARGE_DATABASE_BYTES = 2 ** 32;

/** The database in the head of a state on disk or in PostgreSQL. */
export const NO_DATABASE = new Uint8Array();

/** All at once; see `packSnapshot`. */
export const encodeSnapshot = (...taken: Parameters<typeof packSnapshot>): Uint8Array =>
  wholeOf(packSnapshot(...taken));

/**
 * Packs the small, mutable part now, and reads the database only on demand. `transitions` counts the forced log's
 * changes in the journal so far.
 */
export function packSnapshot(
  state: SnapshotState,
  database: ByteSource,
  transitions = 0,
): ByteSource {
  const isLarge = database.length >= LARGE_DATABASE_BYTES;
  const before = [isLarge ? LARGE_FORMAT : FORMAT, ...encodeExecuted(state)];
  const after = [encodeResults(joinTables(state)), encodeKept(state), pack(transitions)];
  const parts = [
    Uint8Array.of(FIXED_ARRAY + PARTS),
    ...before.map(pack),
    isLarge ? pack(database.length) : binaryHeader(database.length),
    database,
    ...after,
  ];
  return concatenated(parts);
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

export interface DecodedSnapshot {
  readonly state: SnapshotState;
  readonly database: ByteSource;
  /** How many transitions of the forced log the snapshot reflects. */
  readonly transitions: number;
}

/** Throws HearsayError INVALID when the bytes are no snapshot of this form. */
export function decodeSnapshot(bytes: ByteSource): DecodedSnapshot {
  const { start, end, ...front } = readFront(bytes);
  if (end > bytes.length) throw wrong('with parts missing');
  const from = readerOf(bytes.subarray(end, bytes.length));
  const tables = splitTables(decodeResults(from));
  const kept = decodeKept(from);
  const transitions = whole().read(from);
  from.end();
  return {
    state: { ...front, ...tables, ...kept },
    database: rangeOf(bytes, start, end),
    transitions,
  };
}

/** A replica wrote these bytes, so the number of values needs no limit. */
const readerOf = (bytes: Uint8Array): FrameReader =>
  new FrameReader(bytes, Number.POSITIVE_INFINITY);

/** The parts before the database, and the range of the database. */
type Front = Executed & Record<'start' | 'end', number>;

const FRONT_BYTES = { first: 2 ** 18, most: 2 ** 30 };

/** The length of the front is not stored, so this tries ever longer beginnings of the snapshot. */
function readFront(bytes: ByteSource): Front {
  for (let length = FRONT_BYTES.first; ; length *= 8) {
    const from = readerOf(bytes.subarray(0, length));
    const parts = from.list('expected a snapshot');
    const format = from.value();
    if (format !== FORMAT && format !== LARGE_FORMAT) {
      throw wrong(
        `of another format (${shown(format)}); if it is newer than ${LARGE_FORMAT}, upgrade hearsay`,
      );
    }
    if (parts !== PARTS) throw wrong('with parts missing');
    try {
      return decodeFront(from, format);
    } catch (error) {
      if (length >= Math.min(bytes.length, FRONT_BYTES.most)) throw error;
    }
  }
}

function decodeFront(from: FrameReader, format: number): Front {
  const executed = decodeExecuted(from);
  const length = format === FORMAT ? from.binaryHeader() : whole().read(from);
  if (length === null) throw wrong('without a database');
  return { ...executed, start: from.offset, end: from.offset + length };
}

const wrong = (how: string): HearsayError => new HearsayError('INVALID', `a snapshot ${how}`);
