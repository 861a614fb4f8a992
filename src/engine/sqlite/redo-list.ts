/**
 * The writes of the open transaction, which many updates share. Undoing one update rolls back all of them, and repeats the
 * other updates' statements. A savepoint for each update would copy every touched page, and `ON CONFLICT ROLLBACK` would
 * discard the savepoint too.
 */

import { isBytes } from '../../base/any-realm.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { isSameValue } from './sql-runner.js';

/** Above this size the transaction is committed, which empties the list. */
const BYTES_MAX = 4 * 1024 * 1024;
const BYTES_A_WRITE = 100;

export interface Write {
  readonly sql: string;
  readonly params: readonly SqlValue[];
  /** The statement threw. It is run again all the same: `OR FAIL` keeps the rows before the conflict. */
  hasFailed: boolean;
  /** The rows that the statement has changed. Only a trial notes them. */
  changes: number;
}

export class RedoList {
  readonly writes: Write[] = [];
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= BYTES_MAX;
  }

  /** Copies the parameters, since the caller may reuse them. */
  add(sql: string, params: readonly SqlValue[]): Write {
    return this.push({ sql, params: params.map(copyOf), hasFailed: false, changes: 0 });
  }

  push(write: Write): Write {
    this.#bytes += BYTES_A_WRITE;
    for (const value of write.params)
      if (typeof value !== 'number') this.#bytes += value?.length ?? 0;
    this.writes.push(write);
    return write;
  }
}

const copyOf = (value: SqlValue): SqlValue => (isBytes(value) ? new Uint8Array(value) : value);

/** The writes of a finished trial, which the open transaction still has. A write that repeats the next of them need not run (rule N6). */
export class HeldWrites {
  readonly #writes: readonly Write[];
  readonly #bindsIntegers: boolean;
  #repeated = 0;

  constructor(writes: readonly Write[], bindsIntegers: boolean) {
    this.#writes = writes;
    this.#bindsIntegers = bindsIntegers;
  }

  get areAllRepeated(): boolean {
    return this.#repeated === this.#writes.length;
  }

  /** Returns the next write if this statement repeats it, and otherwise null. */
  repeatedBy(sql: string, params: readonly SqlValue[], bindsIntegers: boolean): Write | null {
    const write = this.#writes[this.#repeated];
    if (write?.sql !== sql || write.hasFailed || bindsIntegers !== this.#bindsIntegers) return null;
    if (params.length !== write.params.length) return null;
    if (!write.params.every((value, at) => isSameValue(params[at], value))) return null;
    this.#repeated++;
    return write;
  }
}
