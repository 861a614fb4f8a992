/** The interface between `SqlDatabase` and a build of SQLite, and its implementation on sql.js. */

import type { Statement } from 'sql.js';
import { isError } from '../../base/any-realm.js';
import { wholeOf } from '../../base/byte-source.js';
import { FatalError, isMachineFailure, thrownText } from '../../base/errors.js';
import type { Edition, SqlValue } from '../../platform/ports/database.js';
import { ReplaceableModule } from './replaceable-module.js';
import type { EditableFile } from './space/file-shrinker.js';
import { loadSqlJsModule, openWithFile, type SqlJsModule } from './sql-js-module.js';

export interface SqlStatement {
  /** The statement must be new or reset. */
  bind(values: readonly SqlValue[]): unknown;
  /** After `bind`, makes a parameter a 64-bit INTEGER. `place` counts from 1. */
  bindInteger(place: number, value: number): void;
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
  readonly file: EditableFile;
  prepare(sql: string): SqlStatement;
  exec(sql: string): unknown;
  create_function(name: string, call: (first: number, second: number) => void): unknown;
  getRowsModified(): number;
  /** The database as the bytes of an SQLite file. */
  export(): Uint8Array;
  close(): void;
}

export interface SqlEngine {
  /** Opens the database in `bytes`, or an empty one. Throws if the bytes are not a database. */
  open(bytes: Uint8Array | null): SqlConnection;
  /** Present if the database has the WebAssembly module to itself. */
  readonly spare?: {
    load(): Promise<void>;
    /** Opens the file of a connection on the spare module, and never calls the former module again. */
    takeOver(connection: SqlConnection): SqlConnection;
  };
}

export interface SqlEngineOptions {
  /** The edition of the service. Edition 1 has the old extension functions of sql.js. @default 1 */
  readonly edition?: Edition | undefined;
  /** The database gets a WebAssembly module of its own, so that it can recover from an interruption. @default false */
  readonly isInterruptible?: boolean;
}

type ColumnBytes = (statement: number, column: number) => number;

/** Methods of sql.js that its type declarations lack. */
type FullStatement = Statement & {
  get(params: null, config: { useBigInt: true }): (SqlValue | bigint)[];
  getBlob(column: number): Uint8Array;
};

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

/** The modules that databases share, by edition. */
const shared = new Map<number, Promise<SqlJsModule>>();

/** Gives later databases new modules. Call it after a stop of code that may have been running in a shared one. */
export const discardSharedModules = (): void => shared.clear();

export async function loadSqlJs({
  edition = 1,
  isInterruptible = false,
}: SqlEngineOptions = {}): Promise<SqlEngine> {
  const load = (): Promise<SqlJsModule> => loadSqlJsModule(edition === 1);
  if (isInterruptible) return interruptibleEngine(new ReplaceableModule(await load(), load));
  const loading = shared.get(edition) ?? load();
  shared.set(edition, loading);
  const sqlJs = await loading;
  return { open: (bytes) => connectionOf(sqlJs, bytes) };
}

function interruptibleEngine(module: ReplaceableModule<SqlJsModule>): SqlEngine {
  const open = (bytes: Uint8Array | null): SqlConnection => connectionOf(module.current, bytes);
  return {
    open,
    spare: {
      load: () => module.loadSpare(),
      takeOver(connection) {
        module.replace();
        // sql.js copies by `slice`, which shares the memory of a Buffer. So even a large state moves at once.
        return open(wholeOf(connection.file));
      },
    },
  };
}

/** Wraps sql.js so that it returns text exactly as stored. */
function connectionOf(sqlJs: SqlJsModule, bytes: Uint8Array | null): SqlConnection {
  const { database, file } = openWithFile(sqlJs, bytes);
  return {
    file,
    prepare: (sql) => exactStatement(database.prepare(sql) as FullStatement, sqlJs),
    exec: (sql) => database.exec(sql),
    create_function: (name, call) => database.create_function(name, call),
    getRowsModified: () => database.getRowsModified(),
    export: () => database.export(),
    close: () => database.close(),
  };
}

