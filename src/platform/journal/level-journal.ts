/**
 * The journal on disk; src/server/storage/DESIGN.md shows its layout. An acknowledged group is either recovered or
 * reported as lost. Opening verifies every group, and compares their count with the tail mark and the snapshots.
 */

import { closeSync, constants, fsync, openSync, readSync, writeSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { assert } from '../../base/assert.js';
import { wholeOf } from '../../base/byte-source.js';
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
import { MOVE_AWAY, openGroups } from './group-recovery.js';
import { lockFolder } from './level-database.js';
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
    if (log.damage !== null) await snapshots.moveAway(log.damage.firstGroup, log.damage.movedTo);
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
      if (process.platform === 'darwin') await tail.flushDrive();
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
    throw new FatalError(`${what}: ${MOVE_AWAY}`, { damage: { what, key } });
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

// The tail mark stores the newest group's number outside LevelDB, which silently drops a damaged end of its log.
// Fewer groups than the mark means that acknowledged groups are lost. The mark is written after the group is
// durable, and needs no flush: after a power failure it may be too low, but never too high.

const NUMBER_BYTES = 8;
const MARK_BYTES = NUMBER_BYTES + 4;

export class TailMark {
  readonly #file: number;
  readonly #buffer = Buffer.alloc(MARK_BYTES);

  /** Opens the file at `path`, or makes it. */
  constructor(path: string) {
    // Neither of the usual flags does "read and write in place, make when missing".
    this.#file = openSync(path, constants.O_RDWR | constants.O_CREAT);
  }

  /** Returns the last number written, or 0 if the mark is missing or corrupt. */
  read(): number {
    const length = readSync(this.#file, this.#buffer, 0, MARK_BYTES, 0);
    if (length !== MARK_BYTES) return 0;
    return this.#buffer.readUInt32BE(NUMBER_BYTES) === this.#checksum()
      ? Number(this.#buffer.readBigUInt64BE(0))
      : 0;
  }

  /** A synchronous write into the page cache: a few microseconds, less than handing it to a thread. */
  write(number: number): void {
    this.#buffer.writeBigUInt64BE(BigInt(number));
    this.#buffer.writeUInt32BE(this.#checksum(), NUMBER_BYTES);
    writeSync(this.#file, this.#buffer, 0, MARK_BYTES, 0);
  }

  /** Flushes the drive's cache. On macOS Node's fsync does this (F_FULLFSYNC), but LevelDB's does not. */
  flushDrive(): Promise<void> {
    return new Promise((resolve, reject) => {
      fsync(this.#file, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  close(): void {
    closeSync(this.#file);
  }

  #checksum(): number {
    return crc32(this.#buffer.subarray(0, NUMBER_BYTES));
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
