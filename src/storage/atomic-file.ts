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

/** The suffix of a temporary name. */
const UNFINISHED_SUFFIX = '.unfinished';

const MAGIC = Buffer.from('hearsay1');
const HEADER_BYTES = MAGIC.length + 4;

export type CheckedContent =
  | { readonly kind: 'absent' }
  | { readonly kind: 'whole'; readonly bytes: Uint8Array }
  | { readonly kind: 'damaged'; readonly reason: string };

/**
 * Replaces a file by `parts`, durably once the promise resolves. As with a write in place, a symbolic link is
 * followed, and the file keeps its owner and mode.
 */
export async function writeFileAtomically(
  name: string,
  parts: Iterable<Uint8Array>,
): Promise<void> {
  // This also rejects a loop of links.
  const replaced = await statIfExists(name);
  const path = await followLinks(name);
  const unfinished = `${path}.${process.pid}${UNFINISHED_SUFFIX}`;
  try {
    const file = await open(unfinished, 'w', replaced === null ? 0o666 : 0o600);
    try {
      if (replaced !== null) await copyAccess(replaced, file);
      for (const part of parts) await file.writeFile(part);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(unfinished, path);
  } catch (error) {
    await rm(unfinished, { force: true });
    throw error;
  }
  await syncDirectory(dirname(path));
}

export const statIfExists = (path: string): Promise<Stats | null> =>
  stat(path).catch((error: unknown) => {
    if (hasCode(error, 'ENOENT')) return null;
    throw error;
  });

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
  await file.chmod(mode & (keepsGroup ? 0o777 : 0o707)).catch(() => {});
}

/** Writes `parts`, one after the other, under a checksum; `label` says what they are (`snapshot 12`). */
export async function writeCheckedFile(
  path: string,
  label: string,
  ...parts: readonly Uint8Array[]
): Promise<void> {
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeUInt32BE(await checksum(label, parts), MAGIC.length);
  await writeFileAtomically(path, [header, ...parts]);
}

/** Reads what {@link writeCheckedFile} wrote under the same label. */
export async function readCheckedFile(path: string, label: string): Promise<CheckedContent> {
  let content: Buffer;
  try {
    content = await readWholeFile(path);
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return { kind: 'absent' };
    throw error;
  }
  if (content.length < HEADER_BYTES || !content.subarray(0, MAGIC.length).equals(MAGIC)) {
    return { kind: 'damaged', reason: 'it has no hearsay file header' };
  }
  const bytes = content.subarray(HEADER_BYTES);
  if (content.readUInt32BE(MAGIC.length) !== (await checksum(label, [bytes]))) {
    return { kind: 'damaged', reason: 'its checksum is wrong' };
  }
  return { kind: 'whole', bytes };
}

/**
 * Durably creates a directory and its missing parents. Node's recursive mkdir is avoided because it loops forever
 * below /proc.
 */
export async function makeDirectory(path: string, mode = 0o777): Promise<void> {
  const missing: string[] = [];
  let existing = resolve(path);
  while (!(await isDirectory(existing))) {
    missing.unshift(existing);
    existing = dirname(existing);
  }
  for (const directory of missing) {
    await mkdir(directory, mode).catch((error: unknown) => {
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

/** Creates `path` if it is missing, and deletes temporary files left by a crash. */
export async function openDirectoryOfFiles(path: string): Promise<void> {
  await makeDirectory(path);
  for (const name of await readdir(path)) {
    if (isUnfinished(name)) await rm(join(path, name));
  }
}

export const isUnfinished = (name: string): boolean => name.endsWith(UNFINISHED_SUFFIX);

/** Makes names that were added, renamed or removed in a directory durable. */
export async function syncDirectory(path: string): Promise<void> {
  // Windows cannot open a directory, and persists names without a sync.
  if (process.platform === 'win32') return;
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

/** Whether `error` is a system error with one of these codes, such as `ENOENT`. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}

/** One slice takes a few milliseconds to checksum. */
const SLICE_BYTES = 4 * 1024 * 1024;

/** Sums large parts in slices, so that the event loop runs meanwhile. */
async function checksum(label: string, parts: readonly Uint8Array[]): Promise<number> {
  let sum = crc32(label);
  for (const part of parts) {
    for (let at = 0; at < part.length; at += SLICE_BYTES) {
      if (at > 0) await new Promise((resolve) => setImmediate(resolve));
      sum = crc32(part.subarray(at, at + SLICE_BYTES), sum);
    }
  }
  return sum;
}

const READ_BYTES = 64 * 1024 * 1024;

/** Reads a file or a pipe to its end. Node's `readFile` rejects files above 2 GiB. */
export async function readWholeFile(path: string): Promise<Buffer> {
  const file = await open(path, 'r');
  try {
    const stats = await file.stat();
    // `readFile` checks the size of regular files only.
    if (!stats.isFile()) return await file.readFile();
    const content = Buffer.allocUnsafeSlow(stats.size);
    let done = 0;
    while (done < content.length) {
      const length = Math.min(READ_BYTES, content.length - done);
      const { bytesRead } = await file.read(content, done, length);
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return content.subarray(0, done);
  } finally {
    await file.close();
  }
}
