/**
 * Reads files on a worn disk. `read(2)` returns a short count before a bad sector, and fails with EIO within it. Here
 * such a sector reads as zeros, so that the caller's checksums confine the loss to it.
 */

import { type FileHandle, open } from 'node:fs/promises';

/** The kernel reads and fails in pages of this size. */
const SECTOR_BYTES = 4096;
/** Node moves less than 2 GiB in one call. */
const CALL_BYTES = 2 ** 30;

export interface ReadableBytes {
  readonly bytes: Buffer;
  /** Some of the bytes are zeros in place of a bad sector. */
  readonly hasBadSector: boolean;
}

export const isBadSector = (error: unknown): boolean =>
  (Object(error) as NodeJS.ErrnoException).code === 'EIO';

/** Reads a file, or its first `limit` bytes. Node's `readFile` would take a short count for the end of the file. */
export async function readAroundBadSectors(
  path: string,
  limit = Number.POSITIVE_INFINITY,
): Promise<ReadableBytes> {
  const file = await open(path, 'r');
  try {
    return await fill(file, Buffer.alloc(Math.min((await file.stat()).size, limit)));
  } finally {
    await file.close();
  }
}

async function fill(file: FileHandle, bytes: Buffer): Promise<ReadableBytes> {
  let [hasBadSector, isBySector] = [false, false];
  for (let at = 0; at < bytes.length;) {
    const restOfSector = SECTOR_BYTES - (at % SECTOR_BYTES);
    const length = Math.min(isBySector ? restOfSector : CALL_BYTES, bytes.length - at);
    try {
      const { bytesRead } = await file.read(bytes, at, length, at);
      if (bytesRead === 0) return { bytes: bytes.subarray(0, at), hasBadSector };
      at += bytesRead;
    } catch (error) {
      if (!isBadSector(error)) throw error;
      // Some file systems fail a long read as a whole, so only the read of one sector condemns it.
      if (isBySector) {
        bytes.fill(0, at, at + length);
        at += length;
        hasBadSector = true;
      }
      isBySector = true;
    }
  }
  return { bytes, hasBadSector };
}
