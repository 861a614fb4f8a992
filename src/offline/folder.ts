/** A shared log in a folder, with one LevelDB for each user. LevelDB locks it, so one process has it at a time. */

import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { HearsayError, thrownText } from '../base/errors.js';
import type { LogEntry, SharedLog } from '../platform/ports/shared-log.js';
import { type Level, openLevel } from '../platform/journal/level-database.js';

/** Holds the first position. LevelDB drops damaged blocks silently, so each opening looks for gaps. */
const FIRST = keyAt(0);

const OPEN_HERE = new Set<string>();

export async function openFolder(storage: string, user: string): Promise<SharedLog> {
  // A user's name may be no valid file name, or differ from another name only in case.
  const folder = join(
    storage,
    `user-${createHash('sha256').update(user).digest('hex').slice(0, 32)}`,
  );
  let level: Level | undefined;
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    level = await openLevel(folder, true);
    return new FolderLog(folder, level, await readAll(level));
  } catch (cause) {
    await level?.close();
    const why = OPEN_HERE.has(resolve(folder))
      ? `this process has it open for the same user: share that store, or close it first`
      : thrownText(cause);
    const message = `the offline storage cannot be opened: ${why}`;
    throw new HearsayError('UNAVAILABLE', message, { cause, definite: true, retriable: false });
  }
}

async function readAll(level: Level): Promise<LogEntry[]> {
  const first = Number((await level.get(FIRST))?.toString() ?? 1);
  const stored = await level.iterator({ gt: FIRST }).all();
  const hasGap = stored.some(([key], index) => !key.equals(keyAt(first + index)));
  if (hasGap || (first > 1 && stored.length === 0))
    throw new Error(`${level.location} is damaged: save a copy, then delete that folder`);
  return stored.map(([, text], index) => ({ position: first + index, text: text.toString() }));
}

function keyAt(position: number): Buffer {
  const key = Buffer.alloc(6);
  key.writeUIntBE(position, 0, key.length);
  return key;
}

type Change = { type: 'put'; key: Buffer; value: Buffer } | { type: 'del'; key: Buffer };

const put = (key: Buffer, text: string): Change => ({ type: 'put', key, value: Buffer.from(text) });

class FolderLog implements SharedLog {
  onAppend = (): void => {};
  readonly #folder: string;
  readonly #level: Level;
  /** The entries of earlier runs, until the store has read them. */
  #unread: LogEntry[];
  #first: number;
  #last: number;
  #failure: HearsayError | null = null;

  constructor(folder: string, level: Level, entries: LogEntry[]) {
    this.#folder = resolve(folder);
    OPEN_HERE.add(this.#folder);
    this.#level = level;
    this.#unread = entries;
    this.#first = entries[0]?.position ?? 1;
    this.#last = entries.at(-1)?.position ?? 0;
  }

  async exchange(position: number, added: readonly string[]): Promise<LogEntry[]> {
    const entries = added.map((text, index) => ({ position: this.#last + 1 + index, text }));
    if (added.length > 0)
      await this.#write(entries.map((entry) => put(keyAt(entry.position), entry.text)));
    this.#last += added.length;
    this.#unread = this.#unread.filter((entry) => entry.position > position);
    return [...this.#unread, ...entries];
  }

  async replace({ position, text }: LogEntry): Promise<void> {
    const changes = [put(FIRST, String(position)), put(keyAt(position), text)];
    for (let at = this.#first; at < position; at++) changes.push({ type: 'del', key: keyAt(at) });
    await this.#write(changes);
    this.#first = position;
    // Deleted values otherwise stay in LevelDB's files, also after `erase`.
    await this.#level.compactRange(FIRST, keyAt(position)).catch((cause: unknown) => {
      throw new HearsayError(
        'UNAVAILABLE',
        `cannot compact ${this.#folder}: ${thrownText(cause)}`,
        { cause },
      );
    });
  }

  close(): Promise<void> {
    OPEN_HERE.delete(this.#folder);
    return this.#level.close();
  }

  /** A failed write may be on the disk, so no later write may reuse its positions. */
  async #write(changes: Change[]): Promise<void> {
    if (this.#failure !== null) throw this.#failure;
    try {
      await this.#level.batch(changes, { sync: true });
    } catch (cause) {
      const message = `cannot write ${this.#folder}: ${thrownText(cause)}; correct that, then open the store again`;
      const options = { cause, retriable: false };
      this.#failure = new HearsayError('UNAVAILABLE', message, { ...options, definite: true });
      throw new HearsayError('UNAVAILABLE', message, { ...options, definite: false });
    }
  }
}
