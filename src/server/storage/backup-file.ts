/**
 * A backup as one file: a line with the hash of all that follows, a line of JSON that says what it is, then a snapshot as a
 * replica gives it. `tail -n +2 FILE | sha256sum` gives the same hash.
 *
 * With files, their bytes follow, then a line of JSON that lists what the backup lacks, and a last line. That line has the
 * hash of all between the two, because the first line has zeros if a pipe could not know the hash in advance.
 */

import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import {
  type ByteSource,
  concatenated,
  type OnProgress,
  piecesOf,
  rangeOf,
  withProgress,
} from '../../base/byte-source.js';
import { RunningHash } from '../../base/digest.js';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { jsonIn } from '../../base/or-else.js';
import {
  forEachPiece,
  hasCode,
  statIfExists,
  writeFileAtomically,
} from '../../platform/files/atomic-file.js';
import { fileBytes } from '../../platform/files/file-bytes.js';

const MAGIC = 'hearsay backup';
const FORMAT = 1;
/** Files follow the snapshot. An earlier release must reject such a backup, since it would drop them. */
const FILES_FORMAT = 2;
/** The files are streamed, and their list follows them. */
const STREAM_FORMAT = 3;
const NO_HASH = '0'.repeat(64);
/** The size of the list, and the hash. */
const LAST_LINE = /^end (\d{12}) ([0-9a-f]{64})\n$/;
const LAST_LINE_BYTES = 82;
const FIRST_LINE = /^hearsay backup ([0-9]{1,6}) ([0-9a-f]{64})$/;
const LINE_FEED = 0x0a;

/** The longest first line there may be, in bytes. */
const FIRST_LINE_BYTES = 128;
const HEADER_BYTES_MAX = 64 * 1024;

export interface LackingFile {
  readonly id: string;
  readonly hash: string;
  /** `missing`: no reachable member has the bytes. `unreadable`: the cluster has failed to send them. */
  readonly state: 'missing' | 'unreadable';
  readonly reason: string;
}

/** What follows the files of a backup. */
export interface FileList extends Pick<FilesSummary, 'count' | 'bytes' | 'listError'> {
  readonly lacking: readonly LackingFile[];
  /** The cluster's notes (rules P3, P4). */
  readonly erased: readonly string[];
  readonly moves: readonly string[];
}

export const summaryOf = ({ count, bytes, lacking, listError }: FileList): FilesSummary => ({
  ...{ count, bytes, missing: lacking.length, lacking },
  ...(listError !== undefined && { listError }),
});

/** Files that are still arriving. */
export interface StreamedFiles {
  pieces(): AsyncIterable<Uint8Array>;
  readonly list: FileList;
}

export interface FilesSummary {
  readonly count: number;
  readonly bytes: number;
  /** How many files the backup lacks. */
  readonly missing: number;
  /** Those files. Absent in an archive, and in a backup of release 0.6.0. */
  readonly lacking?: readonly LackingFile[];
  /** Why the backup has no files at all. */
  readonly listError?: string | undefined;
  /** The backup was made with `--no-files`. */
  readonly isLeftOut?: true;
  /** An archive may lack the files of later updates. */
  readonly listedAt?: string;
}

export interface BackupHeader {
  readonly service: string;
  /** Digest of the service's tables. */
  readonly schemaHash: string;
  readonly clusterId: string;
  /** The replica that gave it. */
  readonly replica: string;
  /** The digest of that replica's service files, if it is known. */
  readonly serviceBuild?: string;
  /** ISO 8601. */
  readonly takenAt: string;
  /** `fresh`: all that was acknowledged before is in it; `causal`: too few members answered to know. */
  readonly guarantee: 'causal' | 'fresh';
  /** Absent replicas, whose unmerged updates are missing (rule D10). Omitted if there are none. */
  readonly awaited?: readonly string[];
  /** The names of the branches. Omitted if there are none. */
  readonly branches?: readonly string[];
  /** The cluster still waited for the branches of an earlier cluster (rule L6). */
  readonly isRefilling?: boolean;
  /** Present if the service has a file column, unless the files are streamed. They follow the snapshot, and take `sectionBytes`. */
  readonly files?: FilesSummary & { readonly sectionBytes: number };
  /** This backup begins an archive, whose folder has the files. */
  readonly hasArchivedFiles?: true;
  /** Bytes of the snapshot. */
  readonly bytes: number;
}

