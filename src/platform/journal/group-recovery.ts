/**
 * Opens the update log and verifies every group. If a group is missing or corrupt, a new database replaces the
 * damaged one. It holds the groups before the first loss, the readable later groups, and a damage note. The note
 * stays until the next append, so a crash cannot hide the damage. The original files are kept.
 * What a crash alone can leave is no damage: an unfinished table, a torn manifest, or a torn last write.
 */

import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { REPLACE_REPLICA } from '../../base/text/damage-remedies.js';
import { FatalError } from '../../base/errors.js';
import type { JournalDamage, JournalGroup } from '../ports/journal.js';
import { makeDirectory, renameWithRetries, syncDirectory } from '../files/atomic-file.js';
import { reasonOf } from '../files/remedies.js';
import {
  DAMAGE_KEY,
  decodeGroup,
  encodeGroup,
  encodeTrimmed,
  groupKey,
  groupNumber,
  groupRange,
  type KeyKind,
  type OpenedGroups,
  TRIMMED_KEY,
} from './group-log.js';
import { type ScannedFiles, scanFiles } from './file-scan.js';
import { entriesOf, isCorrupt, type Level, openLevel } from './level-database.js';
import { checkLevelFiles, isLog, isTable, type LevelCheck, levelFilesIn } from './level-files.js';
import { linkOrCopy, openRepairedCopy } from './level-repair.js';

/** The note in the database, as JSON: damage without the groups after it; `movedTo` is a bare name. */
type DamageNote = Omit<JournalDamage, 'readable'>;

export interface GroupLogInit {
  /** The journal's folder; the database is in `groups` below it. */
  readonly folder: string;
  /** Create a missing database instead of throwing FatalError. */
  readonly create: boolean;
  /** A group known from elsewhere to have been written: fewer groups than that is damage. */
  readonly writtenAtLeast: number;
}

/** The caller must hold the folder's lock. Throws FatalError if the log is missing or cannot be opened. */
export async function openGroups(init: GroupLogInit): Promise<OpenedGroups> {
  const paths = groupPathsIn(init.folder);
  await finishReplacement(paths);
  const opened = (await openOnce(paths, init)) ?? (await openOnce(paths, init));
  if (opened !== null) return opened;
  throw new FatalError(
    `${paths.groups} is damaged again just after its repair: copy the data directory to another disk, and restart there`,
  );
}

/** Returns null after replacing a damaged database. The caller then opens it again. */
async function openOnce(paths: GroupPaths, init: GroupLogInit): Promise<OpenedGroups | null> {
  const exists = await holdsDatabase(paths.groups);
  if (!exists && !init.create) {
    throw new FatalError(
      `the write-ahead log in ${paths.groups} is missing: put that folder back, or ${REPLACE_REPLICA}`,
    );
  }
  await makeDirectory(paths.groups);
  // LevelDB deletes its log while it opens, damaged or not. So the links of an interrupted start stay too.
  await linkFiles(paths.groups, paths.opening);
  const { level, isRepaired, fault } = exists
    ? await openOrRepair(paths)
    : { level: await openLevel(paths.groups, true), isRepaired: false, fault: null };
  try {
    const note = await readJsonEntry<DamageNote>(level, DAMAGE_KEY);
    const expected = note === null ? init.writtenAtLeast : 0;
    // Without this entry, trimmed groups count as damage.
    const trimmed = (await readJsonEntry<number>(level, TRIMMED_KEY)) ?? 0;
    const { lastGroup, wrong } = await verify(level, trimmed, expected);
    if (wrong === null && !isRepaired) {
      await rm(paths.opening, { recursive: true });
      // A power cut must not bring back a torn group, whose number the next append takes.
      await syncDirectory(paths.folder);
      // LevelDB does not sync its rename of CURRENT.
      await syncDirectory(paths.groups);
      const damage = note && (await describeDamage(paths, level, note));
      return { level, trimmed, lastGroup, damage };
    }
    const findings = [wrong, fault].filter((finding) => finding !== null);
    const reason = findings.length > 0 ? findings.join('; ') : (note?.reason ?? null);
    const remains = { level, scanned: await scanFiles(paths.opening), trimmed, expected };
    const movedTo = await rebuild(remains, paths, reason, note);
    await level.close();
    await replaceGroups(paths, movedTo);
    return null;
  } catch (error) {
    await level.close();
    throw error;
  }
}

interface Opened extends Pick<LevelCheck, 'fault'> {
  readonly level: Level;
  /** The database is a repaired copy. */
  readonly isRepaired: boolean;
}

