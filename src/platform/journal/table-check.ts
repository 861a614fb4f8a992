/**
 * Checks LevelDB's table files against the checksums in them, before LevelDB reads them: it does not
 * look at those itself (classic-level offers no such option), and a flipped bit ends the process with
 * a failed assertion. The format is LevelDB's doc/table_format.md: blocks, an index of them, a footer
 * of 48 bytes. Each block is followed by its type and a masked CRC-32C of both.
 */

import { LevelDamage, levelChecksum, LevelReader } from './level-encoding.js';

const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
/** Block type (1 byte) and checksum (4) behind each block. */
const TYPE_BYTES = 1;
const CHECKSUM_BYTES = 4;

/** Says what is wrong with a table file, or null when all of it has the right checksums. */
export function findTableDamage(table: Buffer): string | null {
  try {
    const footer = table.length - FOOTER_BYTES;
    if (footer < 0 || !table.subarray(-MAGIC.length).equals(MAGIC)) {
      throw new LevelDamage('it does not end like a table');
    }
    const handles = new LevelReader(table.subarray(footer));
    const metaIndex = checkedBlock(table, handleIn(handles));
    const index = checkedBlock(table, handleIn(handles));
    for (const handle of [...handlesIn(metaIndex), ...handlesIn(index)])
      checkedBlock(table, handle);
    return null;
  } catch (error) {
    if (error instanceof LevelDamage) return error.message;
    throw error;
  }
}

interface Handle {
  readonly offset: number;
  readonly size: number;
}

function checkedBlock(table: Buffer, { offset, size }: Handle): Buffer {
  const checksumAt = offset + size + TYPE_BYTES;
  if (checksumAt + CHECKSUM_BYTES > table.length) throw new LevelDamage('a block is out of bounds');
  if (table.readUInt32LE(checksumAt) !== levelChecksum(table, offset, checksumAt)) {
    throw new LevelDamage(`the block at ${offset} has a wrong checksum`);
  }
  return table.subarray(offset, offset + size);
}

/** The handles that an index holds as values of its entries; the array of restarts at its end goes. */
function handlesIn(index: Buffer): Handle[] {
  const restarts = index.length < 4 ? 0 : index.readUInt32LE(index.length - 4);
  const reader = new LevelReader(index.subarray(0, Math.max(index.length - 4 * (restarts + 1), 0)));
  const handles: Handle[] = [];
  while (!reader.atEnd) {
    reader.number();
    const keyBytes = reader.number();
    reader.number();
    reader.skip(keyBytes);
    handles.push(handleIn(reader));
  }
  return handles;
}

const handleIn = (reader: LevelReader): Handle => ({
  offset: reader.number(),
  size: reader.number(),
});
