/**
 * The journal on disk; src/server/storage/DESIGN.md shows its layout. An acknowledged group is either recovered or
 * reported as lost. Opening verifies every group, and compares their count with the tail mark and the snapshots.
 */

import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { assert } from '../../base/assert.js';
import { wholeOf } from '../../base/byte-source.js';
import { REJOIN_CLUSTER } from '../../base/text/damage-remedies.js';
import { FatalError } from '../../base/errors.js';
import type {
  Journal,
  JournalDamage,
  JournalGroup,
  JournalStatistics,
  StoredSnapshot,
} from '../ports/journal.js';
import {
  makeDirectory,
  openDirectoryOfFiles,
  readCheckedFile,
  renameWithRetries,
  syncDirectory,
  writeCheckedFile,
} from '../files/atomic-file.js';
import { reasonOf } from '../files/remedies.js';
import { GroupLog } from './group-log.js';
import { openGroups } from './group-recovery.js';
import { lockFolder } from './level-database.js';
import { TailMark } from './tail-mark.js';
import { JournalWrites } from './writes.js';

const META_KEY = /^[a-z][a-z0-9-]{0,63}$/;

export interface LevelJournalInit {
  readonly folder: string;
  /** Create a missing journal instead of throwing FatalError. */
  readonly create: boolean;
}

interface Parts {
  readonly folder: string;
  readonly log: GroupLog;
  readonly tail: TailMark;
  readonly snapshots: SnapshotFiles;
  readonly unlock: () => Promise<void>;
}

/**
 * Opens the journal in `folder` and verifies all of it.
 * Throws FatalError when another process uses it, when it is missing, or when it cannot be opened.
 */
export async function openLevelJournal({
  folder,
  create,
}: LevelJournalInit): Promise<LevelJournal> {
  // Things that are open so far, to be closed in reverse if the rest fails.
  const opened: (() => Promise<void> | void)[] = [];
  try {
    await makeDirectory(folder);
    const unlock = await lockFolder(folder);
    opened.push(unlock);
    await openDirectoryOfFiles(join(folder, 'metadata'));
    const snapshots = new SnapshotFiles(join(folder, 'snapshots'));
    await snapshots.open();
    const tail = new TailMark(join(folder, 'tail'));
    opened.push(() => tail.close());
    const [newestSnapshot = 0] = await snapshots.numbers();
    const writtenAtLeast = Math.max(tail.read(), newestSnapshot);
    const log = new GroupLog(await openGroups({ folder, create, writtenAtLeast }));
    opened.push(() => log.close());
    if (log.damage !== null) {
      await snapshots.moveAway(log.damage.firstGroup, log.damage.movedTo);
      // The first append deletes the damage note. A crash must not bring back the mark of the lost groups.
      tail.write(log.lastGroup);
      await tail.flush();
    }
    return new LevelJournal({ folder, log, tail, snapshots, unlock });
  } catch (error) {
    for (const close of opened.reverse()) await close();
    if (error instanceof FatalError) throw error;
    const message = `cannot open the journal in ${folder}: ${reasonOf(error)}`;
    throw new FatalError(message, { cause: error });
  }
}