function exactStatement(statement: FullStatement, sqlJs: SqlJsModule): SqlStatement {
  const columnBytes = Reflect.get(sqlJs, '_sqlite3_column_bytes') as ColumnBytes;
  // SQLite's handle is the first field, under a minified name. The version of sql.js is pinned.
  const [handle] = Object.values(statement) as [number];
  const { binder } = sqlJs;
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
    bind: (values) => binder.bindPlain(handle, values) || statement.bind(withoutBigints(values)),
    bindInteger: (place, value) => binder.bindInteger(handle, place, value),
    step: () => statement.step(),
    reset: () => statement.reset(),
    free: () => statement.free(),
    getColumnNames: () => statement.getColumnNames(),
    getSQL: () => statement.getSQL(),
  };
}

const bigintAsText = (value: SqlValue | bigint): SqlValue =>
  typeof value === 'bigint' ? String(value) : value;

/** sql.js would bind a bigint as INTEGER, but logged updates ran with TEXT. */
const withoutBigints = (values: readonly SqlValue[]): SqlValue[] =>
  Array.isArray(values) ? values.map(bigintAsText) : (values as SqlValue[]);

// Failures of SQLite itself, as opposed to mistakes in a statement.

/** SQLite's texts for NOMEM, IOERR, FULL, CORRUPT, NOTADB and CANTOPEN. sql.js gives no result codes. */
const ENGINE_MESSAGES: ReadonlySet<string> = new Set([
  'out of memory',
  'disk I/O error',
  'database or disk is full',
  'database disk image is malformed',
  'file is not a database',
  'unable to open database file',
]);

/** A trap, a failed allocation or a stack overflow stopped the WebAssembly module halfway. */
const ENGINE_ERRORS: ReadonlySet<string> = new Set([
  'RuntimeError',
  'WasmAllocError',
  'RangeError',
]);

/** SQLite's own message, without the prefix that only one of our two builds adds. */
export const sqliteMessage = (thrown: unknown): string =>
  thrownText(thrown).replace(/^SQLITE_\w+: sqlite3 result code \d+: /, '');

export const isEngineFailure = (thrown: unknown): boolean =>
  isMachineFailure(thrown) ||
  ENGINE_MESSAGES.has(sqliteMessage(thrown)) ||
  (isError(thrown) && ENGINE_ERRORS.has(thrown.name));

/** Whether a statement took all of SQLite's memory or stack. Unlike a storage error, an argument can cause this. */
export const isExhaustion = (thrown: unknown): boolean =>
  sqliteMessage(thrown) === 'out of memory' || (isError(thrown) && ENGINE_ERRORS.has(thrown.name));

/** The functions that sql.js has, and the build for pages lacks. */
const MEMORY_ONLY_FUNCTIONS: ReadonlySet<string> = new Set([
  ...['atn2', 'cot', 'coth', 'square'],
  ...['lower_quartile', 'mode', 'stdev', 'upper_quartile', 'variance'],
  ...['charindex', 'difference', 'leftstr', 'rightstr', 'padc', 'padl', 'padr'],
  ...['proper', 'replicate', 'reverse', 'strfilter'],
  ...['fts3_tokenizer', 'matchinfo', 'offsets', 'optimize'],
]);

/** Returns the error that stops a replica if its peers in memory can execute the failed statement, else null. */
export function missingFunctionError(cause: unknown): FatalError | null {
  const [, name = ''] = /^(?:no such|unknown) function: (\w+)/.exec(sqliteMessage(cause)) ?? [];
  if (!MEMORY_ONLY_FUNCTIONS.has(name.toLowerCase())) return null;
  return new FatalError(
    `an update calls the SQL function ${name}, which only a state in memory has; nothing acknowledged is lost: ` +
      'restart this replica with --state memory, or compute the same value without that function',
    { cause },
  );
}

/** As arguments these take 128 KiB of the stack. */
const STACK_FILLER: readonly number[] = Array.from({ length: 16_384 }, () => 0);

/** Throws RangeError if the stack is nearly full, so that a service's endless recursion ends outside SQLite. */
export function expectStackRoom(): void {
  Reflect.apply(() => {}, undefined, STACK_FILLER);
}
