/**
 * Names the tables of a word index, and says which rows the index vouches for (rule A52). It has the terms of each row up to its
 * **last key**, unless that row is noted as stale. So empty tables are a right index too.
 */

import { listOf } from '../stored-layout.js';

const PREFIX = 'hearsay_search_';

/** These tables never leave their replica. */
export const isWordIndexTable = (table: string): boolean => table.startsWith(PREFIX);

export class IndexTables {
  /** The indexed rows, each with a short id and its terms as JSON. */
  readonly rows: string;
  /** The pairs of term and id. */
  readonly terms: string;
  /** The keys that were written since their rows were indexed. */
  readonly stale: string;
  /** The key columns of `rows` and `stale`. */
  readonly keys: readonly string[];
  /** A subquery, which has no row if the index is empty. */
  readonly lastKey: string;
  /** Selects the keys of the searched table beyond `lastKey`. */
  readonly keysBeyond: string;
  readonly #ownKeys: readonly string[];

  constructor(table: string, ownKeys: readonly string[]) {
    const name = table.toLowerCase();
    this.rows = `${PREFIX}rows_${name}`;
    this.terms = `${PREFIX}terms_${name}`;
    this.stale = `${PREFIX}stale_${name}`;
    this.keys = ownKeys.map((_, at) => `key${at}`);
    this.#ownKeys = ownKeys;
    const descending = this.keys.map((key) => `${key} DESC`).join();
    this.lastKey = `(SELECT ${this.keys.join()} FROM ${this.rows} ORDER BY ${descending} LIMIT 1)`;
    const own = listOf(ownKeys);
    this.keysBeyond = `SELECT ${own} FROM main."${table}" INDEXED BY "sqlite_autoindex_${table}_1" WHERE (${own}) > ${this.lastKey}`;
  }

  /** Returns the condition that joins a row of the searched table to a row with `keys`. */
  sameKey(row: string, entry: string): string {
    return this.#ownKeys.map((key, at) => `${row}."${key}" = ${entry}.key${at}`).join(' AND ');
  }
}