export class LevelJournal implements Journal {
  readonly damage: JournalDamage | null;
  readonly #parts: Parts;
  readonly #writes = new JournalWrites(
    (what, cause) =>
      `cannot write ${what} to ${this.#parts.folder}: ${reasonOf(cause)}; ` +
      'nothing acknowledged is lost: repair the disk or free space, then restart',
  );
  #closing: Promise<void> | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.damage = parts.log.damage;
  }

  get statistics(): JournalStatistics {
    return this.#writes.statistics;
  }

  /** The number of the newest group, 0 = none. */
  get lastGroup(): number {
    return this.#parts.log.lastGroup;
  }

  groups(): AsyncIterable<JournalGroup> {
    return this.#parts.log.groups();
  }

  append(bytes: Uint8Array): Promise<void> {
    const { log, tail } = this.#parts;
    return this.#writes.append(`group ${log.lastGroup + 1}`, bytes.length, async () => {
      await log.append(bytes);
      // On macOS, LevelDB's sync leaves the data in the drive's cache. Node's sync flushes that cache.
      if (process.platform === 'darwin') await tail.flush();
      if (!this.#writes.hasEnded) tail.write(log.lastGroup);
    });
  }

  snapshots(): AsyncIterable<StoredSnapshot> {
    return this.#parts.snapshots.read();
  }

  async saveSnapshot(snapshot: StoredSnapshot): Promise<void> {
    const { log, snapshots } = this.#parts;
    const { throughGroup, bytes } = snapshot;
    assert(throughGroup <= log.lastGroup, `no group ${throughGroup} for a snapshot to hold`);
    await this.#writes.writeFile(`snapshot ${throughGroup}`, bytes.length, () =>
      snapshots.save(snapshot),
    );
  }

  async trim(throughGroup: number): Promise<void> {
    const { log, snapshots } = this.#parts;
    assert(throughGroup <= log.lastGroup, `no group ${throughGroup} to trim`);
    await this.#writes.writeFile(`the removal of groups up to ${throughGroup}`, 0, async () => {
      await log.trim(throughGroup);
      await snapshots.removeBefore(throughGroup);
    });
  }

  /** Throws FatalError when the value is damaged. */
  async readMeta(key: string): Promise<Uint8Array | null> {
    const path = this.#metaPath(key);
    const content = await readCheckedFile(path, `metadata ${key}`);
    if (content.kind !== 'damaged') return content.kind === 'whole' ? wholeOf(content.bytes) : null;
    const what = `${path} is damaged (${content.reason})`;
    const ifAlone = 'if this replica is the whole cluster, delete that file and restart; if not,';
    throw new FatalError(`${what}: ${ifAlone} ${REJOIN_CLUSTER}`, { damage: { what, key } });
  }

  async writeMeta(key: string, value: Uint8Array | null): Promise<void> {
    const path = this.#metaPath(key);
    await this.#writes.writeFile(`metadata ${key}`, value?.length ?? 0, async () => {
      if (value !== null) return writeCheckedFile(path, `metadata ${key}`, value);
      await rm(path, { force: true });
      await syncDirectory(join(this.#parts.folder, 'metadata'));
    });
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.#writes.end(`the journal in ${this.#parts.folder} is closed`);
    const { log, tail, unlock } = this.#parts;
    await log.close();
    tail.close();
    await unlock();
  }

  #metaPath(key: string): string {
    assert(META_KEY.test(key), `metadata key ${key}`);
    return join(this.#parts.folder, 'metadata', key);
  }
}

// Each snapshot is a checked file, named after the last group that it may reflect. A 10 MB snapshot delays appends
// by 24 ms as a file, but by 60 ms in LevelDB. Files also survive damage to the update log.

/** Kept besides the initial snapshot. The older one is the fallback if the newest is damaged. */
const SNAPSHOTS_KEPT = 2;

const FILE_NAME = /^([0-9]{16})\.snapshot$/;

export class SnapshotFiles {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async open(): Promise<void> {
    await openDirectoryOfFiles(this.#folder);
  }

  /** `throughGroup` of all files, newest first. */
  async numbers(): Promise<number[]> {
    const names = await readdir(this.#folder);
    const numbers = names.flatMap((name) => FILE_NAME.exec(name)?.[1] ?? []).map(Number);
    return numbers.sort((a, b) => b - a);
  }

  /** Whole snapshots, newest first; damaged ones are left out. */
  async *read(): AsyncGenerator<StoredSnapshot> {
    for (const throughGroup of await this.numbers()) {
      const content = await readCheckedFile(this.#path(throughGroup), labelOf(throughGroup));
      if (content.kind === 'whole') yield { throughGroup, bytes: content.bytes };
    }
  }

  /** Writes one, then removes all but the initial one and the newest two. */
  async save({ throughGroup, bytes }: StoredSnapshot): Promise<void> {
    await writeCheckedFile(this.#path(throughGroup), labelOf(throughGroup), bytes);
    const later = (await this.numbers()).filter((number) => number > 0);
    for (const old of later.slice(SNAPSHOTS_KEPT)) await rm(this.#path(old));
  }

  async removeBefore(group: number): Promise<void> {
    for (const number of await this.numbers()) if (number < group) await rm(this.#path(number));
  }

  /** Moves snapshots that may reflect `firstGroup` or later groups into another folder. */
  async moveAway(firstGroup: number, to: string): Promise<void> {
    const late = (await this.numbers()).filter((number) => number >= Math.max(firstGroup, 1));
    if (late.length === 0) return;
    // An operator may have deleted that folder after an interrupted start.
    await makeDirectory(to);
    for (const number of late)
      await renameWithRetries(this.#path(number), join(to, fileName(number)));
    await syncDirectory(to);
    await syncDirectory(this.#folder);
  }

  #path(throughGroup: number): string {
    return join(this.#folder, fileName(throughGroup));
  }
}

const fileName = (throughGroup: number) => `${String(throughGroup).padStart(16, '0')}.snapshot`;
const labelOf = (throughGroup: number) => `snapshot ${throughGroup}`;
