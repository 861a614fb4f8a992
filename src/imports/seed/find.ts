/**
 * Finds an import's tables in a folder, its subfolders, a zip file or an SQLite file. If there are several sets, the
 * user must choose.
 */

import { closeSync, openSync, readdirSync, readSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type Entry, openPromise } from 'yauzl';
import { isError } from '../../base/any-realm.js';
import { HearsayError, thrownText } from '../../base/errors.js';
import {
  checked,
  FoundFiles,
  gunzipped,
  inflated,
  listed,
  piecesOf,
  SQLITE_JOURNALS,
  SQLITE_MAGIC,
  type StoredFile,
  watchingFile,
} from '../formats/files.js';

/** Search depth. Unpacked archives need one or two levels. */
const DEPTH_MAX = 3;
/** The search gives up after this many names. */
const NAMES_MAX = 10_000;

const TABLE = /\.(?:csv|dat|data|item)(?:\.gz)?$/i;
const DATABASE = /\.(?:sqlite|db)3?(?:\.gz)?$/i;
const DATABASE_OR_JOURNAL = /\.(?:sqlite|db)3?(?:\.gz|-wal|-journal)?$/i;
const GZIP = /\.gz$/i;
const ZIP = /\.zip$/i;
const ZIP_MAGIC = 'PK';

/** Throws HearsayError INVALID unless `path` is an SQLite file, or a folder or zip file with exactly one set of tables. */
export async function findImportFiles(path: string): Promise<FoundFiles> {
  if (path === '-' || attempt(path, () => statSync(path).isFIFO())) {
    throw invalid(`${path} is a stream, and an import needs a folder or a zip file: save it first`);
  }
  const isFile = !isFolder(path, path);
  if (isFile && startsWith(path, SQLITE_MAGIC)) return filesOfDatabase(path);
  const place = isFile ? await zipAt(path) : folderAt(path, path, { left: NAMES_MAX });
  const folders = await foldersWithTables(place, DEPTH_MAX);
  // A stray database must not hide text tables, or make them ambiguous.
  const withText = folders.filter((folder) => hasFile(folder, TABLE));
  const found = withText.length > 0 ? withText : folders;
  const [only] = found;
  const databases = folders
    .filter((folder) => !found.includes(folder))
    .map(({ label, files }) => ({
      label,
      files: files.filter(({ name }) => DATABASE_OR_JOURNAL.test(name)),
    }));
  if (only !== undefined && found.length === 1)
    return new FoundFiles(only.label, only.files, undefined, {
      databases,
      subfolders: only.subfolders,
    });
  if (only !== undefined) {
    const labels = [
      ...found.map(({ label }) => label),
      ...databases.flatMap(({ label, files }) =>
        files.flatMap(({ name }) => (DATABASE.test(name) ? join(label, name) : [])),
      ),
    ];
    throw invalid(`${path} holds several sets of tables: name one of ${listed(labels)}`);
  }
  const names = [...place.files, ...(await place.folders())].map((each) =>
    'label' in each ? `${basename(each.label)}/` : each.name,
  );
  throw invalid(`${path} holds no tables to import, such as movies.csv; it holds ${listed(names)}`);
}

/** Returns a folder's files, without subfolders. Throws HearsayError INVALID if the folder does not exist. */
export function filesOfFolder(path: string, label: string): FoundFiles {
  if (!isFolder(path, label)) {
    throw invalid(`${label} is not a folder: name the folder that holds the files`);
  }
  return new FoundFiles(label, folderAt(path, label, { left: NAMES_MAX }).files);
}

/** Returns an SQLite file with its journals, which lie beside the target of a link. */
function filesOfDatabase(path: string): FoundFiles {
  const [label, target] = [dirname(path), realpathSync(path)];
  const files = ['', ...SQLITE_JOURNALS].flatMap((ending) => {
    const found = statSync(target + ending, { throwIfNoEntry: false });
    return found ? [fileAt(target + ending, basename(path) + ending, label, found.size)] : [];
  });
  return new FoundFiles(label, files);
}

const hasFile = ({ files }: ImportFolder, pattern: RegExp): boolean =>
  files.some(({ name }) => pattern.test(name));

async function foldersWithTables(
  place: ImportFolder,
  depth: number,
): Promise<readonly ImportFolder[]> {
  if (hasFile(place, TABLE)) return [place];
  const found = hasFile(place, DATABASE) ? [place] : [];
  if (depth === 0) return found;
  for (const folder of await place.folders()) {
    found.push(...(await foldersWithTables(folder, depth - 1)));
  }
  return found;
}

function folderAt(path: string, label: string, names: { left: number }): ImportFolder {
  const files: StoredFile[] = [];
  const folders: string[] = [];
  const zips: string[] = [];
  for (const name of namesIn(path, label)) {
    if (names.left-- === 0)
      throw invalid(`${label} holds too many files to search: name the folder of the import`);
    const found = statSync(join(path, name), { throwIfNoEntry: false });
    if (found?.isDirectory()) folders.push(name);
    if (!found?.isFile()) continue;
    files.push(fileAt(join(path, name), name, label, found.size));
    if (ZIP.test(name)) zips.push(name);
  }
  // Skip an archive that lies beside its unpacked folder.
  const packed = zips.filter((name) => !folders.includes(name.replace(ZIP, '')));
  return {
    label,
    files,
    subfolders: folders,
    folders: async () => [
      ...folders.map((name) => folderAt(join(path, name), join(label, name), names)),
      ...(await Promise.all(packed.map((name) => readZip(join(path, name), join(label, name))))),
    ],
  };
}

