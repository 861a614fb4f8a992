/**
 * A replica's directories on disk. `<data>/<name>` holds the current identity, and `<name>.retired-DATE` an
 * earlier one. A new identity is built in `<name>.next`, then renamed. `open` completes a renaming that a crash
 * interrupted.
 */

import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { assert } from '../../base/assert.js';
import type { Spool } from '../../base/byte-source.js';
import { REPLACE_REPLICA } from '../../base/text/damage-remedies.js';
import { FatalError } from '../../base/errors.js';
import { jsonIn } from '../../base/or-else.js';
import { keyOf, type UpdateBody } from '../../log/record.js';
import type {
  Beginning,
  Identity,
  ReplicaStorage,
  OpenStorage,
} from '../../platform/ports/replica-storage.js';
import {
  ifMissing,
  isUnfinished,
  makeDirectory,
  renameWithRetries,
  syncDirectory,
  writeFileAtomically,
} from '../../platform/files/atomic-file.js';
import { hasRightChecksum, withChecksum } from '../../platform/files/checked-json.js';
import { FileSpool } from '../../platform/files/file-bytes.js';
import { keepOthersOutOf } from '../../platform/files/private-files.js';
import { readAroundBadSectors } from '../../platform/files/readable-bytes.js';
import { SegmentFolder } from './segment-folder.js';
import { readKeptUpdates, writeKeptUpdates } from './kept-updates.js';
import { type LevelJournal, openLevelJournal } from '../../platform/journal/level-journal.js';
import { attempt, reasonOf } from '../../platform/files/remedies.js';

/** Copies of the rows that the replicas of one data folder share. */
const SHARED_COPIES = ['initial-state', 'before-reset'];

export class ReplicaDirectory implements ReplicaStorage {
  readonly where: string;
  readonly #init: DataDirectoryInit;
  /** Where the next identity is made. */
  readonly #next: string;
  #present: DataDirectory | null = null;

  constructor(init: DataDirectoryInit) {
    this.#init = init;
    this.where = init.path;
    this.#next = `${init.path}.next`;
  }

