/** Makes one sector of a file unreadable for Node's `read` and `readSync`, as on a worn disk. */

import fs from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';

export const SECTOR_BYTES = 4096;

type Read = (
  this: FileHandle,
  to: Buffer,
  offset: number,
  length: number,
  position: number,
) => Promise<unknown>;

/** The sector that holds the byte `at` is unreadable until the result is disposed of, or the file is replaced. */
export async function badSector(path: string, at: number): Promise<Disposable> {
  // The open file keeps its inode from being reused.
  const file = await open(path);
  const { ino } = await file.stat();
  const start = at - (at % SECTOR_BYTES);
  /** A read ends before the sector, and fails within it. */
  function allowed(fd: number, position: number, length: number): number {
    if (fs.fstatSync(fd).ino !== ino || position >= start + SECTOR_BYTES) return length;
    if (position < start) return Math.min(length, start - position);
    throw Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' });
  }
  const prototype = Object.getPrototypeOf(file) as { read: Read };
  const [{ read }, { readSync }] = [prototype, fs];
  prototype.read = async function (to, offset, length, position) {
    return read.call(this, to, offset, allowed(this.fd, position, length), position);
  };
  Object.assign(fs, {
    readSync: (fd: number, to: Uint8Array, { position }: { position: number }) =>
      readSync(fd, to, 0, allowed(fd, position, to.length), position),
  });
  syncBuiltinESMExports();
  return {
    [Symbol.dispose]() {
      prototype.read = read;
      Object.assign(fs, { readSync });
      syncBuiltinESMExports();
      void file.close();
    },
  };
}
