/** sql.js as an `SqlEngine` that returns text exactly as it is stored. */

import initSqlJs, { type Statement } from 'sql.js';
import type { SqlValue } from '../ports/database.js';
import type { SqlConnection, SqlEngine, SqlStatement } from './sql-engine.js';

type ColumnBytes = (statement: number, column: number) => number;

/** Methods of sql.js that its type declarations lack. */
type FullStatement = Statement & {
  get(params: null, config: { useBigInt: true }): (SqlValue | bigint)[];
  getBlob(column: number): Uint8Array;
};

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

/** Loads the WebAssembly module on the first call of the process. */
export async function loadSqlJs(): Promise<SqlEngine> {
  const sqlJs = await initSqlJs();
  const columnBytes = Reflect.get(sqlJs, '_sqlite3_column_bytes') as ColumnBytes;
  return {
    open(bytes): SqlConnection {
      const database = new sqlJs.Database(bytes);
      return {
        prepare: (sql) => exactStatement(database.prepare(sql) as FullStatement, columnBytes),
        exec: (sql) => database.exec(sql),
        create_function: (name, call) => database.create_function(name, call),
        getRowsModified: () => database.getRowsModified(),
        export: () => database.export(),
        close: () => database.close(),
      };
    },
  };
}

function exactStatement(statement: FullStatement, columnBytes: ColumnBytes): SqlStatement {
  // SQLite's handle is the first field, under a minified name. The version of sql.js is pinned.
  const [handle] = Object.values(statement) as [number];
  return {
    get() {
      const values = statement.get();
      for (let column = 0; column < values.length; column++) {
        const value = values[column];
        if (typeof value !== 'string') continue;
        // sql.js drops a leading U+FEFF. `getBlob` is slow, so it reads only text that lacks bytes.
        const stored = columnBytes(handle, column);
        if (stored === value.length) continue;
        if (stored === Buffer.byteLength(value) && !value.includes('\ufffd')) continue;
        values[column] = DECODER.decode(statement.getBlob(column));
      }
      return values;
    },
    integerAt(column) {
      const value = statement.get(null, { useBigInt: true })[column];
      return typeof value === 'bigint' ? value : null;
    },
    bind: (values) => statement.bind(values as SqlValue[]),
    step: () => statement.step(),
    reset: () => statement.reset(),
    free: () => statement.free(),
    getColumnNames: () => statement.getColumnNames(),
    getSQL: () => statement.getSQL(),
  };
}
