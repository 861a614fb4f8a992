/**
 * Reads and atomically writes whole files: a file is written under a temporary name, flushed, then renamed. A
 * checked file has a checksum of its content and label, which detects both a flipped bit and a wrong name.
 */

import type { Stats } from 'node:fs';
import {
  type FileHandle,
  mkdir,
  open,
  readdir,
  readlink,
  realpath,
  rename,
  rm,
  stat,
} from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { crc32 } from 'node:zlib';
import { isError } from '../../base/any-realm.js';
import { type ByteSource, piecesOf, rangeOf } from '../../base/byte-source.js';
import { LIMITS } from '../../base/limits.js';
import { fileBytes, writeAt } from './file-bytes.js';
import { flush, flushData } from './flush.js';
import { PRIVATE_FILE, PRIVATE_FOLDER, privateMode } from './private-files.js';
import { isBadSector } from './readable-bytes.js';

/** The suffix of a temporary name. */
const UNFINISHED_SUFFIX = '.unfinished';

const MAGIC = Buffer.from('hearsay1');
const HEADER_BYTES = MAGIC.length + 4;

/** One flush of gigabytes would hold up every journal on the same disk. */
const FLUSH_BYTES = 32 * 1024 * 1024;

/** The longest pause between two attempts of a rename. */
const LONGEST_PAUSE_MS = 100;

export type CheckedContent =
  | { readonly kind: 'absent' }
  | { readonly kind: 'whole'; readonly bytes: ByteSource }
  | { readonly kind: 'damaged'; readonly reason: string };

/**
 * Replaces a file by `parts`, durably once the promise resolves. As with a write in place, a symbolic link is
 * followed, and the file keeps its owner and group. `finalHeader` overwrites the first bytes at the end, so that a
 * checksum needs no second pass. `finalName` may then choose another file, which leaves the first unchanged.
 */
export async function writeFileAtomically(
  name: string,
  parts: Parts,
  finalHeader?: () => Uint8Array,
  finalName = (path: string): string => path,
): Promise<void> {
  // This also rejects a loop of links.
  const replaced = await statIfExists(name);
  const path = await followLinks(name);
  const unfinished = `${path}.${process.pid}${UNFINISHED_SUFFIX}`;
  try {
    const file = await open(unfinished, 'w', PRIVATE_FILE);
    try {
      if (replaced !== null) await copyAccess(replaced, file);
      await writePieces(file, parts);
      if (finalHeader !== undefined) writeAt(file.fd, 0, finalHeader());
      await flush(file);
    } finally {
      await file.close();
    }
    await renameWithRetries(unfinished, finalName(path));
  } catch (error) {
    await rm(unfinished, { force: true });
    throw error;
  }
  await syncDirectory(dirname(path));
}

