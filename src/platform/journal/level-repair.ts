/** Makes a database of LevelDB's logs and tables if their manifest is lost, or if some tables are damaged. */

import { link, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readAroundBadSectors } from '../files/readable-bytes.js';
import { attempt } from '../files/remedies.js';
import { type Level, loadLevel, openLevel } from './level-database.js';
import { isLog, isTable, type LevelCheck, levelFilesIn } from './level-files.js';

/** Repairs a copy in the folder `to`, and opens it. The original stays as it is. Throws FatalError. */
export async function openRepairedCopy(
  from: string,
  to: string,
  check: LevelCheck,
): Promise<Level> {
  await attempt(`repair ${from}`, async () => {
    await rm(to, { recursive: true, force: true });
    await mkdir(to);
    const skipped = new Set([...check.unlisted, ...check.damagedTables]);
    const names = (await levelFilesIn(from)).filter((name) => !skipped.has(name));
    for (const name of names.filter(isTable)) await linkOrCopy(join(from, name), join(to, name));
    await (await loadLevel()).ClassicLevel.repair(to);
    // The repair would drop a log in silence if the disk is full. The opening reports that.
    for (const name of names.filter(isLog)) {
      const transfer = check.unreadableLogs.includes(name) ? copy : linkOrCopy;
      await transfer(join(from, name), join(to, name));
    }
  });
  return openMerged(to);
}

/** Repairs and opens a database that may lose its latest writes. Throws FatalError. */
export async function openRepairedCache(folder: string, check: LevelCheck): Promise<Level> {
  await attempt(`repair ${folder}`, async () => {
    for (const name of check.damagedTables) await rm(join(folder, name));
    await (await loadLevel()).ClassicLevel.repair(folder);
    // LevelDB moves the logs there, where they would outlive the deletion of their values.
    await rm(join(folder, 'lost'), { recursive: true, force: true });
  });
  return openMerged(folder);
}

/** Until repaired tables are merged, `get` may return a replaced value: it expects newer values in newer tables. */
async function openMerged(folder: string): Promise<Level> {
  const level = await openLevel(folder, false);
  await level.compactRange(Buffer.alloc(1), Buffer.of(0xff));
  return level;
}

/** Not every file system has links. */
export const linkOrCopy = (from: string, to: string): Promise<void> =>
  link(from, to).catch(() => copy(from, to));

const copy = async (from: string, to: string): Promise<void> =>
  writeFile(to, (await readAroundBadSectors(from)).bytes);