  async open(): Promise<OpenStorage | null> {
    const { path } = this.#init;
    if (!existsSync(path) && hasIdentity(this.#next)) {
      await attempt(`take over ${this.#next}`, () => renameDurably(this.#next, path));
    }
    this.#present = await openDataDirectory(this.#init);
    await this.#protectNeighbours();
    return openStorageOf(this.#present);
  }

  /** The data folder itself may hold other things, so it keeps its mode. */
  async #protectNeighbours(): Promise<void> {
    const [data, name] = [dirname(this.where), basename(this.where)];
    for (const each of await readdir(data).catch(() => []))
      if (each.startsWith(`${name}.retired-`) || SHARED_COPIES.includes(each))
        keepOthersOutOf(join(data, each));
  }

  async begin(beginning: Beginning): Promise<OpenStorage> {
    const present = this.#present ?? (await openDataDirectory(this.#init));
    this.#present = present;
    if (present.identity === null) await present.create(beginning);
    else await this.#replace(present, beginning);
    const openStorage = openStorageOf(this.#present);
    assert(openStorage !== null, 'what was made has an identity');
    return openStorage;
  }

  async #replace(present: DataDirectory, beginning: Beginning): Promise<void> {
    // An identity that an earlier attempt left there has served no client.
    await attempt(`clear ${this.#next}`, () => rm(this.#next, { recursive: true, force: true }));
    const next = await openDataDirectory({ ...this.#init, path: this.#next });
    try {
      await next.create(beginning);
    } finally {
      await next.close();
    }
    await present.close();
    await this.promote();
  }

  successor(): ReplicaStorage {
    return new ReplicaDirectory({ ...this.#init, path: this.#next });
  }

  async promote(): Promise<OpenStorage> {
    const { path } = this.#init;
    await attempt(`copy ${UNSETTLED_FILE}`, async () => {
      const file = await readAroundBadSectors(join(path, UNSETTLED_FILE)).catch(ifMissing(null));
      if (file !== null) await writeFileAtomically(join(this.#next, UNSETTLED_FILE), [file.bytes]);
    });
    await this.putAway();
    await attempt(`take over ${this.#next}`, () => renameDurably(this.#next, path));
    const openStorage = await this.open();
    assert(openStorage !== null, 'the successor has an identity');
    return openStorage;
  }

  newSpool(use?: 'download'): Spool {
    const { path } = this.#init;
    // Windows cannot rename a directory that has an open file, even a deleted one.
    const isRenamed = use === 'download' && hasIdentity(path);
    // The directory is missing after `putAway`.
    return new FileSpool(existsSync(path) && !isRenamed ? path : dirname(path));
  }

  async putAway(): Promise<string> {
    const { path } = this.#init;
    await this.release();
    const retired = freshName(path);
    await attempt(`move away ${path}`, () => renameDurably(path, retired));
    return retired;
  }

  async release(): Promise<void> {
    await this.#present?.close();
    this.#present = null;
  }

  async keep(which: 'lost-forced', updates: readonly UpdateBody[]): Promise<string> {
    const file = join(this.#init.path, `${which}.json`);
    const known = await readKeptUpdates(file);
    const keys = new Set(known.map(keyOf));
    await writeKeptUpdates(file, [...known, ...updates.filter((each) => !keys.has(keyOf(each)))]);
    return file;
  }

  unsettled(): Promise<readonly UpdateBody[]> {
    return readKeptUpdates(join(this.#init.path, UNSETTLED_FILE));
  }

  async saveUnsettled(updates: readonly UpdateBody[]): Promise<void> {
    // A file that could not be read must not be overwritten.
    await this.unsettled();
    await writeKeptUpdates(join(this.#init.path, UNSETTLED_FILE), updates);
  }
}

function openStorageOf({ identity, journal, history, backlog }: DataDirectory): OpenStorage | null {
  return identity === null ? null : { identity, journal, history, backlog };
}

async function renameDurably(from: string, to: string): Promise<void> {
  await renameWithRetries(from, to);
  await syncDirectory(dirname(to));
}

/** Returns an unused name such as `rm-1.retired-2026-11-21T11-50-07`. */
function freshName(path: string): string {
  const date = new Date().toISOString().replaceAll(':', '-').replace(/\..*/, '');
  const name = join(dirname(path), `${basename(path)}.retired-${date}`);
  for (let count = 2, wanted = name; ; count++) {
    if (!existsSync(wanted)) return wanted;
    wanted = `${name}-${count}`;
  }
}

// In a data directory, `hearsay.json` names the owner and `journal` holds the data. `hearsay.json` is written
// last. After an earlier crash the next start recreates the directory, which is safe because no peer has heard of
// it.

const IDENTITY_FILE = 'hearsay.json';
const JOURNAL_FOLDER = 'journal';
/** Without its identity, a directory could not say which records are its own, or which cluster awaits them. */
const IDENTITY_COPY = join(JOURNAL_FOLDER, 'identity.json');
export const HISTORY_FOLDER = 'history';
const BACKLOG_FOLDER = 'backlog';
const UNSETTLED_FILE = 'unsettled.json';
const FORMAT = 1;

export const hasIdentity = (path: string): boolean => existsSync(join(path, IDENTITY_FILE));

export interface DataDirectoryInit {
  readonly path: string;
  readonly service: string;
  /** The replica's name. */
  readonly name: string;
}

/** Releases that had only static membership wrote no cluster id. */
interface IdentityFile
  extends Pick<Identity, 'nonce' | 'initialHash'>,
    Partial<Pick<Identity, 'clusterId' | 'generation'>> {
  readonly format: number;
  readonly service: string;
  readonly name: string;
  readonly createdAt: string;
}

/**
 * Opens or prepares the directory. A new directory has no `identity` until {@link DataDirectory.create}. Throws
 * FatalError if the directory is inaccessible, foreign, in use or damaged.
 */
export async function openDataDirectory(init: DataDirectoryInit): Promise<DataDirectory> {
  try {
    await makeDirectory(init.path);
    await repairIdentity(init.path);
    await checkContents(init.path);
    keepOthersOutOf(init.path);
  } catch (cause) {
    if (cause instanceof FatalError) throw cause;
    const message = `cannot use the data directory ${init.path}: ${reasonOf(cause)}`;
    throw new FatalError(message, { cause });
  }
  const isMade = (await readIdentity(init)) !== null;
  const folder = join(init.path, JOURNAL_FOLDER);
  const journal = await openLevelJournal({ folder, create: !isMade });
  try {
    // Read again under the journal's lock, since another process may have been creating the directory.
    const identity = await readIdentity(init);
    if (identity === null && journal.lastGroup > 0) {
      throw new FatalError(
        `${init.path} holds a write-ahead log, but its ${IDENTITY_FILE} is missing: put that file back, or ${REPLACE_REPLICA}`,
      );
    }
    if (identity !== null) await copyIdentity(init.path);
    return new DataDirectory(init, journal, identity);
  } catch (error) {
    await journal.close();
    throw error;
  }
}

export class DataDirectory {
  readonly journal: LevelJournal;
  readonly history: SegmentFolder;
  readonly backlog: SegmentFolder;
  readonly #init: DataDirectoryInit;
  #identity: Identity | null;

  constructor(init: DataDirectoryInit, journal: LevelJournal, identity: Identity | null) {
    this.#init = init;
    this.journal = journal;
    this.history = new SegmentFolder(join(init.path, HISTORY_FOLDER));
    this.backlog = new SegmentFolder(join(init.path, BACKLOG_FOLDER));
    this.#identity = identity;
  }

  /** Null = the directory is new and `create` comes next. */
  get identity(): Identity | null {
    return this.#identity;
  }

  /** Makes a new directory; durable once it resolves. */
  async create({ identity, snapshot, metadata }: Beginning): Promise<void> {
    if (this.#identity !== null) throw new FatalError(`${this.#init.path} exists already`);
    const { path, service, name } = this.#init;
    await this.journal.saveSnapshot({ throughGroup: 0, bytes: snapshot });
    for await (const [key, value] of metadata) await this.journal.writeMeta(key, value);
    const createdAt = new Date().toISOString();
    await writeIdentity(path, { format: FORMAT, service, name, createdAt, ...identity });
    await copyIdentity(path);
    this.#identity = identity;
  }

  async close(): Promise<void> {
    await this.journal.close();
  }
}

/** What file systems, file managers and container platforms put into an empty folder. */
const SYSTEM_FILE =
  /^(\.DS_Store|\._.*|\.(git)?keep|\.snapshots?|\.zfs|lost\+found|Thumbs\.db|desktop\.ini|@eaDir|System Volume Information)$/i;

/** Rejects a directory that has foreign files, unless hearsay has begun to use it. */
async function checkContents(path: string): Promise<void> {
  const names = await readdir(path);
  if (names.includes(IDENTITY_FILE) || existsSync(join(path, JOURNAL_FOLDER, 'lock'))) return;
  const foreign = names.filter(
    (name) => name !== JOURNAL_FOLDER && !isUnfinished(name) && !SYSTEM_FILE.test(name),
  );
  if (foreign.length === 0) return;
  const shown = foreign.slice(0, 5).join(', ') + (foreign.length > 5 ? ', …' : '');
  throw new FatalError(
    `${path} is not a hearsay data directory, and not empty (${shown}): nothing in it was changed; ` +
      'choose another --data',
  );
}

/** Returns null if there is no identity yet. Throws FatalError if the file is damaged or foreign. */
export async function readIdentity({
  path,
  service,
  name,
}: DataDirectoryInit): Promise<Identity | null> {
  const file = join(path, IDENTITY_FILE);
  const text = await attempt(`read ${file}`, () => textOf(file));
  if (text === null) return null;
  const found = parseIdentity(file, text);
  for (const [what, is, wanted] of [
    ['format', found.format, FORMAT],
    ['service', found.service, service],
    ['name', found.name, name],
  ] as const) {
    if (is === wanted) continue;
    throw new FatalError(
      `${path} was made for ${what} ${is}, not ${what} ${wanted}: choose another --data`,
    );
  }
  const { nonce, initialHash, clusterId = null, generation = 0 } = found;
  return { nonce, initialHash, clusterId, generation };
}

async function writeIdentity(path: string, identity: IdentityFile): Promise<void> {
  // Without a checksum, a flipped bit in the nonce would turn this replica into another member.
  const text = JSON.stringify(withChecksum(identity), null, 2);
  await attempt(`write ${IDENTITY_FILE} to ${path}`, () =>
    writeFileAtomically(join(path, IDENTITY_FILE), [Buffer.from(`${text}\n`)]),
  );
}

const textOf = (file: string): Promise<string | null> =>
  readAroundBadSectors(file).then(({ bytes }) => bytes.toString(), ifMissing(null));

async function copyIdentity(path: string): Promise<void> {
  await attempt(`copy ${IDENTITY_FILE} in ${path}`, async () => {
    const text = await textOf(join(path, IDENTITY_FILE));
    if (text !== null && text !== (await textOf(join(path, IDENTITY_COPY))))
      await writeFileAtomically(join(path, IDENTITY_COPY), [Buffer.from(text)]);
  });
}

/** Replaces a missing or damaged identity with its intact copy. */
async function repairIdentity(path: string): Promise<void> {
  const text = await textOf(join(path, IDENTITY_FILE));
  if (isIntact(text) || hasOtherFormat(text)) return;
  const copy = await textOf(join(path, IDENTITY_COPY));
  if (copy !== null && isIntact(copy))
    await writeFileAtomically(join(path, IDENTITY_FILE), [Buffer.from(copy)]);
}

/** A later format may have another checksum. If only the format's number breaks the checksum, that number is damaged. */
function hasOtherFormat(text: string | null): boolean {
  const found = Object(jsonIn(text ?? '')) as { format?: unknown };
  if (typeof found.format !== 'number' || found.format === FORMAT) return false;
  return !isIntact(JSON.stringify({ ...found, format: FORMAT }));
}

const isIntact = (text: string | null): boolean => hasRightChecksum(jsonIn(text ?? ''));

function parseIdentity(file: string, text: string): IdentityFile {
  if (isIntact(text) || hasOtherFormat(text)) return JSON.parse(text) as IdentityFile;
  throw new FatalError(`${file} is damaged: restore it from a copy, or ${REPLACE_REPLICA}`);
}
