/** Files as byte sources, so that their size is not bounded by memory. */

import { randomUUID } from 'node:crypto';
import {
  close,
  closeSync,
  fdatasyncSync,
  fstatSync,
  ftruncate,
  openSync,
  readSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { type ByteSource, MemorySpool, type Spool, wholeOf } from '../../base/byte-source.js';
import { FatalError } from '../../base/errors.js';
import { diskMarginOf } from '../../base/limits.js';
import { orElse } from '../../base/or-else.js';
import { reasonOf } from './remedies.js';
import { spaceIn } from './disk-space.js';

/** Up to this size, bytes are simply kept in memory. */
export const SMALL_BYTES = 16 * 1024 * 1024;

/** Node moves less than 2 GiB in one call. */
const CALL_BYTES = 2 ** 30;

/** Each of our formats has the checksum of the whole file within its first bytes. */
const SIGNATURE_BYTES = 96;

/** Reads a range of an open file. The result is shorter only at the end of the file. */
export function readAt(file: number, position: number, length: number): Uint8Array {
  const bytes = new Uint8Array(Math.max(length, 0));
  let done = 0;
  while (done < length) {
    const count = readSync(file, bytes.subarray(done, done + CALL_BYTES), {
      position: position + done,
    });
    if (count === 0) break;
    done += count;
  }
  return bytes.subarray(0, done);
}

/** Writes all bytes. A nearly full disk accepts a part without an error. */
export function writeAt(file: number, position: number, bytes: Uint8Array): void {
  for (let done = 0; done < bytes.length;) {
    const rest = bytes.subarray(done, done + CALL_BYTES);
    done += writeSync(file, rest, 0, rest.length, position + done);
  }
}

/** Returns a regular file as a source. Each read opens the file, so the source needs no closing. */
export function fileBytes(path: string): ByteSource {
  return reading(path, (first) => {
    const { size } = fstatSync(first);
    if (size <= SMALL_BYTES) return readAt(first, 0, size);
    const signature = Buffer.from(readAt(first, 0, SIGNATURE_BYTES));
    const subarray = (start: number, end: number): Uint8Array =>
      reading(path, (file) => {
        if (fstatSync(file).size !== size || !signature.equals(readAt(file, 0, SIGNATURE_BYTES))) {
          throw new FatalError(`${path} changed while it was being read: try again`);
        }
        return readAt(file, start, Math.min(end, size) - start);
      });
    return { length: size, subarray };
  });
}

function reading<Result>(path: string, use: (file: number) => Result): Result {
  const file = openSync(path, 'r');
  try {
    return use(file);
  } finally {
    closeSync(file);
  }
}

/** A spool is flushed in pieces of this size. Gigabytes of unflushed data would hold up every journal on the disk. */
const SPOOL_FLUSH_BYTES = 4 * 1024 * 1024;
/** For the same reason it is freed in pieces. */
const SPOOL_RELEASE_BYTES = 64 * 1024 * 1024;

/** Frees and closes a file in the background. */
function release(file: number, length: number): void {
  const rest = length - SPOOL_RELEASE_BYTES;
  if (rest <= 0) close(file, () => {});
  else ftruncate(file, rest, () => release(file, rest));
}

/** Leaves half of a replica's margin free, since a journal that cannot write ends its replica. */
function hasRoom(folder: string, bytes: number): boolean {
  const { freeBytes, sizeBytes } = spaceIn(folder);
  return sizeBytes === 0 || freeBytes - bytes >= diskMarginOf(sizeBytes) / 2;
}

export const hasRoomToSpool = (folder: string, bytes: number): boolean =>
  bytes <= SMALL_BYTES || orElse(() => hasRoom(folder, bytes), false);

/** A spool that moves to a file once it is large. The file has no name, so not even a crash leaves it behind. */
export class FileSpool implements Spool {
  readonly #folder: string;
  readonly #beginning = new MemorySpool();
  #file: number | null = null;
  #flushedBytes = 0;
  length = 0;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Throws FatalError. */
  append(bytes: Uint8Array): void {
    try {
      if (this.length + bytes.length <= SMALL_BYTES) this.#beginning.append(bytes);
      else this.#write(bytes);
    } catch (cause) {
      const message = `cannot write a temporary file in ${this.#folder}: ${reasonOf(cause)}`;
      throw new FatalError(message, { cause });
    }
    this.length += bytes.length;
  }

  subarray(start: number, end: number): Uint8Array {
    if (this.#file === null) return this.#beginning.subarray(start, end);
    return readAt(this.#file, start, Math.min(end, this.length) - start);
  }

  close(): void {
    if (this.#file !== null) release(this.#file, this.length);
    this.#file = null;
    this.#beginning.close();
  }

  #write(bytes: Uint8Array): void {
    const isFlushDue = this.length - this.#flushedBytes >= SPOOL_FLUSH_BYTES;
    if (isFlushDue && !hasRoom(this.#folder, this.length - this.#flushedBytes))
      throw new Error('the disk is nearly full; free some space');
    const file = this.#file ?? this.#moveToFile();
    writeAt(file, this.length, bytes);
    if (!isFlushDue) return;
    fdatasyncSync(file);
    this.#flushedBytes = this.length;
  }

  #moveToFile(): number {
    const path = join(this.#folder, `hearsay-${randomUUID()}.unfinished`);
    const file = openSync(path, 'wx+', 0o600);
    try {
      unlinkSync(path);
      writeAt(file, 0, wholeOf(this.#beginning));
    } catch (error) {
      // The earlier bytes must stay readable after a failed append.
      closeSync(file);
      throw error;
    }
    this.#file = file;
    this.#beginning.close();
    return file;
  }
}
