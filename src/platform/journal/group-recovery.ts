/**
 * Opens the update log and verifies every group. If a group is missing or corrupt, a new database replaces the
 * damaged one. It holds the groups before the first loss, the readable later groups, and a damage note. The note
 * stays until the next append, so a crash cannot hide the damage. The original files are kept.
 */

import { existsSync } from 'node:fs';
import { copyFile, link, mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { ClassicLevel } from 'classic-level';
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
import { entriesOf, isDamaged, type Level, openLevel } from './level-database.js';
import { findTableDamage } from './table-check.js';

/** The advice when a directory cannot be used as it is. */
export const MOVE_AWAY =
  'move the whole directory away to rejoin with the data of the other replicas, which loses the updates that only this replica holds';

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
  throw new FatalError(`${paths.groups} is damaged again just after it was rebuilt`);
}

/** Returns null after replacing a damaged database. The caller then opens it again. */
async function openOnce(paths: GroupPaths, init: GroupLogInit): Promise<OpenedGroups | null> {
  const exists = await holdsDatabase(paths.groups);
  if (!exists && !init.create) {
    throw new FatalError(
      `the update log in ${paths.groups} is missing: put it back, or ${MOVE_AWAY}`,
    );
  }
  await makeDirectory(paths.groups);
  // LevelDB rewrites its files while it opens: links keep them as they were.
  await linkFiles(paths.groups, paths.opening);
  const { level, unopenable } = await openOrSalvage(paths, !exists);
  try {
    const note = await readJsonEntry<DamageNote>(level, DAMAGE_KEY);
    const expected = note === null ? init.writtenAtLeast : 0;
    // Without this entry, trimmed groups count as damage.
    const trimmed = (await readJsonEntry<number>(level, TRIMMED_KEY)) ?? 0;
    const { lastGroup, wrong } = await verify(level, trimmed, expected);
    if (wrong === null && unopenable === null) {
      await rm(paths.opening, { recursive: true });
      const damage = note && (await describeDamage(paths, level, note));
      return { level, trimmed, lastGroup, damage };
    }
    const reason =
      unopenable === null
        ? `${wrong}`
        : `${wrong ?? 'no group is known to be lost'}; damaged files of LevelDB: ${unopenable}`;
    const movedTo = await freshFolder(paths.folder);
    const remains = { level, scanned: await scanFiles(paths.opening), trimmed, expected };
    await rebuild(remains, paths, { reason, movedTo: basename(movedTo) }, note);
    await level.close();
    await replaceGroups(paths, movedTo);
    return null;
  } catch (error) {
    await level.close();
    throw error;
  }
}

/** Opens the database, or else a repaired copy. `unopenable` gives the reason for the repair. */
async function openOrSalvage(
  paths: GroupPaths,
  create: boolean,
): Promise<{ level: Level; unopenable: string | null }> {
  const damagedTables = await findDamagedTables(paths.groups);
  const [first] = damagedTables;
  if (first !== undefined) {
    const level = await openRepaired(paths, damagedTables);
    return { level, unopenable: `${first.name}: ${first.damage}` };
  }
  try {
    return { level: await openLevel(paths.groups, create), unopenable: null };
  } catch (error) {
    if (!isDamaged(error)) throw error;
    return { level: await openRepaired(paths, []), unopenable: reasonOf(error) };
  }
}

interface DamagedTable {
  readonly name: string;
  readonly damage: string;
}

/** LevelDB trusts its table files, and a corrupt one would crash the process. */
async function findDamagedTables(folder: string): Promise<DamagedTable[]> {
  const found: DamagedTable[] = [];
  for (const name of await readdir(folder)) {
    const isTable = name.endsWith('.ldb');
    const damage = isTable ? findTableDamage(await readFile(join(folder, name))) : null;
    if (damage !== null) found.push({ name, damage });
  }
  return found;
}

/** Lets LevelDB save what it can from all other files, on a copy: a repair may fail half-way. */
async function openRepaired(paths: GroupPaths, without: readonly DamagedTable[]): Promise<Level> {
  await linkFiles(paths.opening, paths.repaired);
  for (const { name } of without) await rm(join(paths.repaired, name));
  await ClassicLevel.repair(paths.repaired);
  return openLevel(paths.repaired, false);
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

/** Builds a new database from all intact groups. `earlier` is the note of damage that no append has cleared yet. */
async function rebuild(
  { level: damaged, scanned, expected, ...remains }: Remains,
  paths: GroupPaths,
  cause: Pick<DamageNote, 'reason' | 'movedTo'>,
  earlier: DamageNote | null,
): Promise<void> {
  await rm(paths.rebuilt, { recursive: true, force: true });
  const level = await openLevel(paths.rebuilt, true);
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
    const note = { ...cause, firstGroup, lastGroup, groupsLost };
    await level.put(DAMAGE_KEY, encodeNote(note), { sync: true });
  } finally {
    await level.close();
  }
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
// 2. Move the original files to `damaged-DATE`.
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

/** Whether the folder has LevelDB's CURRENT file or any data file. */
async function holdsDatabase(folder: string): Promise<boolean> {
  if (!existsSync(folder)) return false;
  const names = await readdir(folder);
  return names.some((name) => name === 'CURRENT' || /\.(?:log|ldb)$/.test(name));
}

/** Puts `groups.rebuilt` in the place of `groups`, and the files as they were into `movedTo`. */
async function replaceGroups(paths: GroupPaths, movedTo: string): Promise<void> {
  await renameWithRetries(paths.opening, join(movedTo, basename(paths.groups)));
  await syncDirectory(movedTo);
  await renameWithRetries(paths.groups, paths.discarded);
  await renameWithRetries(paths.rebuilt, paths.groups);
  await syncDirectory(paths.folder);
  for (const leftover of [paths.discarded, paths.repaired]) {
    await rm(leftover, { recursive: true, force: true });
  }
}

/** Completes an interrupted replacement, and deletes temporary folders. */
async function finishReplacement(paths: GroupPaths): Promise<void> {
  if (!existsSync(paths.groups) && existsSync(paths.rebuilt)) {
    await renameWithRetries(paths.rebuilt, paths.groups);
    await syncDirectory(paths.folder);
  }
  for (const leftover of [paths.opening, paths.repaired, paths.rebuilt, paths.discarded]) {
    await rm(leftover, { recursive: true, force: true });
  }
}

/** Hard-links a database's files, which preserves them when LevelDB replaces them. */
async function linkFiles(from: string, to: string): Promise<void> {
  await rm(to, { recursive: true, force: true });
  await mkdir(to);
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const { name } = entry;
    if (name === 'LOCK' || !entry.isFile()) continue;
    // Not every file system has links.
    await link(join(from, name), join(to, name)).catch(() =>
      copyFile(join(from, name), join(to, name)),
    );
  }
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