async function openOrRepair(paths: GroupPaths): Promise<Opened> {
  const check = await checkLevelFiles(paths.groups);
  let { fault } = check;
  if (fault === null && check.hasManifest) {
    // LevelDB would delete these tables too, but might first reuse a name, and so overwrite the kept file.
    for (const name of check.unlisted) await rm(join(paths.groups, name));
    try {
      return { level: await openLevel(paths.groups, false), isRepaired: false, fault };
    } catch (error) {
      if (!isCorrupt(error)) throw error;
      fault = reasonOf(error);
    }
  }
  return {
    level: await openRepairedCopy(paths.groups, paths.repaired, check),
    isRepaired: true,
    fault,
  };
}

/** Reads all groups. `wrong` describes the problem with the group after `lastGroup`, if any. */
async function verify(
  level: Level,
  trimmed: number,
  expected: number,
): Promise<{ lastGroup: number; wrong: string | null }> {
  let lastGroup = trimmed;
  const stop = (what: string) => ({ lastGroup, wrong: `group ${lastGroup + 1} ${what}` });
  try {
    for await (const [key, value] of entriesOf(level, groupRange('group', trimmed + 1))) {
      if (groupNumber(key) !== lastGroup + 1) return stop('is missing');
      if (decodeGroup(lastGroup + 1, value) === null) return stop('has a wrong checksum');
      lastGroup += 1;
    }
  } catch (error) {
    // The failure also discarded entries that were read ahead, so read them one by one.
    while ((await readGroup(level, 'group', lastGroup + 1)) !== null) lastGroup += 1;
    return stop(`cannot be read: ${reasonOf(error)}`);
  }
  return lastGroup < expected
    ? stop(`is missing: ${expected} had been written`)
    : { lastGroup, wrong: null };
}

/** What is left of a damaged database. */
interface Remains {
  readonly level: Level;
  readonly scanned: ScannedFiles;
  readonly trimmed: number;
  /** So many groups are known to have been written. */
  readonly expected: number;
}

/**
 * Builds a new database from all intact groups. `reason` is null if nothing but a crash is known to have happened, and
 * `earlier` is the note of damage that no append has cleared yet. Returns the folder for the damaged files, if there are any.
 */
async function rebuild(
  { level: damaged, scanned, expected, ...remains }: Remains,
  paths: GroupPaths,
  reason: string | null,
  earlier: DamageNote | null,
): Promise<string | null> {
  await rm(paths.rebuilt, { recursive: true, force: true });
  const level = await openLevel(paths.rebuilt, true);
  let movedTo: string | null = null;
  try {
    const trimmed = Math.max(remains.trimmed, scanned.trimmed);
    if (trimmed > 0) await level.put(TRIMMED_KEY, encodeTrimmed(trimmed));
    let lastGroup = Math.max(expected, trimmed, earlier?.lastGroup ?? 0);
    for (const kind of ['group', 'later'] as const)
      lastGroup = Math.max(lastGroup, await lastNumber(damaged, kind));
    for (const number of scanned.mayBeStale ? [] : scanned.groups.keys())
      lastGroup = Math.max(lastGroup, number);
    let firstGroup = trimmed + 1;
    for (let number = firstGroup; number <= lastGroup; number++) {
      const found = scanned.groups.get(number) ?? null;
      const trusted =
        (await readGroup(damaged, 'group', number)) ?? (scanned.mayBeStale ? null : found);
      const bytes = trusted ?? (await readGroup(damaged, 'later', number)) ?? found;
      const kind = trusted !== null && number === firstGroup ? 'group' : 'later';
      if (kind === 'group') firstGroup++;
      if (bytes !== null) await level.put(groupKey(kind, number), encodeGroup(number, bytes));
    }
    const groupsLost = firstGroup <= lastGroup || earlier?.groupsLost === true;
    if (reason !== null || groupsLost) {
      movedTo = await freshFolder(paths.folder);
      const cause = {
        reason: reason ?? `group ${firstGroup} is missing`,
        movedTo: basename(movedTo),
      };
      await level.put(DAMAGE_KEY, encodeNote({ ...cause, firstGroup, lastGroup, groupsLost }));
    }
  } finally {
    await level.close();
  }
  // A synced write would flush only the newest of LevelDB's logs. Opening moves all logs into synced tables.
  await (await openLevel(paths.rebuilt, false)).close();
  await syncDirectory(paths.rebuilt);
  return movedTo;
}

/** The groups from `first` to `last` that can be read, one by one: damage ends any longer read. */
async function* salvage(
  level: Level,
  kind: KeyKind,
  first: number,
  last: number,
): AsyncGenerator<JournalGroup> {
  for (let number = first; number <= last; number++) {
    const bytes = await readGroup(level, kind, number);
    if (bytes !== null) yield { number, bytes };
  }
}

