/**
 * A text store in a LevelDB. Each text is an entry of a log without gaps, because an earlier page's logout can clear
 * only such a log (rule A42). The caller runs one exchange at a time.
 */

import { crc32 } from 'node:zlib';
import { assert } from '../../base/assert.js';
import { HearsayError, thrownText } from '../../base/errors.js';
import type { Level } from '../../platform/journal/level-database.js';
import {
  KEY_END,
  type TextChange,
  type TextExchange,
  type TextRead,
  type TextStore,
} from '../../platform/ports/text-store.js';
import { bodyOfUnchecked } from '../compat/unchecked-texts.js';
import { CHECKED, FIRST, keyAt, positionOf } from './folder-keys.js';
import { type Change, openCache, put, writeDurably } from './folder-level.js';

// An entry is `%`, a checksum, the key, a line break and the text. An empty entry is free.

const BODY_AT = 9;

const headOf = (body: Buffer | string): string => `%${crc32(body).toString(16).padStart(8, '0')}`;

const entryOf = (body: string): string => headOf(body) + body;

const isIntact = (entry: Buffer): boolean =>
  entry.toString('latin1', 0, BODY_AT) === headOf(entry.subarray(BODY_AT));

const keyIn = (entry: Buffer): string => entry.toString('latin1', BODY_AT, entry.indexOf('\n'));

export class FolderTexts implements TextStore {
  readonly #level: Level;
  readonly #positions = new Map<string, number>();
  readonly #free: number[] = [];
  /** The keys of `#positions`, sorted. */
  #keys: string[] = [];
  #last = 0;

  /** Reads all entries, to verify them and to learn their keys. After damage, the store is empty. */
  static async open(folder: string): Promise<FolderTexts> {
    const texts = new FolderTexts(await openCache(folder));
    try {
      await texts.#load();
      return texts;
    } catch (error) {
      await texts.close();
      throw error;
    }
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
    const isChecked = (await this.#level.get(CHECKED)) !== undefined;
    const rewritten = new Map<number, string>();
    let isDamaged = false;
    this.#last = first - 1;
    for await (const [key, stored] of this.#level.iterator({
      gte: keyAt(first),
      highWaterMarkBytes: 1 << 20,
    })) {
      const position = positionOf(key);
      // Damage leaves gaps, and the log must have none.
      for (let gap = this.#last + 1; gap < position; gap++) {
        rewritten.set(gap, '');
        this.#free.push(gap);
      }
      this.#last = position;
      const converted =
        isChecked || stored.length === 0
          ? null
          : entryOf(bodyOfUnchecked(stored.toString(), position));
      if (converted !== null) rewritten.set(position, converted);
      const entry = converted === null ? stored : Buffer.from(converted);
      if (entry.length === 0) this.#free.push(position);
      else if (isIntact(entry)) this.#positions.set(keyIn(entry), position);
      else {
        isDamaged = true;
        this.#positions.set(`damaged ${position}`, position);
      }
    }
    this.#keys = [...this.#positions.keys()].sort();
    // The other entries may be useless without the damaged one, and no catalogue may list them.
    const entries = new Map([
      ...rewritten,
      ...this.#entriesFor(isDamaged ? [{ deleted: '' }] : []),
    ]);
    await this.#write(entries, isChecked ? [] : [put(CHECKED, '')]);
  }

  /** Applies changes to the keys in memory, and returns the entries to write, by position. */
  #entriesFor(changes: readonly TextChange[]): Map<number, string> {
    const entries = new Map<number, string>();
    for (const change of changes) {
      assert(!('blob' in change), 'a folder takes no blobs');
      if ('key' in change) {
        entries.set(this.#place(change.key), entryOf(`${change.key}\n${change.text}`));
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

  async #write(entries: ReadonlyMap<number, string>, more: Change[] = []): Promise<void> {
    const changes = [
      ...Array.from(entries, ([position, entry]) => put(keyAt(position), entry)),
      ...more,
    ];
    if (changes.length > 0) await writeDurably(this.#level, changes);
  }

  async #read({ prefix, hasTexts }: TextRead): Promise<Map<string, string>> {
    const keys = this.#keys.slice(...this.#rangeOf(prefix));
    const entries = hasTexts
      ? await this.#level.getMany(keys.map((key) => keyAt(this.#positions.get(key) as number)))
      : [];
    const textOf = (key: string, entry: Buffer | undefined): string => {
      if (entry === undefined || !isIntact(entry) || keyIn(entry) !== key)
        throw new Error('an entry is damaged, so the rows will be downloaded again');
      return entry.toString('utf8', entry.indexOf('\n') + 1);
    };
    return new Map(keys.map((key, at) => [key, hasTexts ? textOf(key, entries[at]) : '']));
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
