/**
 * SQLite on page files, as sql.js gives it on memory: the same values go in and come out, so that a replica has
 * the same state on either. Functions that are called for each value are taken from the WebAssembly module
 * itself, without the package's checks.
 */

import type { Sqlite3Static } from '@sqlite.org/sqlite-wasm';
import { isBytes, isError } from '../../../base/any-realm.js';
import { wholeOf } from '../../../base/byte-source.js';
import { UTF8_BYTES_MAX } from '../../../base/bytes.js';
import type { SqlValue } from '../../../platform/ports/database.js';
import type { EditableFile } from '../space/file-shrinker.js';
import type { SqlConnection, SqlStatement } from '../sql-connection.js';
import type { PageFile } from './page-file.js';
import { type SqliteFiles, VFS_NAME } from './sqlite-files.js';

/** The functions of SQLite's C interface (https://sqlite.org/c3ref/funclist.html); pointers are numbers. */
interface Functions {
  sqlite3_bind_blob(
    statement: number,
    place: number,
    at: number,
    length: number,
    end: number,
  ): number;
  sqlite3_bind_double(statement: number, place: number, value: number): number;
  sqlite3_bind_int(statement: number, place: number, value: number): number;
  sqlite3_bind_int64(statement: number, place: number, value: bigint): number;
  sqlite3_bind_null(statement: number, place: number): number;
  sqlite3_bind_text(
    statement: number,
    place: number,
    at: number,
    length: number,
    end: number,
  ): number;
  sqlite3_changes(connection: number): number;
  sqlite3_clear_bindings(statement: number): number;
  sqlite3_column_blob(statement: number, column: number): number;
  sqlite3_column_bytes(statement: number, column: number): number;
  sqlite3_column_double(statement: number, column: number): number;
  sqlite3_column_int64(statement: number, column: number): bigint;
  sqlite3_column_text(statement: number, column: number): number;
  sqlite3_column_type(statement: number, column: number): number;
  sqlite3_data_count(statement: number): number;
  sqlite3_reset(statement: number): number;
  sqlite3_step(statement: number): number;
}

const [ROW, DONE] = [100, 101];
const [INTEGER, FLOAT, TEXT, BLOB] = [1, 2, 3, 4];
/** SQLite takes its own copy of a value. */
const COPIED = -1;
const SCRATCH_BYTES = 64 * 1024;

type Connection = InstanceType<Sqlite3Static['oo1']['DB']>;
type Prepared = ReturnType<Connection['prepare']>;

export class PagedConnection implements SqlConnection {
  readonly #sqlite: Sqlite3Static;
  readonly #files: SqliteFiles;
  readonly #db: Connection;
  readonly #heap: Heap;
  readonly file: EditableFile;

  constructor(sqlite: Sqlite3Static, files: SqliteFiles, file: PageFile) {
    this.#sqlite = sqlite;
    this.#files = files;
    this.file = editable(file);
    const name = files.name(file);
    try {
      this.#db = this.#trying(
        () => new sqlite.oo1.DB({ filename: name, flags: 'c', vfs: VFS_NAME }),
      );
    } finally {
      files.forget(name);
    }
    this.#heap = new Heap(sqlite);
    const { capi } = sqlite;
    // sql.js takes "text" for text where there is no such column.
    for (const option of [capi.SQLITE_DBCONFIG_DQS_DDL, capi.SQLITE_DBCONFIG_DQS_DML]) {
      capi.sqlite3_db_config(this.#pointer, option, 1, 0);
    }
  }

  get #pointer(): number {
    return this.#db.pointer ?? 0;
  }

  prepare(sql: string): SqlStatement {
    const prepared = this.#trying(() => this.#db.prepare(sql));
    return new PagedStatement(this.#sqlite, prepared, this.#heap, () => this.#failure());
  }

  exec(sql: string): void {
    this.#trying(() => this.#db.exec(sql));
  }

  create_function(name: string, call: (first: number, second: number) => void): void {
    this.#db.createFunction(name, (_context, first, second) => {
      call(Number(first), Number(second));
      return null;
    });
  }

  getRowsModified(): number {
    return this.#sqlite.capi.sqlite3_changes(this.#pointer);
  }

  export(): Uint8Array {
    return wholeOf(this.file);
  }

  close(): void {
    if (!this.#heap.isOpen) return;
    this.#db.close();
    this.#heap.close();
  }

  #trying<Result>(act: () => Result): Result {
    this.#files.fault = null;
    try {
      return act();
    } catch (error) {
      throw this.#files.fault ?? error;
    }
  }

  /** Why the last call failed: the store's reason where it was the store. */
  #failure(): Error {
    const { fault } = this.#files;
    this.#files.fault = null;
    if (isError(fault)) return fault;
    return new Error(this.#sqlite.capi.sqlite3_errmsg(this.#pointer));
  }
}

const editable = (file: PageFile): EditableFile => ({
  get length() {
    return file.size;
  },
  subarray(start, end) {
    const bytes = new Uint8Array(end - start);
    return bytes.subarray(0, file.read(start, bytes));
  },
  write: (offset, bytes) => file.write(offset, bytes),
  truncate: (length) => file.truncate(length),
});

class PagedStatement implements SqlStatement {
  readonly #functions: Functions;
  readonly #prepared: Prepared;
  readonly #pointer: number;
  readonly #heap: Heap;
  readonly #failure: () => Error;
  readonly #sqlite: Sqlite3Static;

  constructor(sqlite: Sqlite3Static, prepared: Prepared, heap: Heap, failure: () => Error) {
    this.#sqlite = sqlite;
    this.#functions = sqlite.wasm.exports as Functions;
    this.#prepared = prepared;
    this.#pointer = prepared.pointer ?? 0;
    this.#heap = heap;
    this.#failure = failure;
  }

