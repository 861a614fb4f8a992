/**
 * The write statements of the open transaction. Many updates share one transaction, so undoing one update means
 * rolling all of them back and running the others' statements again. A savepoint for each update would copy every
 * page that the update touches, and `ON CONFLICT ROLLBACK` would discard the savepoint with the transaction.
 */

import type { SqlValue } from '../ports/database.js';

/** Above this size the transaction is committed, which empties the list. */
const BYTES_MAX = 4 * 1024 * 1024;
const BYTES_A_WRITE = 100;

export interface Write {
  readonly sql: string;
  readonly params: readonly SqlValue[];
  /** The statement threw. It is run again all the same: `OR FAIL` keeps the rows before the conflict. */
  hasFailed: boolean;
}

export class RedoList {
  readonly writes: Write[] = [];
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= BYTES_MAX;
  }

  /** Copies the parameters, since the caller may reuse them. */
  add(sql: string, params: readonly SqlValue[]): Write {
    const write = { sql, params: params.map(copyOf), hasFailed: false };
    this.#bytes += BYTES_A_WRITE;
    for (const value of params) if (typeof value !== 'number') this.#bytes += value?.length ?? 0;
    this.writes.push(write);
    return write;
  }
}

const copyOf = (value: SqlValue): SqlValue =>
  value instanceof Uint8Array ? new Uint8Array(value) : value;
