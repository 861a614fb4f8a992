/** A device's SQLite database in memory. It binds and returns values as a replica of edition 2 does. */

import type { Database as SqlJsDatabase, Statement } from 'sql.js';
import { thrownText } from '../base/errors.js';
import { isLargeInteger } from '../base/large-integer.js';
import { expectClockUnread, resetClockReads } from '../engine/sqlite/sql-clock.js';
import type { SqlJsModule } from '../engine/sqlite/sql-js-module.js';
import type { Database, SqlRow, SqlValue } from '../platform/ports/database.js';

export type Sqlite = Pick<SqlJsModule, 'Database' | 'binder'>;

/** Statements kept prepared. The bound is for SQL text that a query makes at run time. */
const STATEMENTS_MAX = 256;

/** An automatic index would scan a whole table, and a stored image must not keep deleted values. */
const PRAGMAS = `
  PRAGMA journal_mode = MEMORY;
  PRAGMA synchronous = OFF;
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA temp_store = MEMORY;
  PRAGMA cache_size = -32768;
  PRAGMA automatic_index = OFF;
  PRAGMA secure_delete = ON`;

const DAMAGE =
  /^(?:database disk image is malformed|malformed database schema|file is not a database)/;

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

interface Prepared {
  readonly statement: Statement & { getBlob(column: number): Uint8Array };
  readonly handle: number;
  readonly columns: readonly string[];
}

export class Connection implements Database {
  readonly #sqlite: Sqlite;
  readonly #database: SqlJsDatabase;
  readonly #columnBytes: (handle: number, column: number) => number;
  readonly #prepared = new Map<string, Prepared>();
  #damage: string | null = null;

  constructor(sqlite: Sqlite, image: Uint8Array | null) {
    this.#sqlite = sqlite;
    this.#columnBytes = Reflect.get(sqlite, '_sqlite3_column_bytes') as () => number;
    this.#database = new sqlite.Database(image);
    this.exec(PRAGMAS);
  }

  all<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row[] {
    return this.#objects(sql, params, Infinity) as Row[];
  }

  get<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row | undefined {
    return this.#objects(sql, params, 1)[0] as Row | undefined;
  }

  run(sql: string, params: readonly SqlValue[] = []): number {
    this.arrays(sql, params, 1);
    return this.#database.getRowsModified();
  }

  arrays(sql: string, params: readonly SqlValue[], most = Infinity): SqlValue[][] {
    let prepared: Prepared | undefined;
    try {
      prepared = this.#prepare(sql);
      this.#bind(prepared, params);
      resetClockReads();
      const rows: SqlValue[][] = [];
      while (rows.length < most && prepared.statement.step()) rows.push(this.#valuesOf(prepared));
      expectClockUnread();
      return rows;
    } catch (cause) {
      if (DAMAGE.test(thrownText(cause))) this.#damage = thrownText(cause);
      throw new Error(`${thrownText(cause)}, in SQL: ${sql}`, { cause });
    } finally {
      prepared?.statement.reset();
    }
  }

  /** Throws if a statement has met damage, even if a query has caught that error. */
  expectSound(): void {
    if (this.#damage !== null) throw new Error(this.#damage);
  }

  exec(sql: string): void {
    this.#database.exec(sql);
  }

  /** No transaction may be open. */
  export(): Uint8Array {
    // sql.js frees all statements and opens the file again.
    const image = this.#database.export();
    this.#prepared.clear();
    this.exec(PRAGMAS);
    return image;
  }

  close(): void {
    this.#database.close();
  }

  #objects(sql: string, params: readonly SqlValue[], most: number): SqlRow[] {
    const rows = this.arrays(sql, params, most);
    const { columns } = this.#prepare(sql);
    return rows.map((values) => {
      const row: SqlRow = {};
      for (let at = 0; at < columns.length; at++) row[columns[at] as string] = values[at] ?? null;
      return row;
    });
  }

  #prepare(sql: string): Prepared {
    let prepared = this.#prepared.get(sql);
    if (prepared !== undefined) return prepared;
    if (this.#prepared.size >= STATEMENTS_MAX) {
      for (const { statement } of this.#prepared.values()) statement.free();
      this.#prepared.clear();
    }
    const statement = this.#database.prepare(sql) as Prepared['statement'];
    // SQLite's handle is the first field, under a minified name. The version of sql.js is pinned.
    const [handle] = Object.values(statement) as unknown as [number];
    prepared = { statement, handle, columns: statement.getColumnNames() };
    this.#prepared.set(sql, prepared);
    return prepared;
  }

  #bind({ statement, handle }: Prepared, params: readonly SqlValue[]): void {
    const { binder } = this.#sqlite;
    if (!binder.bindPlain(handle, params)) statement.bind([...params]);
    for (let at = 0; at < params.length; at++) {
      const value = params[at];
      if (isLargeInteger(value)) binder.bindInteger(handle, at + 1, value);
    }
  }

  #valuesOf({ statement, handle }: Prepared): SqlValue[] {
    const values = statement.get();
    for (let at = 0; at < values.length; at++) {
      const value = values[at];
      // sql.js drops a leading U+FEFF, and all that follows a U+0000.
      if (typeof value === 'string' && this.#columnBytes(handle, at) !== value.length)
        values[at] = DECODER.decode(statement.getBlob(at));
    }
    return values;
  }
}
