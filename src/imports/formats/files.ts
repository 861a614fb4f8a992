/**
 * Reads an import's files, plain or compressed. Names match in any case, and with `.gz` appended. Each file's
 * digest is recorded, so a later start can recognise the same import without rebuilding the state.
 */

import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { crc32 } from 'node:zlib';
import { Gunzip, Inflate } from 'fflate';
import { HearsayError, thrownText } from '../../base/errors.js';

/** The largest file that is read, 1 GiB: 40 million ratings, of which a replica can hold the state. */
const IMPORT_FILE_BYTES_MAX = 1024 * 1024 * 1024;

/** Names that a message lists. */
const NAMES_SHOWN = 8;

export const SQLITE_MAGIC = 'SQLite format 3\0';
/** The endings of the files in which SQLite keeps a database's unfinished changes. */
export const SQLITE_JOURNALS = ['-wal', '-journal'];

/** A requested file. Size and digest are null if it was missing. */
export interface Reading {
  readonly name: string;
  readonly bytes: number | null;
  /** SHA-256 of the bytes as they are stored. */
  readonly digest: string | null;
}

/** What lies in the import outside the folder of its tables. */
export interface Surroundings {
  /** Other folders that have an SQLite file. A seed gets such a file if it reads that name. */
  readonly databases: readonly { readonly label: string; readonly files: readonly StoredFile[] }[];
  readonly subfolders: readonly string[];
}

export class FoundFiles {
  readonly label: string;
  readonly #files: readonly StoredFile[];
  readonly #bytesMax: number;
  readonly #surroundings: Surroundings;
  readonly #opened = new Map<string, StoredFile>();
  /** Bytes read of each file that was opened, as it is stored. */
  readonly #read = new Map<StoredFile, number>();
  readonly #readings = new Map<string, Reading>();

  constructor(
    label: string,
    files: readonly StoredFile[],
    bytesMax = IMPORT_FILE_BYTES_MAX,
    surroundings: Surroundings = { databases: [], subfolders: [] },
  ) {
    this.#surroundings = surroundings;
    this.label = label;
    this.#files = files;
    this.#bytesMax = bytesMax;
  }

  /** Looks in the folder of the tables, and above it. A folder beside it may have an outdated file of that name. */
  has(name: string): boolean {
    const above = this.#surroundings.databases.filter(
      ({ label }) => !relative(label, this.label).startsWith('..'),
    );
    const files = [...this.#files, ...above.flatMap((folder) => folder.files)];
    return this.#noteMissing(name, fileNamed(name, files));
  }

  /** Looks for a journal beside its database, which may be in another folder. */
  hasJournal(name: string): boolean {
    return this.#noteMissing(name, this.#find(name));
  }