export interface Backup {
  readonly header: BackupHeader;
  readonly snapshot: ByteSource;
  readonly fileSection?: ByteSource;
  /** Present if the files were streamed. `header.files` then has its summary. */
  readonly fileList?: FileList;
  /** SHA-256 of the file without its first line, in hex. */
  readonly hash: string;
}

/**
 * Writes a backup atomically, and returns its hash. Throws HearsayError INVALID rather than replace a file that is
 * not a backup. `finalName` may choose another file once the files have arrived.
 */
export async function writeBackup(
  path: string,
  header: BackupHeader,
  snapshot: ByteSource,
  files?: StreamedFiles,
  finalName?: (path: string) => string,
): Promise<string> {
  await expectReplaceable(path);
  if (files !== undefined) {
    const stream = streamBackup(header, snapshot, files);
    await writeFileAtomically(
      path,
      stream.parts,
      () => firstLineIn(STREAM_FORMAT, stream.hash),
      finalName,
    );
    return stream.hash;
  }
  const running = new RunningHash();
  let hash = NO_HASH;
  function* hashing(): Generator<Uint8Array> {
    yield firstLineFor(header, hash);
    for (const piece of piecesOf([contentOf(header, snapshot)])) {
      running.update(piece);
      yield piece;
    }
    hash = running.finish();
  }
  await writeFileAtomically(path, hashing(), () => firstLineFor(header, hash));
  return hash;
}

/** Prepares a backup for a pipe. The hash comes first, so this reads the snapshot once. */
export async function encodeBackup(
  header: BackupHeader,
  snapshot: ByteSource,
): Promise<{ readonly parts: readonly ByteSource[]; readonly hash: string }> {
  const content = contentOf(header, snapshot);
  const hash = await hashOf(content);
  return { parts: [firstLineFor(header, hash), content], hash };
}

const firstLineFor = ({ files, hasArchivedFiles }: BackupHeader, hash: string): Uint8Array =>
  firstLineIn(files || hasArchivedFiles ? FILES_FORMAT : FORMAT, hash);

const firstLineIn = (format: number, hash: string): Uint8Array =>
  Buffer.from(`${MAGIC} ${format} ${hash}\n`);

/** Makes a backup with files in one pass. `hash` is known once `parts` has ended. */
export function streamBackup(
  header: BackupHeader,
  snapshot: ByteSource,
  files: StreamedFiles,
  knownHash = NO_HASH,
): { readonly parts: AsyncIterable<Uint8Array>; readonly hash: string } {
  const running = createHash('sha256');
  const hashed = (piece: Uint8Array): Uint8Array => (running.update(piece), piece);
  async function* parts(): AsyncGenerator<Uint8Array> {
    yield firstLineIn(STREAM_FORMAT, knownHash);
    for (const piece of piecesOf([contentOf(header, snapshot)])) yield hashed(piece);
    for await (const piece of files.pieces()) yield hashed(piece);
    const list = hashed(Buffer.from(`${JSON.stringify(files.list)}\n`));
    const size = String(list.length).padStart(12, '0');
    yield list;
    yield hashed(Buffer.from(`end ${size} ${running.copy().digest('hex')}\n`));
    stream.hash = running.digest('hex');
  }
  const stream = { parts: parts(), hash: NO_HASH };
  return stream;
}

const contentOf = (header: BackupHeader, snapshot: ByteSource): ByteSource =>
  concatenated([Buffer.from(`${JSON.stringify(header)}\n`), snapshot]);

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
export async function readBackup(path: string, onProgress: OnProgress = () => {}): Promise<Backup> {
  try {
    return await decodeBackup(fileBytes(path), path, onProgress);
  } catch (error) {
    if (error instanceof HearsayError) throw error;
    if (hasCode(error, 'ENOENT')) throw wrong(`there is no file ${path}`);
    if (hasCode(error, 'EISDIR')) throw wrong(`${path} is a folder, and a backup is a file`);
    throw new FatalError(`cannot read ${path}: ${thrownText(error)}`, { cause: error });
  }
}

