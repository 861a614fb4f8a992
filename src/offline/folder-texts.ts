/**
 * A text store in a LevelDB. Each text is an entry of a log without gaps, because a logout by release 0.3.0 can clear
 * only such a log (rule A42). The caller runs one exchange at a time.
 */

import { HearsayError, thrownText } from '../base/errors.js';
import { syncDirectory } from '../platform/files/atomic-file.js';
import type { Level } from '../platform/journal/level-database.js';
import {
  KEY_END,
  LOG_ENTRIES,
  type TextChange,
  type TextExchange,
  type TextRead,
  type TextStore,
} from '../platform/ports/text-store.js';
import { FIRST, keyAt, positionOf } from './folder-keys.js';

/** Begins an entry, whose key and text follow in two lines. An empty entry is free, and any other is of release 0.3.0. */
const MARK = '#';

function keyIn(entry: Buffer, position: number): string {
  const isMarked = entry.toString('latin1', 0, 1) === MARK;
  if (isMarked) return entry.toString('latin1', 1, entry.indexOf('\n'));
  return LOG_ENTRIES + keyAt(position).toString('hex');
}

const textIn = (entry: string): string =>
  entry.startsWith(MARK) ? entry.slice(entry.indexOf('\n') + 1) : entry;

export class FolderTexts implements TextStore {
  readonly #level: Level;
  readonly #positions = new Map<string, number>();
  readonly #free: number[] = [];
  /** The keys of `#positions`, sorted. */
  #keys: string[] = [];
  #last = 0;

  /** Reads all entries, to learn their keys. */
  static async open(level: Level): Promise<FolderTexts> {
    const texts = new FolderTexts(level);
    await texts.#load();
    return texts;
  }

  private constructor(level: Level) {
    this.#level = level;
  }

  /** After a failure, the keys in memory may differ from the files, so the caller opens the store again. */
  async exchange({
    changes = [],
    reads = [],
    erases,
  }: TextExchange): Promise<Map<string, string>[]> {
    try {
      const entries = this.#entriesFor(changes);
      // An erasure that finds no entry may have to repeat a compaction that a crash has interrupted.
      const compacts = erases === true;
      // LevelDB would otherwise write a text and its deletion into one file, which no compaction rewrites.
      if (compacts) await this.#level.compactRange(FIRST, FIRST);
      await this.#write(entries);
      // An earlier text of the same key may have had any position.
      if (compacts) await this.#level.compactRange(FIRST, keyAt(this.#last));
      return await Promise.all(reads.map((read) => this.#read(read)));
    } catch (cause) {
      const message = `cannot use ${this.#level.location}: ${thrownText(cause)}`;
      throw new HearsayError('UNAVAILABLE', message, { cause });
    }
  }

  close(): Promise<void> {
    return this.#level.close();
  }

  async #load(): Promise<void> {
    const first = Number((await this.#level.get(FIRST))?.toString() ?? 1);
    // Damage leaves gaps, with which release 0.3.0 could not open the log.
    const gaps = new Map<number, string>();
    this.#last = first - 1;
    for await (const [key, entry] of this.#level.iterator({
      gte: keyAt(first),
      highWaterMarkBytes: 1 << 20,
    })) {
      const position = positionOf(key);
      for (let gap = this.#last + 1; gap < position; gap++) gaps.set(gap, '');
      this.#last = position;
      if (entry.length === 0) this.#free.push(position);
      else this.#positions.set(keyIn(entry, position), position);
    }
    this.#keys = [...this.#positions.keys()].sort();
    await this.#write(gaps);
    for (const position of gaps.keys()) this.#free.push(position);
  }

  /** Applies changes to the keys in memory, and returns the entries to write, by position. */
  #entriesFor(changes: readonly TextChange[]): Map<number, string> {
    const entries = new Map<number, string>();
    for (const change of changes) {
      if ('key' in change) {
        entries.set(this.#place(change.key), `${MARK}${change.key}\n${change.text}`);
        continue;
      }
      const [from, to] = this.#rangeOf(change.deleted);
      for (const key of this.#keys.splice(from, to - from)) {
        const position = this.#positions.get(key) as number;
        this.#positions.delete(key);
        this.#free.push(position);
        entries.set(position, '');
      }
    }
    return entries;
  }

  #place(key: string): number {
    const known = this.#positions.get(key);
    if (known !== undefined) return known;
    const position = this.#free.pop() ?? ++this.#last;
    this.#positions.set(key, position);
    this.#keys.splice(this.#countBefore(key), 0, key);
    return position;
  }

  async #write(entries: ReadonlyMap<number, string>): Promise<void> {
    if (entries.size === 0) return;
    const operations = Array.from(
      entries,
      ([position, entry]) =>
        ({ type: 'put', key: keyAt(position), value: Buffer.from(entry) }) as const,
    );
    await this.#level.batch(operations, { sync: true });
    // On macOS, LevelDB's sync leaves the data in the drive's cache. Node's sync flushes that cache.
    if (process.platform === 'darwin') await syncDirectory(this.#level.location);
  }

  async #read({ prefix, hasTexts }: TextRead): Promise<Map<string, string>> {
    const keys = this.#keys.slice(...this.#rangeOf(prefix));
    const entries = hasTexts
      ? await this.#level.getMany(keys.map((key) => keyAt(this.#positions.get(key) as number)))
      : [];
    return new Map(keys.map((key, at) => [key, textIn(entries[at]?.toString() ?? '')]));
  }

  #rangeOf(prefix: string): [from: number, to: number] {
    return [this.#countBefore(prefix), this.#countBefore(prefix + KEY_END)];
  }

  #countBefore(key: string): number {
    let [low, high] = [0, this.#keys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#keys[middle] as string) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
