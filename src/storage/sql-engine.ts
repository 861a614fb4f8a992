/** What `SqlDatabase` needs of a build of SQLite, in the terms of sql.js. */

import type { SqlValue } from '../ports/database.js';

export interface SqlStatement {
  bind(values: readonly SqlValue[]): unknown;
  /** True: there is a row. */
  step(): boolean;
  /** The values of the row. */
  get(): SqlValue[];
  /** All 64 bits of a column of the row; null if its value is not an INTEGER. */
  integerAt(column: number): bigint | null;
  reset(): void;
  free(): unknown;
  getColumnNames(): string[];
  /** The text up to the end of the first statement in it. */
  getSQL(): string;
}

export interface SqlConnection {
  prepare(sql: string): SqlStatement;
  exec(sql: string): unknown;
  create_function(name: string, call: (first: number, second: number) => void): unknown;
  getRowsModified(): number;
  /** The database as the bytes of an SQLite file. */
  export(): Uint8Array;
  close(): void;
}

export interface SqlEngine {
  /** An empty database, or the one in `bytes`. Throws when they are none. */
  open(bytes: Uint8Array | null): SqlConnection;
}