/** Checks the bytes of a backup like `readBackup`. `path` names them in errors. */
export async function decodeBackup(
  bytes: ByteSource,
  path: string,
  onProgress: OnProgress,
): Promise<Backup> {
  const first = firstLineOf(bytes);
  if (first === null) throw wrong(`${path} is not a hearsay backup: it has no backup header`);
  if (![FORMAT, FILES_FORMAT, STREAM_FORMAT].includes(first.format)) {
    throw wrong(`${path} has format ${first.format}: upgrade hearsay to read it`);
  }
  const rest = rangeOf(bytes, first.length);
  const headerEnd = rest.subarray(0, HEADER_BYTES_MAX).indexOf(LINE_FEED);
  const header = headerEnd < 0 ? null : headerIn(rest.subarray(0, headerEnd));
  const snapshot = rangeOf(rest, headerEnd + 1);
  const expected = (header?.bytes ?? 0) + (header?.files?.sectionBytes ?? 0);
  const missing = expected - snapshot.length;
  if (headerEnd < 0 || missing > 0) {
    const words = missing > 0 ? `its last ${missing} of ${expected} bytes` : 'nearly all of it';
    throw wrong(`${path} is cut off, ${words} are missing: copy it again, or use another backup`);
  }
  if (first.format === STREAM_FORMAT) {
    const { hash, list, end } = await checkedStream(withProgress(rest, onProgress), first, path);
    if (header === null) throw wrong(`${path} has no readable header: use another backup`);
    const fileSection = rangeOf(rest, headerEnd + 1 + header.bytes, end);
    return {
      header: { ...header, files: { ...summaryOf(list), sectionBytes: fileSection.length } },
      snapshot: rangeOf(snapshot, 0, header.bytes),
      ...{ hash, fileSection, fileList: list },
    };
  }
  const hash = await hashOf(withProgress(rest, onProgress));
  if (hash === first.hash && header !== null) {
    if (header.files === undefined) return { header, snapshot, hash };
    return {
      header,
      hash,
      snapshot: rangeOf(snapshot, 0, header.bytes),
      fileSection: rangeOf(snapshot, header.bytes),
    };
  }
  throw damaged(path, hash, first.hash);
}

/** `rest` follows the first line. `end` is where its files end. */
async function checkedStream(
  rest: ByteSource,
  first: FirstLine,
  path: string,
): Promise<{ hash: string; list: FileList; end: number }> {
  const lastAt = Math.max(0, rest.length - LAST_LINE_BYTES);
  const last = Buffer.from(rest.subarray(lastAt, rest.length));
  const [, size, expected] = LAST_LINE.exec(last.toString('latin1')) ?? [];
  const end = lastAt - Number(size);
  if (expected === undefined || end < 0)
    throw wrong(`${path} is cut off, its end is missing: copy it again, or use another backup`);
  const running = createHash('sha256');
  await forEachPiece([rangeOf(rest, 0, lastAt)], (piece) => void running.update(piece));
  const before = running.copy().digest('hex');
  if (before !== expected) throw damaged(path, before, expected);
  const hash = running.update(last).digest('hex');
  if (first.hash !== hash && first.hash !== NO_HASH) throw damaged(path, hash, first.hash);
  const list = jsonIn(Buffer.from(rest.subarray(end, lastAt)).toString()) as FileList | undefined;
  if (Array.isArray(list?.lacking)) return { hash, list, end };
  throw wrong(`${path} is damaged: it has no list of its files; use another backup`);
}

const damaged = (path: string, hash: string, expected: string): HearsayError =>
  wrong(
    `${path} is damaged: its hash is ${hash}, and was ${expected}; copy it again, or use another backup`,
  );

/** Whether more bytes could turn this beginning into a backup. */
export const mayBeBackup = (beginning: ByteSource): boolean =>
  beginning.length < FIRST_LINE_BYTES || firstLineOf(beginning) !== null;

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

function firstLineOf(bytes: ByteSource): FirstLine | null {
  const end = bytes.subarray(0, FIRST_LINE_BYTES).indexOf(LINE_FEED);
  const line = Buffer.from(bytes.subarray(0, Math.max(end, 0))).toString('latin1');
  const [, format, hash = ''] = FIRST_LINE.exec(line) ?? [];
  return format === undefined ? null : { format: Number(format), hash, length: end + 1 };
}

/** Returns null for a damaged header. The hash then reports the damage. */
const headerIn = (line: Uint8Array): BackupHeader | null =>
  (jsonIn(Buffer.from(line).toString()) ?? null) as BackupHeader | null;

async function hashOf(content: ByteSource): Promise<string> {
  const hash = new RunningHash();
  await forEachPiece([content], (piece) => hash.update(piece));
  return hash.finish();
}

const wrong = (message: string): HearsayError => new HearsayError('INVALID', message);
