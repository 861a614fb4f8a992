/**
 * Opens the log of a store in a folder, and verifies every record. After damage or a torn write, a new database replaces
 * the old one. So it does for the log of an earlier release, which has no checksums.
 */

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import {
  ifMissing,
  makeDirectory,
  settleAfterCrash,
  syncDirectory,
  writeFileAtomically,
} from '../../platform/files/atomic-file.js';
import { readAroundBadSectors } from '../../platform/files/readable-bytes.js';
import { contentsOf } from '../../platform/journal/level-files.js';
import {
  destroyLevel,
  expectUnused,
  type Level,
  lockFolder,
  openLevel,
} from '../../platform/journal/level-database.js';
import { openRepairedCopy } from '../../platform/journal/level-repair.js';
import { FIRST, keyAt, SPARE } from './folder-keys.js';
import { type Change, checkFolder, put, valuesIn, writeDurably } from './folder-level.js';
import {
  EMPTY_OUTLINE,
  encodeRecord,
  type FolderRecord,
  type Outline,
  outlineAfter,
  recordsIn,
} from './folder-records.js';
import { entryText, readEntry, summaryText } from '../log/format.js';
import { salvageState } from '../log/salvage.js';
import { closing } from './row-platform.js';

/** Has the outline of the last record, because LevelDB silently drops a damaged end of its log. No earlier release has this file. */
export const TAIL_FILE = 'tail';
/** Has all records while the database is being replaced. */
const SALVAGED_FILE = 'salvaged';
const REPAIRED_FOLDER = 'repaired';

/** One bad sector must not hit both a summary and its spare. */
const SPARE_PADDING = Buffer.alloc(4096, ' ');

export interface OpenedLog {
  readonly level: Level;
  readonly first: number;
  readonly end: Outline;
}

export const encodeEnd = (outline: Outline): Buffer =>
  encodeRecord({ role: 'end', outline, writtenFrom: outline.position, text: '' });

/** Returns the changes that store a record. A summary begins the log, and has a spare. */
export function changesFor(record: FolderRecord): Change[] {
  const { role, outline, text } = record;
  const own = put(keyAt(outline.position), encodeRecord(record));
  if (role === 'entry') return [own];
  const entry = orElse(() => readEntry(text), null);
  const outbox = entry?.kind === 'summary' ? entryText({ ...entry, answers: [] }) : text;
  const spare = Buffer.concat([
    encodeRecord({ ...record, role: 'spare', text: outbox }),
    SPARE_PADDING,
  ]);
  return [put(SPARE, spare), put(FIRST, String(outline.position)), own];
}

export async function openCheckedLog(folder: string): Promise<OpenedLog> {
  return (await openIfIntact(folder)) ?? replaceDatabase(folder);
}

async function openIfIntact(folder: string): Promise<OpenedLog | null> {
  const { fault, hasManifest, isEmpty, hasBrokenLog, unlisted } = await checkFolder(folder);
  const isSound =
    fault === null && (hasManifest || isEmpty) && !hasBrokenLog && unlisted.length === 0;
  if (!isSound || existsSync(join(folder, SALVAGED_FILE))) return null;
  const level = await openLevel(folder, true);
  let opened: OpenedLog | null = null;
  try {
    const found = await valuesIn(level);
    const [tail] = await recordsInFile(folder, TAIL_FILE);
    if (found === null) return null;
    let end = EMPTY_OUTLINE;
    for (const [index, value] of found.values.entries()) {
      const [record] = recordsIn(value);
      if (record?.outline.position !== found.first + index) return null;
      end = record.outline;
    }
    if (end.position < (tail?.outline.position ?? 0)) return null;
    if (tail === undefined) await writeFileAtomically(join(folder, TAIL_FILE), [encodeEnd(end)]);
    return (opened = { level, first: found.first, end });
  } finally {
    if (opened === null) await level.close();
  }
}

async function recordsInFile(folder: string, name: string): Promise<FolderRecord[]> {
  const file = await readAroundBadSectors(join(folder, name)).catch(ifMissing(null));
  return file === null ? [] : [...recordsIn(file.bytes)];
}

