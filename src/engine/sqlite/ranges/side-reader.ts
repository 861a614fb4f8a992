/** Runs the tracker's own SELECTs beside a service's statement. They change nothing that the statement can see. */

import type { SqlValue } from '../../../platform/ports/database.js';
import type { BareConnection, SqlStatement } from '../sql-connection.js';
import { isEngineFailure } from '../sql-failures.js';

/** The texts follow from the schema and the followed groupings, so there are seldom more. */
const STATEMENTS_MAX = 256;

export class SideReader {
  readonly #connection: BareConnection;
  readonly #statements = new Map<string, SqlStatement>();

  constructor(connection: BareConnection) {
    this.#connection = connection;
  }

  /** Returns the rows of a statement that is not kept prepared. */
  once(sql: string, params: readonly SqlValue[] = []): SqlValue[][] {
    const statement = this.#connection.prepare(sql);
    try {
      return rowsOf(statement, params, Infinity);
    } finally {
      statement.free();
    }
  }

  /** Returns at most `limit` rows, or null if the statement fails. Only a failure of SQLite itself is thrown. */
  first(limit: number, sql: string, params: readonly SqlValue[] = []): SqlValue[][] | null {
    try {
      return rowsOf(this.#statements.get(sql) ?? this.#prepare(sql), params, limit);
    } catch (error) {
      // A generated column can fail. The update must not fail with it, because replicas without followers execute it.
      if (isEngineFailure(error)) throw error;
      return null;
    }
  }

  #prepare(sql: string): SqlStatement {
    if (this.#statements.size >= STATEMENTS_MAX) {
      for (const statement of this.#statements.values()) statement.free();
      this.#statements.clear();
    }
    const statement = this.#connection.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }
}

function rowsOf(statement: SqlStatement, params: readonly SqlValue[], limit: number): SqlValue[][] {
  try {
    statement.bind(params);
    const rows: SqlValue[][] = [];
    while (rows.length < limit && statement.step()) rows.push(statement.get());
    return rows;
  } finally {
    statement.reset();
  }
}