function fileAt(path: string, name: string, label: string, size: number): StoredFile {
  const expectUnchanged = watchingFile(path);
  function* stored(): Generator<Uint8Array> {
    yield* readable(piecesOf(path, 0, size), name, label);
    expectUnchanged();
  }
  if (!GZIP.test(name)) {
    return { name, storedBytes: size, bytes: size, stored, content: (pieces) => pieces };
  }
  const damaged = (reason: string) =>
    invalid(`${name} in ${label} is damaged (${reason}): get it again`);
  return {
    ...{ name, storedBytes: size, bytes: size, stored },
    content: (pieces) => gunzipped(pieces, damaged),
  };
}

function* readable(
  pieces: Iterable<Uint8Array>,
  name: string,
  label: string,
): Generator<Uint8Array> {
  try {
    yield* pieces;
  } catch (cause) {
    if (!isError(cause) || !('syscall' in cause)) throw cause;
    throw new HearsayError('INVALID', `cannot read ${name} in ${label}: ${cause.message}`, {
      cause,
    });
  }
}

async function zipAt(path: string): Promise<ImportFolder> {
  if (startsWith(path, ZIP_MAGIC) || ZIP.test(path)) return readZip(path, path);
  throw invalid(
    `${path} is neither a folder nor a zip file nor an SQLite file: name the folder that holds the files, or that it was unpacked into`,
  );
}

function startsWith(path: string, magic: string): boolean {
  const file = openSync(path, 'r');
  try {
    const start = Buffer.alloc(magic.length);
    readSync(file, start);
    return start.toString('latin1') === magic;
  } finally {
    closeSync(file);
  }
}

function isFolder(path: string, label: string): boolean {
  return attempt(label, () => statSync(path).isDirectory());
}

const namesIn = (path: string, label: string): string[] =>
  attempt(label, () => readdirSync(path).filter(isOfTheData));

function attempt<Result>(label: string, action: () => Result): Result {
  try {
    return action();
  } catch (cause) {
    throw new HearsayError('INVALID', `cannot read the folder ${label}: ${reasonOf(cause)}`, {
      cause,
    });
  }
}

function reasonOf(cause: unknown): string {
  const code = isError(cause) && 'code' in cause ? cause.code : undefined;
  if (code === 'ENOENT') return 'there is none';
  return thrownText(cause);
}

const invalid = (message: string): HearsayError => new HearsayError('INVALID', message);

export interface ImportFolder {
  readonly label: string;
  readonly files: readonly StoredFile[];
  readonly subfolders: readonly string[];
  /** Opens the subfolders and zip files. */
  readonly folders: () => Promise<readonly ImportFolder[]>;
}

const NOT_OF_THE_DATA = /^(?:\..*|__MACOSX|Thumbs\.db|desktop\.ini)$/i;

/** False for files that the operating system adds. */
const isOfTheData = (name: string): boolean => !NOT_OF_THE_DATA.test(name);

// A zip file is treated as a folder. Entries are inflated on demand, so memory does not grow with the archive.

const STORED = 0;
const DEFLATED = 8;

interface Folder {
  readonly files: StoredFile[];
  readonly folders: Map<string, Folder>;
}

/** Throws HearsayError INVALID if the file is not an intact zip file. */
async function readZip(path: string, label: string): Promise<ImportFolder> {
  const top: Folder = { files: [], folders: new Map() };
  try {
    const zip = await openPromise(path, { autoClose: false });
    try {
      for await (const entry of zip.eachEntry()) {
        const folders = entry.fileName.split('/').filter((name) => name !== '.');
        const name = folders.pop();
        if (!name || ![...folders, name].every(isOfTheData)) continue;
        const { fileDataStart } = await zip.readLocalFileHeaderPromise(entry, { minimal: true });
        folderIn(top, folders).files.push(fileIn(path, label, name, entry, fileDataStart));
      }
    } finally {
      zip.close();
    }
  } catch (cause) {
    const reason = thrownText(cause);
    const message = `${label} is damaged or not a zip file (${reason}): get it again, or name the folder it was unpacked into`;
    throw new HearsayError('INVALID', message, { cause });
  }
  return toImportFolder(top, label);
}

function folderIn(top: Folder, path: readonly string[]): Folder {
  let folder = top;
  for (const name of path) {
    const next = folder.folders.get(name) ?? { files: [], folders: new Map<string, Folder>() };
    folder.folders.set(name, next);
    folder = next;
  }
  return folder;
}

const toImportFolder = ({ files, folders }: Folder, label: string): ImportFolder => ({
  label,
  files,
  subfolders: [...folders.keys()],
  folders: async () =>
    [...folders].map(([name, folder]) => toImportFolder(folder, `${label}/${name}`)),
});

function fileIn(
  path: string,
  label: string,
  name: string,
  entry: Entry,
  start: number,
): StoredFile {
  const { compressedSize, uncompressedSize, compressionMethod, crc32: crc } = entry;
  const wrong = (what: string) => new HearsayError('INVALID', `${name} in ${label} ${what}`);
  return {
    name,
    storedBytes: compressedSize,
    bytes: uncompressedSize,
    stored: () => piecesOf(path, start, compressedSize),
    content(stored) {
      const wayOut = 'unpack it, and name the folder that it was unpacked into';
      if (entry.isEncrypted()) throw wrong(`is protected by a password: ${wayOut}`);
      const damaged = (reason: string) => wrong(`is damaged (${reason}): get the zip again`);
      if (compressionMethod === STORED)
        return checked(stored, { crc, bytes: uncompressedSize }, damaged);
      if (compressionMethod !== DEFLATED) {
        throw wrong(`uses an unsupported compression method (${compressionMethod}): ${wayOut}`);
      }
      return inflated(stored, { crc, bytes: uncompressedSize }, damaged);
    },
  };
}
