/**
 * Stores the number of a log's newest entry outside LevelDB, which silently drops a damaged end of its log. Fewer
 * entries than the mark means that acknowledged entries are lost. The mark is written after the entry is durable, and
 * needs no flush: after a power cut it may be too low, but never too high.
 */

import { closeSync, constants, fsync, openSync, unlinkSync } from 'node:fs';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { readAt, writeAt } from '../files/file-bytes.js';
import { isBadSector } from '../files/readable-bytes.js';

const NUMBER_BYTES = 8;
const CHECKSUM_BYTES = 4;

/** Neither of the usual flags does "read and write in place, create if missing". */
const openInPlace = (path: string): number => openSync(path, constants.O_RDWR | constants.O_CREAT);

export class TailMark {
  readonly #path: string;
  readonly #buffer = Buffer.alloc(NUMBER_BYTES + CHECKSUM_BYTES);
  #file: number;

  /** Opens the file at `path`, or creates it. */
  constructor(path: string) {
    this.#path = path;
    this.#file = openInPlace(path);
  }

  /** Returns the last number written, or 0 if the mark is missing, corrupt or unreadable. */
  read(): number {
    try {
      this.#buffer.fill(0).set(readAt(this.#file, 0, this.#buffer.length));
    } catch (error) {
      if (!isBadSector(error)) throw error;
      // A write to a part of that sector would fail too.
      closeSync(this.#file);
      unlinkSync(this.#path);
      this.#file = openInPlace(this.#path);
      return 0;
    }
    return this.#buffer.readUInt32BE(NUMBER_BYTES) === this.#checksum()
      ? Number(this.#buffer.readBigUInt64BE(0))
      : 0;
  }

  /** A synchronous write into the page cache: a few microseconds, less than handing it to a thread. */
  write(number: number): void {
    this.#buffer.writeBigUInt64BE(BigInt(number));
    this.#buffer.writeUInt32BE(this.#checksum(), NUMBER_BYTES);
    writeAt(this.#file, 0, this.#buffer);
  }

  flush(): Promise<void> {
    return promisify(fsync)(this.#file);
  }

  close(): void {
    closeSync(this.#file);
  }

  #checksum(): number {
    return crc32(this.#buffer.subarray(0, NUMBER_BYTES));
  }
}
