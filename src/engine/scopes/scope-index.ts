/**
 * Keeps the ids of one scope's rows equal to the state (rule A41). A write only notes its key, and the next request
 * reads that row again. So a write that was undone costs one needless read.
 */

import { LIMITS } from '../../base/limits.js';
import { rowListOf } from '../../base/rows/row-list.js';
import type { RowChanges } from '../../base/rows/rows-query.js';
import type { PagedMapInit } from './paged-map.js';
import { PagedRows } from './paged-rows.js';
import type { ReadRow, RowReader } from './row-reader.js';

const STATEMENT_ROWS = 100;

/** A long row counts as one more row for each so many characters. */
const ROW_LENGTH = 2048;

/** Counting so many rows, or adding their ids to a sketch, takes as long as reading one row. */
const SKIMMED_ROWS = 16;

/** Larger changes do not travel with the digest. Each watcher would get them again after a reconnection. */
const LATEST_LENGTH = 8 * 1024;

export const changesOf = (rows: readonly ReadRow[], removed: readonly string[]): RowChanges => ({
  put: rowListOf(rows),
  removed,
});

/** The most that a row adds to an answer. Each row may have a heading of its own. */
export const sentLengthOf = ({ heading, text }: ReadRow): number => heading.length + text.length;

/** Counts the rows that all indexes have read. */
export interface Effort {
  rows: number;
}

export interface ScopeIndexInit extends Pick<PagedMapInit, 'cache' | 'onLost'> {
  readonly reader: RowReader;
  readonly effort: Effort;
}

export class ScopeIndex {
  readonly rows: PagedRows;
  /** The changes that the latest `refresh` has found, if they are small. */
  latest: RowChanges | undefined;
  readonly #reader: RowReader;
  readonly #effort: Effort;
  /** The number of rows before the first scan. Null once a write has made it doubtful that there are too many. */
  #counted: number | null;
  /** The key of the last row that the first scan has read. */
  #scanned: string | null = null;
  #isScanned = false;
  readonly #written = new Set<string>();
  /** The beginnings of the keys that `removeAll` has covered, up to a comma. */
  readonly #removedPrefixes = new Set<string>();

  constructor({ reader, effort, cache, onLost }: ScopeIndexInit) {
    this.#reader = reader;
    this.#effort = effort;
    const count = (this.#counted = this.#count());
    this.rows = new PagedRows({
      cache,
      onLost,
      expectedSize: count > LIMITS.scopeRows ? 0 : count,
    });
  }

  /** The share of `scopeRows` or `scopeBytes` that the scope takes, whichever is higher. */
  get fill(): number {
    const counted = this.#isScanned ? 0 : (this.#counted ?? LIMITS.scopeRows + 1);
    const rows = Math.max(this.rows.size, counted);
    return Math.max(rows / LIMITS.scopeRows, this.rows.length / LIMITS.scopeBytes);
  }

  get isTooLarge(): boolean {
    return this.fill > 1;
  }

  /** About how many rows the first scan has yet to read. 0 if that scan has ended, or cannot continue. */
  get unscannedRows(): number {
    if (this.#isScanned || this.isTooLarge) return 0;
    return Math.max(1, (this.#counted ?? 0) - this.rows.size);
  }

  get notedKeys(): number {
    return this.#written.size + this.#removedPrefixes.size;
  }

  /** `key` has the index of the table, and then the key after the prefix or its leading values. */
  onWrite(key: readonly (string | number)[], isWholeKey: boolean): void {
    if (!this.#isScanned && this.#scanned === null) {
      if (this.isTooLarge) this.#counted = null;
    } else if (isWholeKey) this.#written.add(JSON.stringify(key));
    else this.#removedPrefixes.add(JSON.stringify(key).slice(0, -1));
  }

  /** Reads about `most` of the rows that were written. */
  refresh(most: number): void {
    this.#counted ??= this.#count();
    this.#expandPrefixes();
    const end = this.#effort.rows + most;
    const [put, removed]: [ReadRow[], string[]] = [[], []];
    let length = 0;
    for (const key of this.#written) {
      if (this.#effort.rows >= end) break;
      const row = this.read(key);
      const earlier = this.rows.set(key, row);
      this.#written.delete(key);
      length += row === undefined ? key.length : sentLengthOf(row);
      if (row !== undefined && row.id !== earlier) put.push(row);
      else if (row === undefined && earlier !== undefined) removed.push(earlier);
    }
    if (put.length + removed.length > 0)
      this.latest = length <= LATEST_LENGTH ? changesOf(put, removed) : undefined;
  }

  /** Continues the first scan by about `most` rows. */
  scan(most: number): void {
    const end = this.#effort.rows + most;
    while (this.unscannedRows > 0 && this.#effort.rows <= end) {
      const rows = this.#reader.readAfter(this.#scanned, STATEMENT_ROWS);
      for (const row of rows) {
        this.rows.set(row.key, row);
        this.#scanned = row.key;
        this.#effort.rows += effortOf(row);
      }
      this.#isScanned = rows.length === 0;
    }
  }

  read(key: string): ReadRow | undefined {
    const row = this.#reader.read(key);
    this.#effort.rows += effortOf(row);
    return row;
  }

  sketch(cells: number): Uint32Array {
    if (!this.rows.hasSketch(cells)) this.#effort.rows += Math.ceil(this.rows.size / SKIMMED_ROWS);
    return this.rows.sketch(cells);
  }

  #count(): number {
    const count = this.#reader.count(LIMITS.scopeRows);
    this.#effort.rows += Math.ceil(count / SKIMMED_ROWS);
    return count;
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
}

const effortOf = (row: ReadRow | undefined): number =>
  1 + Math.floor((row?.text.length ?? 0) / ROW_LENGTH);
