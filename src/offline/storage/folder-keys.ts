/** The keys of a log in a LevelDB. */

export function keyAt(position: number): Buffer {
  const key = Buffer.alloc(6);
  key.writeUIntBE(position, 0, key.length);
  return key;
}

export const positionOf = (key: Buffer): number => key.readUIntBE(0, key.length);

/** Holds the first position. LevelDB drops damaged blocks silently, so each opening looks for gaps. */
export const FIRST = keyAt(0);

// These keys sort before all positions, so earlier releases do not see them.

/** In a store's log, holds a second copy of the summary, without its cached answers. */
export const SPARE = FIRST.subarray(0, 5);

/** Exists in a text store whose entries all have checksums. */
export const CHECKED = FIRST.subarray(0, 4);