/** Renames a file or folder. On Windows a rename fails while a virus scanner or the indexer has the file open. */
export async function renameWithRetries(from: string, to: string): Promise<void> {
  const endsAtMs = performance.now() + LIMITS.renameRetryMs;
  for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
    try {
      return await rename(from, to);
    } catch (error) {
      const mayBeInUse = process.platform === 'win32' && hasCode(error, 'EPERM', 'EACCES', 'EBUSY');
      if (!mayBeInUse || performance.now() >= endsAtMs) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** Sources in their order, which may still be arriving. */
export type Parts = Iterable<ByteSource> | AsyncIterable<ByteSource>;

export async function* streamOf(parts: Parts): AsyncGenerator<Uint8Array> {
  for await (const part of parts) yield* piecesOf([part]);
}

async function writePieces(file: FileHandle, parts: Parts): Promise<void> {
  let unflushed = 0;
  for await (const piece of streamOf(parts)) {
    await file.writeFile(piece);
    unflushed += piece.length;
    if (unflushed < FLUSH_BYTES) continue;
    await flushData(file);
    unflushed = 0;
  }
}

/** Makes a handler of rejections that returns `fallback` if a file does not exist. */
export const ifMissing =
  <Fallback>(fallback: Fallback) =>
  (error: unknown): Fallback => {
    if (hasCode(error, 'ENOENT')) return fallback;
    throw error;
  };

export const statIfExists = (path: string): Promise<Stats | null> =>
  stat(path).catch(ifMissing(null));

/** Unlike `realpath`, this follows a link whose target does not exist yet. */
async function followLinks(path: string): Promise<string> {
  const target = await readlink(path).catch(() => null);
  return target === null ? path : followLinks(resolve(await realpath(dirname(path)), target));
}

/** Only root may give a file away, and some file systems have no modes. The file then grants less, never more. */
async function copyAccess({ uid, gid, mode }: Stats, file: FileHandle): Promise<void> {
  const keepsGroup = await file
    .chown(uid, gid)
    .catch(() => file.chown(-1, gid))
    .then(
      () => true,
      () => false,
    );
  await file.chmod(privateMode(mode) & (keepsGroup ? 0o770 : 0o700)).catch(() => {});
}

/** Writes `parts`, one after the other, under a checksum; `label` says what they are (`snapshot 12`). */
export async function writeCheckedFile(
  path: string,
  label: string,
  ...parts: readonly ByteSource[]
): Promise<void> {
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  function* summing(): Generator<Uint8Array> {
    yield header;
    let sum = crc32(label);
    for (const piece of piecesOf(parts)) {
      sum = crc32(piece, sum);
      yield piece;
    }
    header.writeUInt32BE(sum, MAGIC.length);
  }
  await writeFileAtomically(path, summing(), () => header);
}

/** Verifies what {@link writeCheckedFile} wrote under the same label. */
export async function readCheckedFile(path: string, label: string): Promise<CheckedContent> {
  try {
    const file = openCheckedFile(path, label);
    if (file === null) return { kind: 'absent' };
    const reason = await file.findDamage();
    return reason === null ? { kind: 'whole', bytes: file.bytes } : { kind: 'damaged', reason };
  } catch (error) {
    if (!isBadSector(error)) throw error;
    return { kind: 'damaged', reason: 'the disk cannot read a sector' };
  }
}

export interface UnverifiedFile {
  readonly bytes: ByteSource;
  /** Reads the whole file. Returns null if it is intact. */
  findDamage(): Promise<string | null>;
}

/** Returns null if the file does not exist. */
export function openCheckedFile(path: string, label: string): UnverifiedFile | null {
  let content: ByteSource;
  try {
    content = fileBytes(path);
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return null;
    throw error;
  }
  const header = Buffer.from(content.subarray(0, HEADER_BYTES));
  const bytes = rangeOf(content, HEADER_BYTES);
  return {
    bytes,
    async findDamage() {
      if (header.length < HEADER_BYTES || !header.subarray(0, MAGIC.length).equals(MAGIC)) {
        return 'it has no hearsay file header';
      }
      let sum = crc32(label);
      await forEachPiece([bytes], (piece) => {
        sum = crc32(piece, sum);
      });
      return sum === header.readUInt32BE(MAGIC.length) ? null : 'its checksum is wrong';
    },
  };
}

/**
 * Durably creates a private directory and its missing parents. Node's recursive mkdir is avoided because it loops
 * forever below /proc.
 */
export async function makeDirectory(path: string): Promise<void> {
  const missing: string[] = [];
  let existing = resolve(path);
  while (!(await isDirectory(existing))) {
    missing.unshift(existing);
    existing = dirname(existing);
  }
  // A process may have been killed between creating that directory and this sync.
  await syncDirectory(dirname(existing)).catch((error: unknown) => {
    // The parent may be closed to this user, or on a file system without syncs.
    if (hasCode(error, 'EIO', 'ENOSPC')) throw error;
  });
  for (const directory of missing) {
    await mkdir(directory, PRIVATE_FOLDER).catch((error: unknown) => {
      if (!hasCode(error, 'EEXIST')) throw error;
    });
    await syncDirectory(dirname(directory));
  }
}

/** Returns false if the path does not exist. Throws if it is not a directory. */
async function isDirectory(path: string): Promise<boolean> {
  try {
    if ((await stat(path)).isDirectory()) return true;
  } catch (error) {
    // ENOTDIR: a parent is not a directory, and a later call will name it.
    if (hasCode(error, 'ENOENT', 'ENOTDIR')) return false;
    throw error;
  }
  throw new Error(`${path} is not a directory`);
}

/** Creates `path` if it is missing, and settles what a crash has left in it. */
export async function openDirectoryOfFiles(path: string): Promise<void> {
  await makeDirectory(path);
  await settleAfterCrash(path);
}

/** Deletes temporary files, and makes a rename durable whose process was killed before its sync. */
export async function settleAfterCrash(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.isFile() && isUnfinished(entry.name))
      await rm(join(folder, entry.name), { force: true });
  }
  await syncDirectory(folder);
}

export const isUnfinished = (name: string): boolean => name.endsWith(UNFINISHED_SUFFIX);

/** Makes names that were added, renamed or removed in a directory durable. */
export async function syncDirectory(path: string): Promise<void> {
  // Windows cannot open a directory, and persists names without a sync.
  if (process.platform === 'win32') return;
  const directory = await open(path, 'r');
  try {
    await flush(directory);
  } finally {
    await directory.close();
  }
}

/** Whether `error` is a system error with one of these codes, such as `ENOENT`. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return isError(error) && 'code' in error && codes.includes(String(error.code));
}

/** Reads sources to their end, and lets the event loop run between pieces. */
export async function forEachPiece(
  sources: readonly ByteSource[],
  use: (piece: Uint8Array) => void,
): Promise<void> {
  for (const piece of piecesOf(sources)) {
    use(piece);
    await new Promise((resolve) => setImmediate(resolve));
  }
}
