/** A text store in a LevelDB. Its caller runs one exchange at a time. */

import { HearsayError, thrownText } from '../base/errors.js';
import { syncDirectory } from '../platform/files/atomic-file.js';
import type { Level } from '../platform/journal/level-database.js';
import {
  KEY_END,
  type TextChange,
  type TextExchange,
  type TextRead,
  type TextStore,
} from '../platform/ports/text-store.js';

/** Each key is stored twice, because LevelDB reads a key's value even if only the key is wanted. */
const [TEXTS, KEYS] = ['a', 'b'];

/** For more prefixes, one compaction of everything is quicker. */
const COMPACTED_PREFIXES = 8;

const rangeOf = (prefix: string): { gte: Buffer; lt: Buffer } => ({
  gte: Buffer.from(prefix),
  lt: Buffer.from(prefix + KEY_END),
});

export class FolderTexts implements TextStore {
  readonly #level: Level;

  constructor(level: Level) {
    this.#level = level;
  }

  async exchange({
    changes = [],
    reads = [],
    erases,
  }: TextExchange): Promise<Map<string, string>[]> {
    try {
      const erased = erases === true ? changes.filter((change) => 'deleted' in change) : [];
      const prefixes =
        erased.length > COMPACTED_PREFIXES ? [''] : erased.map((each) => each.deleted);
      // LevelDB would otherwise write a text and its deletion into one file, which no compaction rewrites.
      await this.#compact(prefixes.slice(0, 1));
      if (changes.length > 0) await this.#write(changes);
      await this.#compact(prefixes);
      return await Promise.all(reads.map((read) => this.#read(read)));
    } catch (cause) {
      const message = `cannot use ${this.#level.location}: ${thrownText(cause)}`;
      throw new HearsayError('UNAVAILABLE', message, { cause });
    }
  }

  close(): Promise<void> {
    return this.#level.close();
  }

  async #write(changes: readonly TextChange[]): Promise<void> {
    /** Null for a deleted key. */
    const texts = new Map<string, string | null>();
    for (const change of changes) {
      if ('key' in change) {
        texts.set(change.key, change.text);
        continue;
      }
      const stored = await this.#read({ prefix: change.deleted });
      for (const key of [...stored.keys(), ...texts.keys()])
        if (key.startsWith(change.deleted)) texts.set(key, null);
    }
    const operations = [...texts].flatMap(([own, text]) =>
      [TEXTS, KEYS].map((space) => {
        const key = Buffer.from(space + own);
        if (text === null) return { type: 'del', key } as const;
        return { type: 'put', key, value: Buffer.from(space === TEXTS ? text : '') } as const;
      }),
    );
    await this.#level.batch(operations, { sync: true });
    // On macOS, LevelDB's sync leaves the data in the drive's cache. Node's sync flushes that cache.
    if (process.platform === 'darwin') await syncDirectory(this.#level.location);
  }

  async #read({ prefix, hasTexts }: TextRead): Promise<Map<string, string>> {
    const stored = await this.#level.iterator(rangeOf((hasTexts ? TEXTS : KEYS) + prefix)).all();
    return new Map(stored.map(([key, text]) => [key.toString().slice(1), text.toString()]));
  }

  async #compact(prefixes: readonly string[]): Promise<void> {
    for (const { gte, lt } of prefixes.map((prefix) => rangeOf(TEXTS + prefix)))
      await this.#level.compactRange(gte, lt);
  }
}
