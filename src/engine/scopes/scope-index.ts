/**
 * Keeps the ids of one scope's rows equal to the state (rule A41). A write only notes its key, and the next request
 * reads that row again. So a write that was undone costs one needless read.
 */

import { LIMITS } from '../../base/limits.js';
import { RowSet } from '../../base/row-set.js';
import type { RowChanges } from '../../base/rows-query.js';
import type { ReadRow, RowReader } from './row-reader.js';

/** One request reads about so many rows and characters, so that it pauses the replica only briefly. */
const SLICE_ROWS = 2000;
const SLICE_LENGTH = 4 * 1024 * 1024;
const STATEMENT_ROWS = 100;

/** Larger changes do not travel with the digest. Each watcher would get them again after a reconnection. */
const LATEST_LENGTH = 8 * 1024;

export const changesOf = (texts: readonly string[], removed: readonly string[]): RowChanges => ({
  put: `[${texts.join(',')}]`,
  removed,
});

export class ScopeIndex {
  readonly rows = new RowSet();
  readonly reader: RowReader;
  /** The changes that the latest `refresh` has found, if they are small. */
  latest: RowChanges | undefined;
  readonly #lengths = new Map<string, number>();
  #length = 0;
  /** The key of the last row that the first scan has read. */
  #scanned: string | null = null;
  #isScanned = false;
  readonly #written = new Set<string>();
  /** The beginnings of the keys that `removeAll` has covered, up to a comma. */
  readonly #removedPrefixes = new Set<string>();

  constructor(reader: RowReader) {
    this.reader = reader;
  }

  get isTooLarge(): boolean {
    return this.rows.size > LIMITS.scopeRows || this.#length > LIMITS.scopeBytes;
  }

  /** The number of keys in memory. */
  get weight(): number {
    return this.rows.size + this.#written.size + this.#removedPrefixes.size;
  }

  /** `key` has the index of the table, and then the key after the prefix or its leading values. */
  onWrite(key: readonly (string | number)[], isWholeKey: boolean): void {
    const text = JSON.stringify(key);
    if (isWholeKey) this.#written.add(text);
    else this.#removedPrefixes.add(text.slice(0, -1));
  }

  /** Reads a slice of the rows that may differ. Returns whether `rows` now equals the state. */
  refresh(): boolean {
    this.#expandPrefixes();
    const slice = { rows: 0, length: 0 };
    const hasRoom = (): boolean => slice.rows < SLICE_ROWS && slice.length < SLICE_LENGTH;
    const [put, removed]: [string[], string[]] = [[], []];
    for (const key of this.#written) {
      if (!hasRoom()) break;
      const row = this.reader.read(key);
      const earlier = this.#set(key, row);
      this.#written.delete(key);
      slice.rows++;
      slice.length += (row?.text ?? key).length;
      if (row !== undefined && row.id !== earlier) put.push(row.text);
      else if (row === undefined && earlier !== undefined) removed.push(earlier);
    }
    if (put.length + removed.length > 0)
      this.latest = slice.length <= LATEST_LENGTH ? changesOf(put, removed) : undefined;
    while (!this.#isScanned && !this.isTooLarge && hasRoom()) {
      const rows = this.reader.readAfter(this.#scanned, STATEMENT_ROWS);
      for (const row of rows) {
        this.#set(row.key, row);
        this.#scanned = row.key;
        slice.length += row.text.length;
      }
      slice.rows += rows.length;
      this.#isScanned = rows.length === 0;
    }
    return this.#written.size === 0 && (this.#isScanned || this.isTooLarge);
  }

  /** A removal changes only rows that exist. A comma inside a text can only cause a needless read. */
  #expandPrefixes(): void {
    const prefixes = this.#removedPrefixes;
    if (prefixes.size === 0) return;
    for (const key of this.rows.keys()) {
      for (let end = key.indexOf(','); end >= 0; end = key.indexOf(',', end + 1))
        if (prefixes.has(key.slice(0, end))) this.#written.add(key);
      if (prefixes.has(key.slice(0, -1))) this.#written.add(key);
    }
    prefixes.clear();
  }

  #set(key: string, row: ReadRow | undefined): string | undefined {
    this.#length += (row?.text.length ?? 0) - (this.#lengths.get(key) ?? 0);
    if (row === undefined) this.#lengths.delete(key);
    else this.#lengths.set(key, row.text.length);
    return this.rows.set(key, row?.id);
  }
}
