/** A shared log in a folder, with one LevelDB for each user. LevelDB locks it, so one process has it at a time. */

import { createHash } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { HearsayError, thrownText } from '../base/errors.js';
import { makeDirectory, syncDirectory } from '../platform/files/atomic-file.js';
import { isOpenInThisProcess, type Level, openLevel } from '../platform/journal/level-database.js';
import type { LogEntry, SharedLog } from '../platform/ports/shared-log.js';
import type { UnsentOptions } from './api.js';
import { FIRST, keyAt, positionOf } from './folder-keys.js';
import { FolderTexts } from './folder-texts.js';
import type { RowPlatform } from './stored-rows.js';
import type { OpenUserLog } from './unsent.js';

/** A user's name may be no valid file name, or differ from another name only in case. */
const folderOf = (user: string): string =>
  `user-${createHash('sha256').update(user).digest('hex').slice(0, 32)}`;

export const openFolder = (storage: string, user: string): Promise<SharedLog> =>
  openAt(join(storage, folderOf(user)), logIn);

const hasFolder = (storage: string, user: string): Promise<boolean> =>
  stat(join(storage, folderOf(user))).then(
    () => true,
    ({ code }: NodeJS.ErrnoException) => code !== 'ENOENT',
  );

export const FOLDER_ROWS: RowPlatform = {
  hasLog: hasFolder,
  openTexts: (storage, user) =>
    openAt(join(storage, folderOf(user)), (level) => FolderTexts.open(level)),
};

/** Lists the logs of all users but one. */
export async function listFolders({ storage, except }: UnsentOptions): Promise<OpenUserLog[]> {
  const names = await readdir(storage).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return [];
    const message = `the offline storage cannot be listed: ${thrownText(cause)}`;
    throw new HearsayError('UNAVAILABLE', message, { cause, definite: true, retriable: false });
  });
  const own = except === undefined ? null : folderOf(except);
  return names
    .filter((name) => /^user-[\da-f]{32}$/.test(name) && name !== own)
    .map((name) => () => openAt(join(storage, name), logIn));
}

async function logIn(level: Level): Promise<SharedLog> {
  return new FolderLog(level, await positionsIn(level));
}

async function openAt<Opened>(
  folder: string,
  use: (level: Level) => Promise<Opened>,
): Promise<Opened> {
  let level: Level | undefined;
  try {
    await makeDirectory(folder, 0o700);
    level = await openLevel(folder, true);
    return await use(level);
  } catch (cause) {
    await level?.close();
    const why = isOpenInThisProcess(cause)
      ? `this process has it open for the same user: share that store, or close it first`
      : thrownText(cause);
    const message = `the offline storage cannot be opened: ${why}`;
    throw new HearsayError('UNAVAILABLE', message, { cause, definite: true, retriable: false });
  }
}

interface Positions {
  readonly first: number;
  readonly last: number;
}

async function positionsIn(level: Level): Promise<Positions> {
  const first = Number((await level.get(FIRST))?.toString() ?? 1);
  const keys = await level.keys({ gt: FIRST }).all();
  const hasGap = keys.some((key, index) => !key.equals(keyAt(first + index)));
  if (hasGap || (first > 1 && keys.length === 0))
    throw new Error(
      `${level.location} is damaged: save a copy, then delete that folder, which loses its unsent updates`,
    );
  return { first, last: first + keys.length - 1 };
}

type Change = { type: 'put'; key: Buffer; value: Buffer } | { type: 'del'; key: Buffer };

const put = (key: Buffer, text: string): Change => ({ type: 'put', key, value: Buffer.from(text) });

class FolderLog implements SharedLog {
  onAppend = (): void => {};
  readonly #level: Level;
  #first: number;
  #last: number;
  #failure: HearsayError | null = null;

  constructor(level: Level, { first, last }: Positions) {
    this.#level = level;
    this.#first = first;
    this.#last = last;
  }

  async exchange(position: number, added: readonly string[]): Promise<LogEntry[]> {
    const earlier = position < this.#last ? await this.#readAfter(position) : [];
    const entries = added.map((text, index) => ({ position: this.#last + 1 + index, text }));
    if (added.length > 0)
      await this.#write(entries.map((entry) => put(keyAt(entry.position), entry.text)));
    this.#last += added.length;
    return [...earlier, ...entries];
  }

  async replace({ position, text }: LogEntry): Promise<void> {
    if (position < this.#first) return;
    const changes = [put(FIRST, String(position)), put(keyAt(position), text)];
    for (let at = this.#first; at < position; at++) changes.push({ type: 'del', key: keyAt(at) });
    // LevelDB would otherwise write a text and its deletion into one file, which no compaction rewrites.
    await this.#compact(position);
    await this.#write(changes);
    this.#first = position;
    // Deleted values otherwise stay in LevelDB's files, also after `erase`.
    await this.#compact(position);
  }

  async #compact(position: number): Promise<void> {
    await this.#level.compactRange(FIRST, keyAt(position)).catch((cause: unknown) => {
      throw new HearsayError('UNAVAILABLE', this.#describe('compact', cause), { cause });
    });
  }

  clear(): Promise<void> {
    return this.replace({ position: this.#last, text: '' });
  }

  close(): Promise<void> {
    return this.#level.close();
  }

  async #readAfter(position: number): Promise<LogEntry[]> {
    try {
      const range = { gt: keyAt(position), lte: keyAt(this.#last) };
      const stored = await this.#level.iterator(range).all();
      return stored.map(([key, text]) => ({
        position: positionOf(key),
        text: text.toString(),
      }));
    } catch (cause) {
      throw new HearsayError('UNAVAILABLE', this.#describe('read', cause), {
        cause,
        definite: true,
      });
    }
  }

  /** A failed write may be on the disk, so no later write may reuse its positions. */
  async #write(changes: Change[]): Promise<void> {
    if (this.#failure !== null) throw this.#failure;
    try {
      await this.#level.batch(changes, { sync: true });
      // On macOS, LevelDB's sync leaves the data in the drive's cache. Node's sync flushes that cache.
      if (process.platform === 'darwin') await syncDirectory(this.#level.location);
    } catch (cause) {
      const message = `${this.#describe('write', cause)}; correct that, then open the store again`;
      const options = { cause, retriable: false };
      this.#failure = new HearsayError('UNAVAILABLE', message, { ...options, definite: true });
      throw new HearsayError('UNAVAILABLE', message, { ...options, definite: false });
    }
  }

  #describe(action: string, cause: unknown): string {
    return `cannot ${action} ${this.#level.location}: ${thrownText(cause)}`;
  }
}