  #noteMissing(name: string, file: StoredFile | undefined): boolean {
    const isThere = file !== undefined;
    if (!isThere) this.#readings.set(name, { name, bytes: null, digest: null });
    return isThere;
  }

  *chunks(name: string): Generator<Uint8Array> {
    const file = this.#find(name);
    if (file === undefined) throw this.#missing(name);
    if (file.bytes > this.#bytesMax) throw this.#tooLarge(file);
    let bytes = 0;
    for (const chunk of file.content(this.#noted(name, file))) {
      bytes += chunk.length;
      // A compressed file may be wrong about its size.
      if (bytes > this.#bytesMax) throw this.#tooLarge(file);
      yield chunk;
    }
  }

  /** The name in messages of the folder that has this file. */
  folderOf(name: string): string {
    return this.#foldersOf(name)[0]?.label ?? this.label;
  }

  /** The files and folders that were not opened. */
  get unread(): readonly string[] {
    const { databases, subfolders } = this.#surroundings;
    const namesOf = (files: readonly StoredFile[]): string[] =>
      files.filter((file) => !this.#read.has(file)).map(({ name }) => name);
    return [
      ...namesOf(this.#files),
      ...subfolders.map((name) => `${name}/`),
      ...databases.flatMap(({ label, files }) => namesOf(files).map((name) => join(label, name))),
    ];
  }

  /** The names that were requested in vain. */
  get missing(): readonly string[] {
    return [...this.#readings.values()].flatMap(({ name, digest }) =>
      digest === null ? name : [],
    );
  }

  /** How much of the files that were opened is read, 0 to 1. */
  get shareRead(): number {
    let read = 0;
    let all = 0;
    for (const [{ storedBytes }, bytes] of this.#read) {
      read += bytes;
      all += storedBytes;
    }
    return all === 0 ? 0 : read / all;
  }

  /** Returns a Reading for each file requested so far. */
  readings(): readonly Reading[] {
    for (const [name, file] of this.#opened) {
      if (!this.#readings.has(name)) readToTheEnd(this.#noted(name, file));
    }
    return [...this.#readings.values()];
  }

  /** Whether these files match the readings of an earlier import. */
  answersLike(readings: readonly Reading[]): boolean {
    return readings.every(({ name, bytes, digest }) => {
      // Releases up to 0.4.0 did not look in other folders.
      if (digest === null) return fileNamed(name, this.#files) === undefined;
      const [file, ...others] = this.#filesNamed(name);
      if (file?.storedBytes !== bytes || others.length > 0) return false;
      readToTheEnd(this.#noted(name, file));
      return this.#readings.get(name)?.digest === digest;
    });
  }

  /** Yields the stored bytes, then records their digest. */
  *#noted(name: string, file: StoredFile): Generator<Uint8Array> {
    const hash = createHash('sha256');
    this.#opened.set(name, file);
    let read = 0;
    this.#read.set(file, read);
    for (const piece of file.stored()) {
      hash.update(piece);
      read += piece.length;
      this.#read.set(file, read);
      yield piece;
    }
    this.#readings.set(name, { name, bytes: read, digest: hash.digest('hex') });
  }

  #find(name: string): StoredFile | undefined {
    const [file, other] = this.#filesNamed(name);
    if (other === undefined) return file;
    const paths = this.#foldersOf(name).map(({ label }) => join(label, name));
    throw new HearsayError(
      'INVALID',
      `the import has several files ${name}: name one of ${listed(paths)}`,
    );
  }

  #filesNamed(name: string): readonly StoredFile[] {
    return this.#foldersOf(name).flatMap(({ files }) => fileNamed(name, files) ?? []);
  }

  /** A journal counts only beside its database. */
  #foldersOf(name: string): Surroundings['databases'] {
    const own = { label: this.label, files: this.#files };
    const ending = SQLITE_JOURNALS.find((each) => name.endsWith(each)) ?? '';
    const main = name.slice(0, name.length - ending.length);
    if ([name, main].some((each) => fileNamed(each, own.files))) return [own];
    return this.#surroundings.databases.filter(({ files }) => fileNamed(main, files));
  }

  #missing(name: string): HearsayError {
    const names = this.#files.map((file) => file.name);
    const message = `expected a file ${name} in the folder ${this.label}: there is none`;
    return new HearsayError('INVALID', `${message}; it holds ${listed(names)}`);
  }

  #tooLarge({ name, bytes }: StoredFile): HearsayError {
    const size =
      bytes > this.#bytesMax ? `has ${inMebibytes(bytes)}` : 'is larger than its declared size';
    return new HearsayError(
      'TOO_LARGE',
      `${name} in ${this.label} ${size}; at most ${inMebibytes(this.#bytesMax)} can be imported: ` +
        'copy some of its lines, such as the first 20 million, into a folder of its own',
    );
  }
}

function fileNamed(name: string, files: readonly StoredFile[]): StoredFile | undefined {
  const plain = name.toLowerCase();
  return (
    files.find((file) => file.name === name) ??
    files.find((file) => file.name.toLowerCase() === plain) ??
    files.find((file) => file.name.toLowerCase() === `${plain}.gz`)
  );
}

function readToTheEnd(pieces: Iterable<Uint8Array>): void {
  const iterator = pieces[Symbol.iterator]();
  while (iterator.next().done !== true);
}

/** Some names for a message, in their order. */
export function listed(names: readonly string[], most = NAMES_SHOWN): string {
  if (names.length === 0) return 'nothing';
  const shown = [...names].sort().slice(0, most).join(', ');
  return names.length > most ? `${shown} and ${names.length - most} more` : shown;
}

const inMebibytes = (bytes: number): string => `${Math.ceil(bytes / (1024 * 1024))} MiB`;

const PIECE_BYTES = 256 * 1024;
/** CRC-32 and size of the content, little endian, end a gzip file. */
const GZIP_TRAILER_BYTES = 8;

export interface StoredFile {
  readonly name: string;
  readonly storedBytes: number;
  /** Size of the content; for a gzip file the least that it can be. */
  readonly bytes: number;
  /** The stored bytes, in pieces that the caller may keep. */
  stored(): Iterable<Uint8Array>;
  /** Decompresses the stored pieces. Throws HearsayError INVALID if they are damaged. */
  content(stored: Iterable<Uint8Array>): Iterable<Uint8Array>;
}

/** A part of a file on the disk, piece by piece. */
export function* piecesOf(path: string, from: number, length: number): Generator<Uint8Array> {
  const file = openSync(path, 'r');
  try {
    for (let done = 0; done < length;) {
      const piece = Buffer.allocUnsafeSlow(Math.min(PIECE_BYTES, length - done));
      const read = readSync(file, piece, 0, piece.length, from + done);
      if (read === 0) return;
      done += read;
      yield piece.subarray(0, read);
    }
  } finally {
    closeSync(file);
  }
}

/** Returns a function that throws HearsayError INVALID once a program has written the file. */
export function watchingFile(path: string): () => void {
  const versionOf = (): string => {
    const found = statSync(path, { bigint: true, throwIfNoEntry: false });
    return `${found?.ino} ${found?.size} ${found?.mtimeNs}`;
  };
  const first = versionOf();
  return () => {
    if (versionOf() !== first)
      throw new HearsayError(
        'INVALID',
        `${path} has changed during the import: stop the program that writes it, or import a copy, as from sqlite3's ".backup"`,
      );
  };
}

/** Creates the error for damaged bytes. */
export type Damaged = (reason: string) => Error;

interface Checksum {
  readonly crc: number;
  readonly bytes: number;
}

class Content implements Checksum {
  crc = 0;
  bytes = 0;

  add(chunk: Uint8Array): void {
    // Node's crc32 may return 0 for an empty array, whatever the previous value.
    if (chunk.length > 0) this.crc = crc32(chunk, this.crc);
    this.bytes += chunk.length;
  }

  /** gzip stores the size modulo 2^32. */
  matches({ crc, bytes }: Checksum): boolean {
    return crc === this.crc && (bytes - this.bytes) % 2 ** 32 === 0;
  }
}

const WRONG_CHECKSUM = 'its checksum is wrong';

/** Yields the content of a zip entry, and verifies its CRC and size. */
export function* checked(
  chunks: Iterable<Uint8Array>,
  wanted: Checksum,
  damaged: Damaged,
): Generator<Uint8Array> {
  const content = new Content();
  for (const chunk of chunks) {
    content.add(chunk);
    yield chunk;
  }
  if (!content.matches(wanted)) throw damaged(WRONG_CHECKSUM);
}

export const inflated = (
  stored: Iterable<Uint8Array>,
  wanted: Checksum,
  damaged: Damaged,
): Generator<Uint8Array> =>
  checked(
    streamed(stored, (take) => new Inflate(take), damaged),
    wanted,
    damaged,
  );

/** Decompresses a gzip file, and verifies the checksum of each member, which fflate does not. */
export function* gunzipped(stored: Iterable<Uint8Array>, damaged: Damaged): Generator<Uint8Array> {
  /** The latest bytes, and the position of their end. fflate reports a member only after its header. */
  let [recent, end] = [Buffer.alloc(0), 0];
  let content = new Content();
  function* remembered(): Generator<Uint8Array> {
    for (const piece of stored) {
      recent = Buffer.concat([recent.subarray(-PIECE_BYTES), piece]);
      end += piece.length;
      yield piece;
    }
  }
  const endsMemberAt = (position: number): boolean => {
    const at = recent.length - (end - position) - GZIP_TRAILER_BYTES;
    return (
      at >= 0 &&
      content.matches({ crc: recent.readUInt32LE(at), bytes: recent.readUInt32LE(at + 4) })
    );
  };
  const make = (take: (chunk: Uint8Array) => void): Gunzip => {
    const gunzip = new Gunzip((chunk) => {
      content.add(chunk);
      take(chunk);
    });
    gunzip.onmember = (start) => {
      if (!endsMemberAt(start)) throw new Error(WRONG_CHECKSUM);
      content = new Content();
    };
    return gunzip;
  };
  yield* streamed(remembered(), make, damaged);
  if (!endsMemberAt(end)) throw damaged(end === 0 ? 'it is empty' : WRONG_CHECKSUM);
}

/** Uses fflate because Node's zlib streams only asynchronously. */
function* streamed(
  stored: Iterable<Uint8Array>,
  make: (take: (chunk: Uint8Array) => void) => { push(chunk: Uint8Array, final?: boolean): void },
  damaged: Damaged,
): Generator<Uint8Array> {
  const ready: Uint8Array[] = [];
  const stream = make((chunk) => ready.push(chunk));
  const push = (piece: Uint8Array, isLast: boolean): Uint8Array[] => {
    try {
      stream.push(piece, isLast);
    } catch (cause) {
      throw damaged(thrownText(cause));
    }
    return ready.splice(0);
  };
  for (const piece of stored) yield* push(piece, false);
  yield* push(new Uint8Array(0), true);
}