async function readGroup(level: Level, kind: KeyKind, number: number): Promise<Uint8Array | null> {
  const value = await level.get(groupKey(kind, number)).catch(() => undefined);
  return value === undefined ? null : decodeGroup(number, value);
}

/** The greatest number of a kind that LevelDB shows; 0 when there is none or it cannot tell. */
async function lastNumber(level: Level, kind: KeyKind): Promise<number> {
  try {
    const [key] = await level.keys({ ...groupRange(kind), reverse: true, limit: 1 }).all();
    return key === undefined ? 0 : groupNumber(key);
  } catch {
    return 0;
  }
}

async function describeDamage(
  paths: GroupPaths,
  level: Level,
  note: DamageNote,
): Promise<JournalDamage> {
  const readable: JournalGroup[] = [];
  const last = await lastNumber(level, 'later');
  for await (const group of salvage(level, 'later', note.firstGroup, last)) readable.push(group);
  return { ...note, movedTo: join(paths.folder, note.movedTo), readable };
}

/** Returns null if the entry is missing or damaged. */
async function readJsonEntry<Value>(level: Level, key: Buffer): Promise<Value | null> {
  const value = await level.get(key).catch(() => undefined);
  const bytes = value && decodeGroup(1, value);
  // The checksum shows that the bytes are as they were written.
  return bytes ? (JSON.parse(Buffer.from(bytes).toString()) as Value) : null;
}

const encodeNote = (note: DamageNote) => encodeGroup(1, Buffer.from(JSON.stringify(note)));

// A damaged database is replaced in four steps, any of which a crash may interrupt:
// 1. Build `groups.rebuilt`.
// 2. Link the original files into `damaged-DATE`.
// 3. Rename `groups` to `groups.discarded`.
// 4. Rename `groups.rebuilt` to `groups`.
// One complete database always exists. If `groups` is missing, only step 4 remains.

export type GroupPaths = ReturnType<typeof groupPathsIn>;

/** All subfolders except `groups` exist only while the journal is being opened. */
function groupPathsIn(folder: string) {
  return {
    folder,
    groups: join(folder, 'groups'),
    opening: join(folder, 'groups.opening'),
    repaired: join(folder, 'groups.repaired'),
    rebuilt: join(folder, 'groups.rebuilt'),
    discarded: join(folder, 'groups.discarded'),
  };
}

const holdsGroups = (name: string): boolean => isLog(name) || isTable(name);

/** Whether the folder has LevelDB's CURRENT file or any data file. */
async function holdsDatabase(folder: string): Promise<boolean> {
  if (!existsSync(folder)) return false;
  return (await levelFilesIn(folder)).some((name) => name === 'CURRENT' || holdsGroups(name));
}

/** Puts `groups.rebuilt` in the place of `groups`, and the files as they were into `movedTo`. */
async function replaceGroups(paths: GroupPaths, movedTo: string | null): Promise<void> {
  if (movedTo !== null) await linkFiles(paths.opening, join(movedTo, basename(paths.groups)));
  await syncDirectory(paths.folder);
  await renameWithRetries(paths.groups, paths.discarded);
  await finishReplacement(paths);
}

/** Does step 4 of a replacement that has got so far, and deletes temporary folders. */
async function finishReplacement(paths: GroupPaths): Promise<void> {
  if (!existsSync(paths.groups) && existsSync(paths.rebuilt)) {
    await renameWithRetries(paths.rebuilt, paths.groups);
    await syncDirectory(paths.folder);
  }
  // Beside `groups.discarded`, the kept files belong to the replaced database.
  if (existsSync(paths.discarded)) {
    await removeFolders(paths.opening);
    await syncDirectory(paths.folder);
  }
  await removeFolders(paths.repaired, paths.rebuilt, paths.discarded);
}

async function removeFolders(...folders: readonly string[]): Promise<void> {
  for (const folder of folders) await rm(folder, { recursive: true, force: true });
}

/** Durably adds hard links to a database's files to a folder. They preserve the files when LevelDB deletes them. */
async function linkFiles(from: string, to: string): Promise<void> {
  await makeDirectory(to);
  for (const name of await levelFilesIn(from)) {
    await rm(join(to, name), { force: true });
    await linkOrCopy(join(from, name), join(to, name));
  }
  await syncDirectory(to);
}

/** Creates an unused folder `damaged-DATE` in `folder`. */
async function freshFolder(folder: string): Promise<string> {
  const date = new Date().toISOString().replaceAll(':', '-').replace(/\..*/, 'Z');
  for (let attempt = 1; ; attempt++) {
    const path = join(folder, attempt === 1 ? `damaged-${date}` : `damaged-${date}-${attempt}`);
    try {
      await mkdir(path);
      await syncDirectory(folder);
      return path;
    } catch (error) {
      if (!existsSync(path)) throw error;
    }
  }
}
