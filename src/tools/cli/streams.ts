/** File arguments that name a stream instead of a regular file: `-`, a pipe or a device. */

import { createReadStream, createWriteStream, fstatSync, readSync, statSync } from 'node:fs';
import { devNull } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { type Parts, streamOf } from '../../platform/files/atomic-file.js';
import { keepOthersOut } from '../../platform/files/private-files.js';
import type { Surroundings } from './surroundings.js';

export const isStdin = (file: string): boolean => ['-', '/dev/stdin', '/dev/fd/0'].includes(file);

export const isStdout = (file: string): boolean =>
  ['-', '/dev/stdout', '/dev/fd/1', '/proc/self/fd/1'].includes(file);

export interface OutputStream {
  readonly name: string;
  /** Rejects with FatalError unless every byte was written, also if the reader has gone. */
  write(parts: Parts): Promise<void>;
}

/** Returns the stream that `file` names, or null for any other path. */
export function outputStream(
  file: string,
  { stdout }: Pick<Surroundings, 'stdout'>,
): OutputStream | null {
  if (isStdout(file)) return named('standard output', (slices) => writeAll(stdout, slices));
  return isPipeOrDevice(file)
    ? named(file, (slices) => pipeline(slices, createWriteStream(file)))
    : null;
}

/**
 * Like `outputStream`, for a copy of all data. Throws HearsayError INVALID instead of writing to a terminal, and keeps other
 * accounts out of a file that the shell has opened.
 */
export function binaryOutputStream(
  file: string,
  surroundings: Pick<Surroundings, 'stdout'>,
): OutputStream | null {
  const { stdout } = surroundings;
  if (isStdout(file)) {
    if (stdout.isTTY === true)
      throw new HearsayError(
        'INVALID',
        'standard output is a terminal: redirect it, or name a file',
      );
    const fd = descriptorOf(stdout);
    if (fd !== null && fstatSync(fd).isFile()) keepOthersOut(fd);
  }
  return outputStream(file, surroundings);
}

/** Sends a command's report to stderr if its data go to stdout. */
export const reportingBeside = <World extends Pick<Surroundings, 'stdout' | 'stderr'>>(
  file: string,
  world: World,
): World => (isStdout(file) ? { ...world, stdout: world.stderr } : world);

export const readStdin = async (surroundings: Pick<Surroundings, 'stdin'>): Promise<Buffer> =>
  Buffer.concat(await redirectedStdin(surroundings).toArray());

/** Returns the stream that `file` names, or null for any other path. */
export function inputStream(
  file: string,
  surroundings: Pick<Surroundings, 'stdin'>,
): Readable | null {
  if (isStdin(file)) return redirectedStdin(surroundings);
  return isPipeOrDevice(file) ? createReadStream(file) : null;
}

function redirectedStdin({ stdin }: Pick<Surroundings, 'stdin'>): Readable {
  if (stdin.isTTY !== true) return stdin;
  throw new HearsayError('INVALID', 'standard input is a terminal: redirect it, or name a file');
}

/** False if the path cannot be examined. Using it as a regular file then reports the error. */
export function isPipeOrDevice(file: string): boolean {
  const stats = orElse(() => statSync(file), null);
  return stats !== null && (stats.isFIFO() || stats.isCharacterDevice());
}

const named = (
  name: string,
  write: (slices: AsyncIterable<Uint8Array>) => Promise<void>,
): OutputStream => ({
  name,
  write: (parts) =>
    write(streamOf(parts)).catch((cause: unknown) => {
      throw new FatalError(`cannot write ${name}: ${thrownText(cause)}`, { cause });
    }),
});

const descriptorOf = (stream: Writable): number | null =>
  'fd' in stream && typeof stream.fd === 'number' ? stream.fd : null;

async function writeAll(stdout: Writable, slices: AsyncIterable<Uint8Array>): Promise<void> {
  const fd = descriptorOf(stdout);
  if (fd !== null && wasClosed(fd)) throw new Error('it is closed');
  if (fd !== null && fstatSync(fd).isFile()) {
    // Node's own stdout ignores a short write to a file, as on a full disk.
    return pipeline(slices, createWriteStream('', { fd, autoClose: false }));
  }
  for await (const slice of slices) {
    await new Promise<void>((resolve, reject) => {
      stdout.write(slice, (error) => (error ? reject(error) : resolve()));
    });
  }
}

/** Node replaces a closed descriptor by a readable /dev/null. A shell's `>/dev/null` is write-only. */
function wasClosed(fd: number): boolean {
  try {
    const stats = fstatSync(fd);
    return (
      stats.isCharacterDevice() &&
      stats.rdev === statSync(devNull).rdev &&
      readSync(fd, Buffer.alloc(1)) === 0
    );
  } catch {
    return false;
  }
}
