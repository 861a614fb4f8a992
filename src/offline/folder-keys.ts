/** The keys of a log in a LevelDB. */

export function keyAt(position: number): Buffer {
  const key = Buffer.alloc(6);
  key.writeUIntBE(position, 0, key.length);
  return key;
}

export const positionOf = (key: Buffer): number => key.readUIntBE(0, key.length);

/** Holds the first position. LevelDB drops damaged blocks silently, so each opening looks for gaps. */
export const FIRST = keyAt(0);