async function replaceDatabase(folder: string): Promise<OpenedLog> {
  await expectUnused(folder);
  // LevelDB's own lock lapses while its files are replaced.
  await makeDirectory(join(folder, 'lock'));
  const unlock = await lockFolder(folder);
  try {
    await expectUnused(folder);
    const records = await recoverRecords(folder);
    const end = records.at(-1)?.outline ?? EMPTY_OUTLINE;
    await writeFileAtomically(join(folder, SALVAGED_FILE), records.map(encodeRecord));
    await writeFileAtomically(join(folder, TAIL_FILE), [encodeEnd(end)]);
    await destroyLevel(folder);
    await syncDirectory(folder);
    const level = await openLevel(folder, true);
    try {
      await writeDurably(level, records.flatMap(changesFor));
      await syncDirectory(folder);
      // Such files would keep the texts that `erase` deletes.
      await settleAfterCrash(folder);
      await rm(join(folder, REPAIRED_FOLDER), { recursive: true, force: true });
      await rm(join(folder, SALVAGED_FILE));
      await syncDirectory(folder);
    } catch (error) {
      await level.close();
      throw error;
    }
    return { level, first: records[0]?.outline.position ?? 1, end };
  } finally {
    await unlock();
  }
}

/** Returns a log without gaps. If records are lost, it consists of one new summary. */
async function recoverRecords(folder: string): Promise<FolderRecord[]> {
  const found = [
    ...(await recordsInFile(folder, SALVAGED_FILE)),
    ...(await recordsInFile(folder, TAIL_FILE)),
  ];
  for await (const { bytes } of contentsOf(folder))
    for (const record of recordsIn(bytes)) found.push(record);
  if (found.length === 0 && !existsSync(join(folder, TAIL_FILE))) return readReleasedLog(folder);
  const stored = withoutTornWrite(found);
  const records = latestOf(stored);
  const last = records.at(-1)?.outline ?? EMPTY_OUTLINE;
  // If a crash has torn a summary, the entries that it was to replace are still there.
  const originals = latestOf(stored.filter(({ role }) => role !== 'spare'));
  const first = originals[0]?.role === 'summary' ? originals[0].outline.position : 1;
  const count = originals.filter(({ role }) => role !== 'end').length;
  if (first + count === last.position + 1) return originals;
  const text = summaryText(salvageState(records, Date.now()));
  const position = last.position + 1;
  return [
    { role: 'summary', outline: outlineAfter(last, position, text), writtenFrom: position, text },
  ];
}

/** A power cut may leave any sectors of the last write. If no tail mark follows that write, no caller relies on it. */
function withoutTornWrite(found: readonly FolderRecord[]): readonly FolderRecord[] {
  const lastWrite = found.reduce((last, { writtenFrom }) => Math.max(last, writtenFrom), 0);
  const inLastWrite = found.filter(({ writtenFrom }) => writtenFrom === lastWrite);
  if (inLastWrite.some(({ role }) => role !== 'entry')) return found;
  const positions = new Set(inLastWrite.map(({ outline }) => outline.position));
  let gap = lastWrite;
  while (positions.has(gap)) gap++;
  return found.filter(({ outline }) => outline.position < gap);
}

/** If several records have one position, the earlier role in this list counts. */
const ROLES: readonly FolderRecord['role'][] = ['summary', 'spare', 'entry', 'end'];

/** Sorts the records, and drops those that the newest summary has replaced. The tail mark stays only if it is last. */
function latestOf(found: readonly FolderRecord[]): FolderRecord[] {
  const sorted = found
    .filter(({ outline }) => outline.position > 0)
    // Of two summaries at one position, the later one has the higher count.
    .sort(
      (one, other) =>
        one.outline.position - other.outline.position ||
        other.outline.renumberings - one.outline.renumberings ||
        ROLES.indexOf(one.role) - ROLES.indexOf(other.role),
    )
    .filter(({ outline }, at, all) => outline.position !== all[at - 1]?.outline.position);
  const start = sorted.findLastIndex(({ role }) => role === 'summary' || role === 'spare');
  return sorted.slice(Math.max(start, 0));
}

/** Only LevelDB's checksums cover such a log, so nothing of it can be trusted after damage. */
async function readReleasedLog(folder: string): Promise<FolderRecord[]> {
  const check = await checkFolder(folder);
  const open = (): Promise<Level> =>
    check.hasManifest
      ? openLevel(folder, false)
      : openRepairedCopy(folder, join(folder, REPAIRED_FOLDER), check);
  const level = check.fault === null ? await open() : null;
  const found = level && (await closing(level, valuesIn(level)));
  if (found === null) {
    const remedy = 'save a copy, then delete that folder, which loses its unsent updates';
    throw new Error(`${folder} is damaged: ${remedy}`);
  }
  let outline = EMPTY_OUTLINE;
  return found.values.map((value, index) => {
    const text = value.toString();
    outline = outlineAfter(outline, found.first + index, text);
    const role = index === 0 && found.first > 1 ? 'summary' : 'entry';
    return { role, outline, writtenFrom: outline.position, text };
  });
}
