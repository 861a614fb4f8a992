/**
 * Checks the bytes of stored files. SHA-256 is too slow for each download, and cannot check a range. So a verification
 * also stores a CRC-32 of each block. These sums need no sync, because a wrong sum only causes another verification.
 */

import { createHash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { hasCode } from '../../platform/files/atomic-file.js';
import { hashIn, sizeIn } from './file-ids.js';

const BLOCK_BYTES = 64 * 1024;
const SUM_BYTES = 4;
const READ_BYTES = 16 * BLOCK_BYTES;

export const wholePathIn = (folder: string, id = ''): string => join(folder, 'whole', id);
export const sumsPathIn = (folder: string, id = ''): string => join(folder, 'sums', id);

const blocksIn = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES);

/** Returns null unless the file has the size and the hash of its id. */
export async function verifiedSums(id: string, path: string): Promise<Buffer | null> {
  let file: FileHandle | undefined;
  try {
    file = await open(path);
    if ((await file.stat()).size !== sizeIn(id)) return null;
    const hash = createHash('sha256');
    const sums = Buffer.alloc(blocksIn(sizeIn(id)) * SUM_BYTES);
    // One block at a time, so that no update waits long for the hash.
    const buffer = Buffer.allocUnsafe(BLOCK_BYTES);
    for (let at = 0; at < sums.length; at += SUM_BYTES) {
      const block = buffer.subarray(0, (await file.read(buffer)).bytesRead);
      hash.update(block);
      sums.writeUInt32BE(crc32(block), at);
    }
    return hash.digest('hex') === hashIn(id) ? sums : null;
  } catch (error) {
    if (isLoss(error)) return null;
    throw error;
  } finally {
    await file?.close();
  }
}

/**
 * Yields a range of a file, and ends early at a block that is absent or differs from its sum. Each piece is valid only
 * until the caller asks for the next. An empty range has one empty piece.
 */
export async function* checkedPieces(
  folder: string,
  id: string,
  start: number,
  end: number,
): AsyncGenerator<Uint8Array> {
  const first = start - (start % BLOCK_BYTES);
  const last = Math.min(sizeIn(id), blocksIn(end) * BLOCK_BYTES);
  const sums = Buffer.alloc(blocksIn(last - first) * SUM_BYTES);
  const buffers: Buffer[] = [];
  let file: FileHandle | undefined;
  const read = async (from: FileHandle, at: number): Promise<Buffer | null> => {
    const length = Math.min(READ_BYTES, last - at);
    const buffer = (buffers[((at - first) / READ_BYTES) % 2] ??= Buffer.allocUnsafe(length));
    const { bytesRead } = await from.read(buffer, 0, length, at).catch(() => ({ bytesRead: -1 }));
    return bytesRead === length ? buffer.subarray(0, length) : null;
  };
  try {
    file = await open(sumsPathIn(folder, id));
    await file.read(sums, 0, sums.length, blocksIn(first) * SUM_BYTES);
    await file.close();
    file = await open(wholePathIn(folder, id));
    let ahead: Promise<Buffer | null> | null = read(file, first);
    for (let at = first, sumAt = 0; ; at += READ_BYTES) {
      const piece = await ahead;
      if (piece === null) return;
      ahead = at + READ_BYTES < last ? read(file, at + READ_BYTES) : null;
      for (let block = 0; block < piece.length; block += BLOCK_BYTES, sumAt += SUM_BYTES)
        if (crc32(piece.subarray(block, block + BLOCK_BYTES)) !== sums.readUInt32BE(sumAt)) return;
      yield piece.subarray(Math.max(0, start - at), end - at);
    }
  } catch (error) {
    if (!isLoss(error)) throw error;
  } finally {
    await file?.close();
  }
}

const isLoss = (error: unknown): boolean => hasCode(error, 'ENOENT', 'EIO');
