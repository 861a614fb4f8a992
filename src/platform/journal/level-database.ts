/**
 * Opens and locks LevelDB. LevelDB silently drops damaged log blocks, and returns wrong values from damaged
 * tables. Callers must therefore verify checksums and completeness themselves.
 */

import { readFileSync, statSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { ClassicLevel } from 'classic-level';
import { isError } from '../../base/any-realm.js';
import { FatalError } from '../../base/errors.js';
import { hasCode } from '../files/atomic-file.js';
import { attempt, bareReasonOf, reasonOf } from '../files/remedies.js';

export type Level = ClassicLevel<Buffer, Buffer>;

const OPTIONS = {
  keyEncoding: 'buffer',
  valueEncoding: 'buffer',
  // Records are small and already packed; Snappy would cost the CPU that the replica needs.
  compression: false,
} as const;

/** Bytes an iterator reads ahead: enough for many groups in one call. */
const READ_AHEAD_BYTES = 1024 * 1024;

/**
 * Loads the package on demand, and keeps it out of an application's bundle, where it cannot find its native code.
 * Next.js imports `hearsay/offline` on the server, even for a component that opens its store in the browser.
 */
export const loadLevel = () => import(/* webpackIgnore: true */ 'classic-level');

/**
 * The real paths of the databases that this thread has open, in any copy of this package. LevelDB compares only the text
 * of paths, and releases the whole process's lock when it refuses a second opening.
 */
const openHere = (): Set<string> =>
  ((globalThis as Record<symbol, Set<string>>)[Symbol.for('hearsay.open-levels')] ??= new Set());

const HELD_HERE = 'already held by process';

/**
 * Opens the database in `folder`; `create` makes it when there is none.
 * Throws FatalError when this or another process has it open, or when it cannot be opened.
 */
export const openLevel = (folder: string, create: boolean): Promise<Level> =>
  open(folder, { createIfMissing: create });

async function open(
  folder: string,
  options: { createIfMissing: boolean; errorIfExists?: boolean },
): Promise<Level> {
  const { ClassicLevel } = await loadLevel();
  const path = await realPathOf(resolve(folder));
  if (openHere().has(path)) {
    const cause = Object.assign(new Error(HELD_HERE), { code: 'LEVEL_LOCKED' });
    throw lockFailure(dirname(folder), folder, cause);
  }
  const level: Level = new ClassicLevel(path, { ...OPTIONS, ...options });
  openHere().add(path);
  try {
    await level.open();
    level.once('closed', () => openHere().delete(path));
    return level;
  } catch (error) {
    openHere().delete(path);
    if (isError(error) && hasCode(error.cause, 'LEVEL_LOCKED'))
      throw lockFailure(dirname(folder), folder, error);
    throw new FatalError(`cannot open ${folder}: ${reasonOf(error)}`, { cause: error });
  }
}

/** Resolves the links in an absolute path, whose last parts need not exist. */
const realPathOf = (path: string): Promise<string> =>
  realpath(path).catch(async () =>
    path === dirname(path) ? path : join(await realPathOf(dirname(path)), basename(path)),
  );

/** {@link openLevel} failed because this process has the database open. */
export const isOpenInThisProcess = (error: unknown): boolean =>
  error instanceof FatalError && bareReasonOf(error.cause).includes(HELD_HERE);

/** System messages for a lock that is taken. LevelDB says `already held` if this process has it. */
const TAKEN = /temporarily unavailable|Permission denied|already held|LockFile/;

/** Explains LEVEL_LOCKED, which also occurs on file systems without locks. */
export function lockFailure(directory: string, folder: string, cause: unknown): FatalError {
  const reason = bareReasonOf(cause);
  if (TAKEN.test(reason)) {
    const owner = lockOwner(join(folder, 'LOCK'));
    const who = owner === null ? 'another process' : `another process, pid ${owner}`;
    // Windows reports every failure as LockFile, followed by a localised reason.
    const why = reason.includes('LockFile') ? ` (${reason})` : '';
    const what = `${directory} is in use by ${who}${why}: stop it, or use another directory`;
    return new FatalError(what, { cause });
  }
  // Drop the error code, so that no caller waits for the lock to be released.
  return new FatalError(
    `${directory} cannot be locked (${reason}), as on a file system without locks: use a directory on a local disk`,
    { cause: new Error(reason) },
  );
}

/** Returns the pid that holds the lock on `file`, or null if unknown. Works only on Linux. */
function lockOwner(file: string): number | null {
  try {
    const { ino } = statSync(file);
    const lines = readFileSync('/proc/locks', 'utf8').split('\n');
    const pid = lines
      .find((line) => line.includes('POSIX') && line.includes(`:${ino} `))
      ?.match(/ WRITE +([0-9]+) /)?.[1];
    return pid === undefined || pid === '0' ? null : Number(pid);
  } catch {
    return null;
  }
}

/** {@link openLevel} failed because of what is in the files. Unlike the system's messages, this word is never translated. */
export const isCorrupt = (error: unknown): boolean => bareReasonOf(error).startsWith('Corruption');

/** {@link openLevel} failed although it got the lock. */
const isUnopenable = (error: unknown): boolean =>
  isError(error) &&
  isError(error.cause) &&
  hasCode(error.cause, 'LEVEL_DATABASE_NOT_OPEN') &&
  !hasCode(error.cause.cause, 'LEVEL_LOCKED');

/** Deletes a database that no process has open. Throws FatalError. */
export async function destroyLevel(folder: string): Promise<void> {
  await expectUnused(folder);
  const { ClassicLevel } = await loadLevel();
  await attempt(`delete ${folder}`, () => ClassicLevel.destroy(folder));
}

/** Throws FatalError if a process has the database open. LevelDB locks before it reads, so this changes no data. */
export async function expectUnused(folder: string): Promise<void> {
  try {
    await (await open(folder, { createIfMissing: false, errorIfExists: true })).close();
  } catch (error) {
    if (!isUnopenable(error)) throw error;
  }
}

/**
 * Locks `folder` until the returned function is called or the process ends. Node has no file locks, so an empty
 * LevelDB in `folder/lock` serves as one. Throws FatalError if another process holds the lock.
 */
export async function lockFolder(folder: string): Promise<() => Promise<void>> {
  const path = join(folder, 'lock');
  const level = await openLevel(path, true).catch(async (error: unknown) => {
    if (!isUnopenable(error)) throw error;
    // The database is empty. If it cannot be deleted, the first error says why.
    await destroyLevel(path).catch(() => {
      throw error;
    });
    return openLevel(path, true);
  });
  return () => level.close();
}

/** Entries in a range of keys, in order. */
export function entriesOf(level: Level, range: { gte: Buffer; lt: Buffer }) {
  return level.iterator({ ...range, highWaterMarkBytes: READ_AHEAD_BYTES });
}
