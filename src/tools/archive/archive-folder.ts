/**
 * The files of an archive: a backup, the batches of the change feed after that backup, and an index. Batches are appended
 * to segments, each with a checksum that continues the previous checksum. Replacing the index commits them, so bytes
 * beyond the index's lengths are left over from a crash, and missing bytes are damage.
 */

import { constants, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { FatalError, HearsayError } from '../../base/errors.js';
import {
  hasCode,
  isUnfinished,
  openDirectoryOfFiles,
  syncDirectory,
  writeFileAtomically,
} from '../../platform/files/atomic-file.js';
import { keepOthersOutOf, PRIVATE_FILE } from '../../platform/files/private-files.js';
import { flushData } from '../../platform/files/flush.js';
import { readAt, writeAt } from '../../platform/files/file-bytes.js';
import { lockFolder } from '../../platform/journal/level-database.js';
import { reasonOf } from '../../platform/files/remedies.js';

/** The version of the index and the segments. */
const FORMAT = 1;
/** Sorts first, so that a tool that copies a growing archive in order copies all that the index names. */
const INDEX = 'archive';
const INDEX_FORM = /^hearsay archive (\d{1,6}) (\d+)\n(.*)$/s;
const BACKUP = 'base.hearsay';
const OWN_NAMES = [BACKUP, 'lock', 'lost+found'];

/** A full segment never changes again, which keeps incremental copies cheap. */
const SEGMENT_BYTES = 64 * 1024 * 1024;
/** The length and the checksum of a batch. */
const FRAME_BYTES = 8;

export interface ArchivePosition {
  /** The feed continues at this cursor. */
  readonly cursor: string;
  /** The archive holds all updates that were acknowledged before this time. */
  readonly completeMs: number;
  /** How the members' machines have rounded so far (rule A35). */
  readonly arithmetics?: readonly string[];
  /** The versions of the service that members have served with, ascending (rule N23). */
  readonly versions?: readonly ServedVersion[];
}

export interface ServedVersion {
  readonly version: number;
  /** A member had served with the version before this time. */
  readonly byMs: number;
}

export interface ArchiveIndex extends ArchivePosition {
  readonly backupHash: string;
  /** The committed length of each segment. */
  readonly segments: readonly number[];
  /** The checksum of the last batch. */
  readonly sum: number;
}

export interface StoredBatch {
  readonly bytes: Uint8Array;
  readonly file: string;
}

export const backupFileIn = (folder: string): string => join(folder, BACKUP);

const segmentFile = (folder: string, index: number): string =>
  join(folder, `changes-${String(index + 1).padStart(6, '0')}`);

export const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

export const archiveFault = (file: string, fault: string): HearsayError =>
  new HearsayError('INVALID', `${file} ${fault}: copy the archive again, or use another archive`);

/** Throws HearsayError INVALID unless `folder` has an intact index. */
export function readIndex(folder: string): ArchiveIndex {
  const file = join(folder, INDEX);
  if (!existsSync(file)) {
    if (existsSync(segmentFile(folder, 0))) throw archiveFault(file, 'is missing');
    const message = `${folder} is a folder, but no archive: name a backup file, or a folder that "hearsay archive" writes`;
    throw new HearsayError('INVALID', message);
  }
  const [, format, sum, json = ''] = INDEX_FORM.exec(readText(file)) ?? [];
  if (Number(format) > FORMAT) {
    throw new HearsayError('INVALID', `${file} has format ${format}: upgrade hearsay to read it`);
  }
  if (Number(format) !== FORMAT || Number(sum) !== crc32(json))
    throw archiveFault(file, 'is damaged');
  return JSON.parse(json) as ArchiveIndex;
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (cause) {
    throw unreadable(file, cause);
  }
}

const unreadable = (file: string, cause: unknown): FatalError =>
  new FatalError(`cannot read ${file}: ${reasonOf(cause)}`, { cause });

function indexText(index: ArchiveIndex): string {
  const json = `${JSON.stringify(index)}\n`;
  return `hearsay archive ${FORMAT} ${crc32(json)}\n${json}`;
}

type FileFault = readonly [file: string, fault: string];

const sizeOf = (file: string): number | undefined =>
  statSync(file, { throwIfNoEntry: false })?.size;

/** Finds a file that is missing or too short. Reads no content. */
function faultyFile(
  folder: string,
  segments: readonly number[],
  backupBytes = 0,
): FileFault | null {
  const lengths = [backupBytes, ...segments];
  for (const [at, length] of lengths.entries()) {
    const file = at === 0 ? backupFileIn(folder) : segmentFile(folder, at - 1);
    const size = sizeOf(file);
    if (size === undefined)
      return [file, at === 0 ? 'is missing' : 'is missing, so the archive has a gap'];
    if (size < length) return [file, `is cut off after ${size} of ${length} bytes`];
  }
  return null;
}

/** Throws HearsayError INVALID if a file is missing or a segment is too short. */
function expectFiles(folder: string, { segments }: ArchiveIndex): void {
  const found = faultyFile(folder, segments);
  if (found !== null) throw archiveFault(...found);
}

/** Yields the committed batches, also while the archive grows. Throws HearsayError INVALID naming a damaged file. */
export async function* readBatches(
  folder: string,
  index: ArchiveIndex,
): AsyncGenerator<StoredBatch> {
  expectFiles(folder, index);
  let sum = crc32(index.backupHash);
  for (const [at, length] of index.segments.entries()) {
    const file = segmentFile(folder, at);
    const handle = await open(file, 'r').catch((cause: unknown) => {
      throw unreadable(file, cause);
    });
    try {
      for (let position = 0; position < length;) {
        const frame = Buffer.alloc(FRAME_BYTES);
        frame.set(readAt(handle.fd, position, FRAME_BYTES));
        const end = position + FRAME_BYTES + frame.readUInt32BE(0);
        const bytes =
          end > length ? null : readAt(handle.fd, position + FRAME_BYTES, frame.readUInt32BE(0));
        if (bytes !== null) sum = crc32(bytes, sum);
        if (bytes === null || sum !== frame.readUInt32BE(4)) {
          throw archiveFault(file, `is damaged at byte ${position}`);
        }
        yield { bytes, file };
        position = end;
      }
    } catch (error) {
      throw hasCode(error, 'EIO', 'EISDIR') ? unreadable(file, error) : error;
    } finally {
      await handle.close();
    }
  }
  if (sum !== index.sum) throw archiveFault(join(folder, INDEX), 'belongs to other segments');
}

/** The only writer of an archive. After a failed write, repeat the call with the same arguments. */
export class ArchiveWriter {
  readonly folder: string;
  readonly close: () => Promise<void>;
  readonly #segmentBytes: number;
  #index: ArchiveIndex | null = null;
  /** The text of the last index whose write began. The disk may have it although the write failed. */
  #attempted = '';
  #backupBytes: number | undefined;

  /** Rejects with FatalError if another process writes the archive, and with INVALID if the folder has other content. */
  static async open(folder: string, segmentBytes = SEGMENT_BYTES): Promise<ArchiveWriter> {
    const isBegun = (): boolean =>
      existsSync(join(folder, INDEX)) || existsSync(segmentFile(folder, 0));
    if (!isBegun()) expectUnused(folder);
    const writer = new ArchiveWriter(folder, await lockFolder(folder), segmentBytes);
    try {
      if (isBegun()) {
        writer.#index = readIndex(folder);
        expectFiles(folder, writer.#index);
        writer.#backupBytes = sizeOf(backupFileIn(folder));
      }
      await openDirectoryOfFiles(folder);
      keepOthersOutOf(folder);
      return writer;
    } catch (error) {
      await writer.close();
      throw error;
    }
  }

  private constructor(folder: string, unlock: () => Promise<void>, segmentBytes: number) {
    this.folder = folder;
    this.close = unlock;
    this.#segmentBytes = segmentBytes;
  }

  /** Null until `begin` has committed the backup. */
  get index(): ArchiveIndex | null {
    return this.#index;
  }

  /** Commits the backup, which must be durable at `backupFileIn`. */
  begin(backupHash: string, position: ArchivePosition): Promise<void> {
    this.#backupBytes = sizeOf(backupFileIn(this.folder));
    return this.#commit({ backupHash, segments: [], sum: crc32(backupHash), ...position });
  }

  /** Appends batches and moves the position, atomically and durably. */
  async append(batches: readonly Uint8Array[], position: ArchivePosition): Promise<void> {
    const index = this.expectIntact();
    if (batches.length === 0) return this.#commit({ ...index, ...position });
    let { sum } = index;
    const bytes = Buffer.concat(
      batches.flatMap((batch) => {
        sum = crc32(batch, sum);
        const frame = Buffer.alloc(FRAME_BYTES);
        frame.writeUInt32BE(batch.length, 0);
        frame.writeUInt32BE(sum, 4);
        return [frame, batch];
      }),
    );
    const last = index.segments.at(-1);
    const start = last === undefined || last >= this.#segmentBytes ? 0 : last;
    const full = start === 0 ? index.segments : index.segments.slice(0, -1);
    const file = await open(
      segmentFile(this.folder, full.length),
      constants.O_WRONLY | (start === 0 ? constants.O_CREAT : 0),
      PRIVATE_FILE,
    );
    try {
      writeAt(file.fd, start, bytes);
      await file.truncate(start + bytes.length);
      await flushData(file);
    } finally {
      await file.close();
    }
    if (start === 0) await syncDirectory(this.folder);
    await this.#commit({ ...index, ...position, segments: [...full, start + bytes.length], sum });
  }

  /** Throws FatalError if another program has removed or shortened a file, or has changed the index. */
  expectIntact(): ArchiveIndex {
    const index = this.#expectOwnIndex();
    const found = faultyFile(this.folder, index.segments, this.#backupBytes);
    if (found === null) return index;
    const remedy = 'this archive cannot be restored, so start a new one in another folder';
    throw new FatalError(`${found.join(' ')}: ${remedy}`);
  }

  /** The lock does not reach another machine on every network file system. */
  #expectOwnIndex(): ArchiveIndex {
    const found = readText(join(this.folder, INDEX));
    const index = this.#index;
    if (index !== null && (found === indexText(index) || found === this.#attempted)) return index;
    throw new FatalError(`another process has written to ${this.folder}: run only one archiver`);
  }

  async #commit(index: ArchiveIndex): Promise<void> {
    this.#attempted = indexText(index);
    await writeFileAtomically(join(this.folder, INDEX), [Buffer.from(this.#attempted)]);
    this.#index = index;
  }
}

function expectUnused(folder: string): void {
  const other = readdirSync(folder).find(
    (name) =>
      !OWN_NAMES.includes(name) && !(isUnfinished(name) && /^(archive|base|hearsay)/.test(name)),
  );
  if (other === undefined) return;
  const message = `${folder} holds ${other} and no archive: choose a new or empty folder`;
  throw new HearsayError('INVALID', message);
}
