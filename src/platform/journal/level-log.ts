/** Reads the format of LevelDB's logs and manifests (its doc/log_format.md and db/version_edit.cc). */

import { LevelDamage, levelChecksum, LevelReader } from './level-encoding.js';

/** A record has one fragment in each block that it touches. A fragment's header has a checksum, a length and a type. */
const BLOCK_BYTES = 32 * 1024;
const HEADER_BYTES = 7;
const [LENGTH_AT, TYPE_AT] = [4, 6];
/** The types of the fragments that end a record. */
const [FULL, LAST] = [1, 4];

export interface LogContent {
  readonly records: readonly Buffer[];
  /** What follows those records. LevelDB takes a record that is cut short for the end. */
  readonly end: 'whole' | 'cut short' | 'corrupt';
}

export function readLog(log: Buffer): LogContent {
  const records: Buffer[] = [];
  let fragments: Buffer[] = [];
  for (let at = 0; at + HEADER_BYTES <= log.length;) {
    const room = BLOCK_BYTES - (at % BLOCK_BYTES);
    if (room < HEADER_BYTES) {
      at += room;
      continue;
    }
    const end = at + HEADER_BYTES + log.readUInt16LE(at + LENGTH_AT);
    if (end - at > room) return { records, end: 'corrupt' };
    if (end > log.length) return { records, end: 'cut short' };
    if (log.readUInt32LE(at) !== levelChecksum(log, at + TYPE_AT, end))
      return { records, end: 'corrupt' };
    fragments.push(log.subarray(at + HEADER_BYTES, end));
    if (log[at + TYPE_AT] === FULL || log[at + TYPE_AT] === LAST) {
      records.push(Buffer.concat(fragments));
      fragments = [];
    }
    at = end;
  }
  return { records, end: fragments.length === 0 ? 'whole' : 'cut short' };
}

/** Joins the values that the header of a block interrupts. This needs no intact header. */
export function withoutBlockHeaders(log: Buffer): Buffer {
  const blocks: Buffer[] = [];
  for (let at = 0; at < log.length; at += BLOCK_BYTES)
    blocks.push(log.subarray(at + HEADER_BYTES, at + BLOCK_BYTES));
  return Buffer.concat(blocks);
}

/** The fields that follow each tag in a manifest: `n` is a number, and `s` a string with its length. */
const FIELDS: Readonly<Record<number, string>> = {
  ...{ 1: 's', 2: 'n', 3: 'n', 4: 'n' },
  ...{ 5: 'ns', 6: 'nn', 7: 'nnnss', 9: 'n' },
};
/** The fields of both tags begin with a level and the number of a table. */
const [DELETED_TABLE, NEW_TABLE] = [6, 7];

/** Returns the numbers of the tables that make up the database, or null if the manifest is empty or damaged. */
export function tablesOfManifest(manifest: Buffer): Set<number> | null {
  const { records: edits, end } = readLog(manifest);
  if (end === 'corrupt' || edits.length === 0) return null;
  const tables = new Set<number>();
  try {
    for (const edit of edits) applyEdit(new LevelReader(edit), tables);
  } catch (error) {
    if (error instanceof LevelDamage) return null;
    throw error;
  }
  return tables;
}

function applyEdit(edit: LevelReader, tables: Set<number>): void {
  while (!edit.atEnd) {
    const tag = edit.number();
    const fields = FIELDS[tag];
    if (fields === undefined) throw new LevelDamage(`the tag ${tag} is unknown`);
    const [, table = 0] = Array.from(fields, (field) => {
      const number = edit.number();
      if (field === 's') edit.skip(number);
      return number;
    });
    if (tag === DELETED_TABLE) tables.delete(table);
    if (tag === NEW_TABLE) tables.add(table);
  }
}
