/**
 * A backup as one file: a line with the hash of all that follows, a line of JSON that says what it is, then a snapshot as a
 * replica gives it. `tail -n +2 FILE | sha256sum` gives the same hash.
 */

import { open } from 'node:fs/promises';
import { RunningHash } from '../base/digest.js';
import { FatalError, HearsayError, thrownText } from '../base/errors.js';
import { hasCode, readWholeFile, statIfExists, writeFileAtomically } from './atomic-file.js';

const MAGIC = 'hearsay backup';
const FORMAT = 1;
const FIRST_LINE = /^hearsay backup ([0-9]{1,6}) ([0-9a-f]{64})$/;
const LINE_FEED = 0x0a;

/** The longest first line there may be, in bytes. */
const FIRST_LINE_BYTES = 128;

export interface BackupHeader {
  readonly service: string;
  /** Digest of the service's tables. */
  readonly schemaHash: string;
  readonly clusterId: string;
  /** The replica that gave it. */
  readonly replica: string;
  /** ISO 8601. */
  readonly takenAt: string;
  /** `fresh`: all that was acknowledged before is in it; `causal`: too few members answered to know. */
  readonly guarantee: 'causal' | 'fresh';
  /** Bytes of the snapshot. */
  readonly bytes: number;
}

export interface Backup {
  readonly header: BackupHeader;
  readonly snapshot: Uint8Array;
  /** SHA-256 of the file without its first line, in hex. */
  readonly hash: string;
}

/**
 * Writes a backup atomically, and returns its hash. Throws HearsayError INVALID rather than replace a file that is
 * not a backup.
 */
export async function writeBackup(
  path: string,
  header: BackupHeader,
  snapshot: Uint8Array,
): Promise<string> {
  await expectReplaceable(path);
  const { parts, hash } = encodeBackup(header, snapshot);
  await writeFileAtomically(path, parts);
  return hash;
}

export function encodeBackup(
  header: BackupHeader,
  snapshot: Uint8Array,
): { readonly parts: readonly Uint8Array[]; readonly hash: string } {
  const line = Buffer.from(`${JSON.stringify(header)}\n`);
  const hash = hashOf(line, snapshot);
  return { parts: [Buffer.from(`${MAGIC} ${FORMAT} ${hash}\n`), line, snapshot], hash };
}

/** Throws HearsayError INVALID where something else than a backup would be lost. */
export async function expectReplaceable(path: string): Promise<void> {
  const found = await statIfExists(path);
  // `mktemp` makes an empty file.
  if (found === null || (found.isFile() && found.size === 0)) return;
  if (found.isFile() && firstLineOf(await beginningOf(path)) !== null) return;
  const what = found.isFile() ? 'not a backup' : 'not a regular file';
  throw wrong(`${path} is ${what}, so it was not overwritten: choose another name`);
}

/** Reads and checks all of it. Throws HearsayError INVALID, with words that say what is wrong. */
export async function readBackup(path: string): Promise<Backup> {
  const bytes = await readWholeFile(path).catch((error: unknown) => {
    if (hasCode(error, 'ENOENT')) throw wrong(`there is no file ${path}`);
    if (hasCode(error, 'EISDIR')) throw wrong(`${path} is a folder, and a backup is a file`);
    throw new FatalError(`cannot read ${path}: ${thrownText(error)}`, { cause: error });
  });
  return decodeBackup(bytes, path);
}

/** Checks the bytes of a backup like `readBackup`. `path` names them in errors. */
export function decodeBackup(bytes: Uint8Array, path: string): Backup {
  const first = firstLineOf(bytes);
  if (first === null) throw wrong(`${path} is not a hearsay backup: it has no backup header`);
  if (first.format !== FORMAT) {
    throw wrong(`${path} has format ${first.format}: upgrade hearsay to read it`);
  }
  const rest = bytes.subarray(first.length);
  const headerEnd = rest.indexOf(LINE_FEED);
  const header = headerEnd < 0 ? null : headerIn(rest.subarray(0, headerEnd));
  const snapshot = rest.subarray(headerEnd + 1);
  const missing = header === null ? 0 : header.bytes - snapshot.length;
  if (headerEnd < 0 || missing > 0) {
    const words =
      missing > 0 ? `its last ${missing} of ${header?.bytes} bytes` : 'nearly all of it';
    throw wrong(`${path} is cut off, ${words} are missing: copy it again, or use another backup`);
  }
  const hash = hashOf(rest);
  if (hash === first.hash && header !== null) return { header, snapshot, hash };
  throw wrong(
    `${path} is damaged: its hash is ${hash}, and was ${first.hash}; copy it again, or use another backup`,
  );
}

async function beginningOf(path: string): Promise<Uint8Array> {
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(new Uint8Array(FIRST_LINE_BYTES));
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

interface FirstLine {
  readonly format: number;
  readonly hash: string;
  /** In bytes, with its end. */
  readonly length: number;
}

function firstLineOf(bytes: Uint8Array): FirstLine | null {
  const end = bytes.subarray(0, FIRST_LINE_BYTES).indexOf(LINE_FEED);
  const line = Buffer.from(bytes.subarray(0, Math.max(end, 0))).toString('latin1');
  const [, format, hash = ''] = FIRST_LINE.exec(line) ?? [];
  return format === undefined ? null : { format: Number(format), hash, length: end + 1 };
}

/** Null where it is damaged: the hash will say so. */
function headerIn(line: Uint8Array): BackupHeader | null {
  try {
    return JSON.parse(Buffer.from(line).toString()) as BackupHeader;
  } catch {
    return null;
  }
}

function hashOf(...parts: readonly Uint8Array[]): string {
  const hash = new RunningHash();
  for (const part of parts) hash.update(part);
  return hash.finish();
}

const wrong = (message: string): HearsayError => new HearsayError('INVALID', message);