  /** The pointer dangles once the connection is closed. */
  get #statement(): number {
    if (this.#heap.isOpen) return this.#pointer;
    throw new Error('the database is closed');
  }

  bind(values: readonly SqlValue[]): void {
    this.reset();
    this.#functions.sqlite3_clear_bindings(this.#statement);
    for (let index = 0; index < values.length; index++) {
      const status = this.#bindOne(index + 1, values[index]);
      if (status !== 0) throw this.#failure();
    }
  }

  bindInteger(place: number, value: number): void {
    const status = this.#functions.sqlite3_bind_int64(this.#statement, place, BigInt(value));
    if (status !== 0) throw this.#failure();
  }

  #bindOne(place: number, value: unknown): number {
    const [functions, statement] = [this.#functions, this.#statement];
    if (value === null) return functions.sqlite3_bind_null(statement, place);
    if (typeof value === 'number') {
      // As in sql.js, a larger whole number is REAL unless `bindInteger` follows.
      return value === (value | 0)
        ? functions.sqlite3_bind_int(statement, place, value)
        : functions.sqlite3_bind_double(statement, place, value);
    }
    if (typeof value === 'string') {
      const length = this.#heap.writeText(value);
      return functions.sqlite3_bind_text(statement, place, this.#heap.at, length, COPIED);
    }
    // A service in plain JavaScript can pass these, and a state in memory accepts them.
    if (typeof value === 'boolean') return this.#bindOne(place, Number(value));
    if (typeof value === 'bigint') return this.#bindOne(place, String(value));
    if (Array.isArray(value)) return this.#bindOne(place, Uint8Array.from(value));
    if (!isBytes(value)) {
      throw new Error(`a value of an unknown type (${typeof value})`);
    }
    this.#heap.write(value);
    return functions.sqlite3_bind_blob(statement, place, this.#heap.at, value.length, COPIED);
  }

  step(): boolean {
    const status = this.#functions.sqlite3_step(this.#statement);
    if (status === ROW) return true;
    if (status === DONE) return false;
    throw this.#failure();
  }

  get(): SqlValue[] {
    const values: SqlValue[] = [];
    const count = this.#functions.sqlite3_data_count(this.#statement);
    for (let column = 0; column < count; column++) values.push(this.#valueOf(column));
    return values;
  }

  integerAt(column: number): bigint | null {
    const [functions, statement] = [this.#functions, this.#statement];
    if (functions.sqlite3_column_type(statement, column) !== INTEGER) return null;
    return functions.sqlite3_column_int64(statement, column);
  }

  #valueOf(column: number): SqlValue {
    const [functions, statement] = [this.#functions, this.#statement];
    switch (functions.sqlite3_column_type(statement, column)) {
      case INTEGER:
      case FLOAT:
        return functions.sqlite3_column_double(statement, column);
      case TEXT: {
        const at = functions.sqlite3_column_text(statement, column);
        return this.#heap.readText(at, functions.sqlite3_column_bytes(statement, column));
      }
      case BLOB: {
        const at = functions.sqlite3_column_blob(statement, column);
        return this.#heap.read(at, functions.sqlite3_column_bytes(statement, column));
      }
      default:
        return null;
    }
  }

  reset(): void {
    this.#functions.sqlite3_reset(this.#statement);
  }

  free(): void {
    this.#prepared.finalize();
  }

  getColumnNames(): string[] {
    return this.#prepared.columnCount === 0 ? [] : this.#prepared.getColumnNames();
  }

  getSQL(): string {
    return this.#sqlite.capi.sqlite3_sql(this.#statement);
  }
}

/** The module's memory, with a place for one value on its way in. */
class Heap {
  readonly #sqlite: Sqlite3Static;
  readonly #encoder = new TextEncoder();
  readonly #decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  #size = SCRATCH_BYTES;
  at: number;
  isOpen = true;

  constructor(sqlite: Sqlite3Static) {
    this.#sqlite = sqlite;
    this.at = sqlite.wasm.alloc(this.#size);
  }

  write(bytes: Uint8Array): void {
    this.#room(bytes.length).set(bytes);
  }

  /** Answers the length in bytes. */
  writeText(text: string): number {
    const target = this.#room(text.length * UTF8_BYTES_MAX);
    const { written } = this.#encoder.encodeInto(text, target);
    return text.isWellFormed() ? written : writeWithHalves(text, target);
  }

  read(at: number, length: number): Uint8Array {
    return this.#sqlite.wasm.heap8u().slice(at, at + length);
  }

  readText(at: number, length: number): string {
    return this.#decoder.decode(this.#sqlite.wasm.heap8u().subarray(at, at + length));
  }

  close(): void {
    this.isOpen = false;
    this.#sqlite.wasm.dealloc(this.at);
  }

  #room(length: number): Uint8Array {
    if (length > this.#size) {
      this.at = this.#sqlite.wasm.realloc(this.at, length);
      this.#size = length;
    }
    return this.#sqlite.wasm.heap8u().subarray(this.at, this.at + length);
  }
}

/** Halves of characters have no UTF-8: sql.js writes them as if they were characters. */
function writeWithHalves(text: string, target: Uint8Array): number {
  const encoder = new TextEncoder();
  let length = 0;
  for (const character of text) {
    const point = character.codePointAt(0) ?? 0;
    const bytes = !character.isWellFormed()
      ? [0xe0 | (point >> 12), 0x80 | ((point >> 6) & 63), 0x80 | (point & 63)]
      : encoder.encode(character);
    target.set(bytes, length);
    length += bytes.length;
  }
  return length;
}
