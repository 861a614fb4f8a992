/**
 * Finds intact groups in LevelDB's damaged files. After one wrong bit, LevelDB drops the rest of a 32 KiB block of its
 * log, and a damaged table is unusable as a whole. Each group has its own number and checksum, so a scan needs no index.
 */

import { decodeGroup, HEADER_BYTES, NUMBER_AT } from './group-log.js';
import { contentsOf } from './level-files.js';

/** In a log, a value follows its length. In a table, the end of the key and 8 further bytes lie between the two. */
const GAPS_IN_LOG = [0];
const GAPS_IN_TABLE = [9, 10, 11, 12, 13, 14, 15, 16, 17];
const LENGTH_BYTES_MAX = 4;

/** The upper bytes of a group's number. */
const ZEROS = Buffer.alloc(3);

export interface ScannedFiles {
  readonly groups: ReadonlyMap<number, Uint8Array>;
  /** The last trimmed group, or 0. */
  readonly trimmed: number;
  /** The files were rebuilt after earlier damage, so they may still contain groups that were set aside then. */
  readonly mayBeStale: boolean;
}

export async function scanFiles(folder: string): Promise<ScannedFiles> {
  const groups = new Map<number, Uint8Array>();
  let [trimmed, mayBeStale] = [0, false];
  for await (const { bytes: file, isLog } of contentsOf(folder)) {
    for (const { number, bytes } of valuesIn(file, isLog ? GAPS_IN_LOG : GAPS_IN_TABLE)) {
      // Both notes are stored like a first group, as JSON.
      const text = number === 1 ? Buffer.from(bytes).toString('latin1') : '';
      if (/^\d+$/.test(text)) trimmed = Math.max(trimmed, Number(text));
      else if (text.startsWith('{')) mayBeStale = true;
      else groups.set(number, bytes);
    }
  }
  return { groups, trimmed, mayBeStale };
}

interface Value {
  readonly number: number;
  readonly bytes: Uint8Array;
}

function* valuesIn(file: Buffer, gaps: readonly number[]): Generator<Value> {
  let zerosAt = file.indexOf(ZEROS, NUMBER_AT);
  while (zerosAt >= 0) {
    const start = zerosAt - NUMBER_AT;
    const value = valueAt(file, start, gaps);
    if (value !== null) yield value;
    // Skipping an intact value keeps its arguments from passing for a group.
    const skipped = value === null ? 1 : HEADER_BYTES + value.bytes.length;
    zerosAt = file.indexOf(ZEROS, zerosAt + skipped);
  }
}

/** Tries each length that the bytes before `start` can mean. */
function valueAt(file: Buffer, start: number, gaps: readonly number[]): Value | null {
  if (start + HEADER_BYTES > file.length) return null;
  const number = Number(file.readBigUInt64BE(start + NUMBER_AT)) + 1;
  for (const gap of gaps) {
    for (const length of lengthsEndingAt(file, start - gap)) {
      const bytes =
        start + length > file.length
          ? null
          : decodeGroup(number, file.subarray(start, start + length));
      if (bytes !== null) return { number, bytes };
    }
  }
  return null;
}

/** A length has seven bits a byte, the lowest first. All bytes but the last have the top bit set. */
function* lengthsEndingAt(file: Buffer, end: number): Generator<number> {
  let length = 0;
  for (let count = 1; count <= LENGTH_BYTES_MAX; count++) {
    const byte = file[end - count];
    if (byte === undefined || byte >= 0x80 !== count > 1) return;
    length = length * 128 + (byte & 0x7f);
    yield length;
  }
}
