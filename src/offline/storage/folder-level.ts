/** Reads and writes a LevelDB as a list of values by position, and opens such a database if it is only a cache. */

import { syncDirectory } from '../../platform/files/atomic-file.js';
import {
  destroyLevel,
  expectUnused,
  type Level,
  openLevel,
} from '../../platform/journal/level-database.js';
import { checkLevelFiles, type LevelCheck } from '../../platform/journal/level-files.js';
import { openRepairedCache } from '../../platform/journal/level-repair.js';
import { FIRST, keyAt } from './folder-keys.js';

export type Change = { type: 'put'; key: Buffer; value: Buffer } | { type: 'del'; key: Buffer };

export const put = (key: Buffer, value: Buffer | string): Change => ({
  type: 'put',
  key,
  value: typeof value === 'string' ? Buffer.from(value) : value,
});

export async function writeDurably(level: Level, changes: Change[]): Promise<void> {
  await level.batch(changes, { sync: true });
  // On macOS, LevelDB's sync leaves the data in the drive's cache. Node's sync flushes that cache.
  if (process.platform === 'darwin') await syncDirectory(level.location);
}

export interface Values {
  readonly first: number;
  readonly values: readonly Buffer[];
}

/** Returns null if the list has a gap. */
export async function valuesIn(level: Level): Promise<Values | null> {
  const stored = await level.iterator({ gte: FIRST }).all();
  const first = stored[0]?.[0].equals(FIRST) === true ? Number(stored.shift()?.[1].toString()) : 1;
  if (!Number.isSafeInteger(first) || first < 1 || (first > 1 && stored.length === 0)) return null;
  if (stored.some(([key], index) => !key.equals(keyAt(first + index)))) return null;
  return { first, values: stored.map(([, value]) => value) };
}

/** Checks the files. They may change meanwhile if another process has the database, which is then the error. */
export const checkFolder = (folder: string): Promise<LevelCheck> =>
  checkLevelFiles(folder).catch(async (error: unknown) => {
    await expectUnused(folder);
    throw error;
  });

/** Opens a database, and empties it if it is damaged. A manifest that a power cut has lost does not count as damage. */
export async function openCache(folder: string): Promise<Level> {
  const check = await checkFolder(folder);
  if (check.fault !== null) await destroyLevel(folder);
  if (check.fault !== null || check.hasManifest || check.isEmpty) return openLevel(folder, true);
  await expectUnused(folder);
  return openRepairedCache(folder, check);
}
