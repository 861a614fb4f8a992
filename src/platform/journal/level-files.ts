/**
 * Checks a database's files before LevelDB opens them. LevelDB trusts its tables and maps them into memory, so a flipped
 * bit or a bad sector there would end the process.
 */

import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { readAroundBadSectors } from '../files/readable-bytes.js';
import { readLog, tablesOfManifest, withoutBlockHeaders } from './level-log.js';
import { findTableDamage } from './table-check.js';

/** Other programs leave names such as `._000005.ldb` and `000005 (copy).ldb`. */
export const isTable = (name: string): boolean => /^\d+\.ldb$/.test(name);
export const isLog = (name: string): boolean => /^\d+\.log$/.test(name);
const isManifest = (name: string): boolean => /^MANIFEST-\d+$/.test(name);

/** Lists the files that make up a database, without its lock and its diagnostic output. */
export async function levelFilesIn(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true });
  return entries
    .flatMap((entry) => (entry.isDirectory() ? [] : [entry.name]))
    .filter((name) => name === 'CURRENT' || isManifest(name) || isTable(name) || isLog(name))
    .sort();
}

/** Yields the bytes of each log and table. Each stored value is in one piece there, unless damage has hit it. */
export async function* contentsOf(
  folder: string,
): AsyncGenerator<{ bytes: Buffer; isLog: boolean }> {
  for (const name of await levelFilesIn(folder)) {
    if (!isLog(name) && !isTable(name)) continue;
    const { bytes } = await readAroundBadSectors(join(folder, name));
    yield { bytes: isLog(name) ? withoutBlockHeaders(bytes) : bytes, isLog: isLog(name) };
  }
}

export interface LevelCheck {
  readonly isEmpty: boolean;
  /** Describes damage that no crash can cause, or is null. */
  readonly fault: string | null;
  /** False also after a power cut that has torn the manifest, or undone a rename of `CURRENT`. */
  readonly hasManifest: boolean;
  /** LevelDB would drop a part of a log in silence. A crash can cause that in the last write. */
  readonly hasBrokenLog: boolean;
  /** The manifest does not list these tables: they are unfinished or obsolete. */
  readonly unlisted: readonly string[];
  /** LevelDB must not read these tables. */
  readonly damagedTables: readonly string[];
  /** The logs with a bad sector. */
  readonly unreadableLogs: readonly string[];
}

export async function checkLevelFiles(folder: string): Promise<LevelCheck> {
  const names = await levelFilesIn(folder);
  const faults: string[] = [];
  const read = async (name: string) => {
    const file = await readAroundBadSectors(join(folder, name));
    if (file.hasBadSector) faults.push(`${name}: the disk cannot read a sector`);
    return file;
  };
  const current = names.includes('CURRENT') ? (await read('CURRENT')).bytes.toString() : '';
  const manifest = names.find((name) => isManifest(name) && current === `${name}\n`);
  const listed = manifest === undefined ? null : tablesOfManifest((await read(manifest)).bytes);
  const absent = new Set(listed);
  const [unlisted, damagedTables, unreadableLogs]: [string[], string[], string[]] = [[], [], []];
  for (const name of names.filter(isTable)) {
    if (listed !== null && !absent.delete(Number.parseInt(name, 10))) {
      unlisted.push(name);
      continue;
    }
    const { bytes, hasBadSector } = await read(name);
    const damage = findTableDamage(bytes);
    if (damage !== null || hasBadSector) damagedTables.push(name);
    // Without a manifest, the table may be one that a crash left unfinished.
    if (damage !== null && listed !== null) faults.push(`${name}: ${damage}`);
  }
  for (const number of absent) faults.push(`table ${number} is missing`);
  let hasBrokenLog = false;
  for (const name of names.filter(isLog)) {
    const { bytes, hasBadSector } = await read(name);
    if (hasBadSector) unreadableLogs.push(name);
    hasBrokenLog ||= readLog(bytes).end !== 'whole';
  }
  const [fault = null] = faults;
  const hasManifest = listed !== null;
  return {
    isEmpty: names.length === 0,
    fault,
    hasManifest,
    hasBrokenLog,
    unlisted,
    damagedTables,
    unreadableLogs,
  };
}
