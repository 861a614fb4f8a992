/**
 * Binds parameters through the C interface of sql.js. Its own `bind` allocates for each text and encodes it in
 * JavaScript, which costs as much as a small statement.
 */

/* oxlint-disable no-underscore-dangle -- the names of the exports of sql.js */

import { UTF8_BYTES_MAX } from '../../base/bytes.js';
import type { SqlValue } from '../../platform/ports/database.js';
import type { Memory } from './webassembly.js';

/** Pointers are numbers. Each `bind` returns 0 for success. */
interface Functions {
  _malloc(bytes: number): number;
  _sqlite3_bind_blob(statement: number, place: number, at: 0, length: 0, end: 0): number;
  _sqlite3_bind_double(statement: number, place: number, value: number): number;
  _sqlite3_bind_int(statement: number, place: number, value: number): number;
  _sqlite3_bind_int64(statement: number, place: number, value: bigint): number;
  _sqlite3_bind_text(statement: number, place: number, at: number, length: number, end: -1): number;
}

/** SQLite takes its own copy of a value. */
const COPIED = -1;
/** Has room for long texts too, on which sql.js spends milliseconds. Pages that stay unused cost no memory. */
const SCRATCH_BYTES = 1024 * 1024;

const ENCODER = new TextEncoder();

export class SqlJsBinder {
  readonly #functions: Functions;
  readonly #memory: Memory;
  readonly #at: number;
  #scratch = new Uint8Array(0);

  constructor(sqlJs: object, memory: Memory) {
    this.#functions = sqlJs as Functions;
    this.#memory = memory;
    this.#at = this.#functions._malloc(SCRATCH_BYTES);
  }

  /** Binds numbers, nulls and ordinary text. Returns false for other values and for errors, which sql.js handles. */
  bindPlain(statement: number, values: readonly SqlValue[]): boolean {
    if (!Array.isArray(values)) return false;
    for (let index = 0; index < values.length; index++)
      if (!this.#bindOne(statement, index + 1, values[index])) return false;
    return true;
  }

  bindInteger(statement: number, place: number, value: number): void {
    if (this.#functions._sqlite3_bind_int64(statement, place, BigInt(value)) !== 0)
      throw new Error(`cannot bind parameter ${place}`);
  }

  /** Returns the length of a text in UTF-8, or null if the text is very long. A browser lacks `Buffer.byteLength`. */
  byteLengthOf(text: string): number | null {
    const { read, written } = this.#encode(text);
    return read === text.length ? written : null;
  }

  #bindOne(statement: number, place: number, value: unknown): boolean {
    const functions = this.#functions;
    if (value === null) return functions._sqlite3_bind_blob(statement, place, 0, 0, 0) === 0;
    if (typeof value === 'number') {
      return value === (value | 0)
        ? functions._sqlite3_bind_int(statement, place, value) === 0
        : functions._sqlite3_bind_double(statement, place, value) === 0;
    }
    if (typeof value !== 'string' || value.length * UTF8_BYTES_MAX > SCRATCH_BYTES) return false;
    const { written } = this.#encode(value);
    // sql.js stores half a surrogate pair as if it were a character.
    if (written !== value.length && !value.isWellFormed()) return false;
    return functions._sqlite3_bind_text(statement, place, this.#at, written, COPIED) === 0;
  }

  #encode(text: string): { readonly read: number; readonly written: number } {
    // Growth of the memory empties the old buffer.
    if (this.#scratch.length === 0)
      this.#scratch = new Uint8Array(this.#memory.buffer, this.#at, SCRATCH_BYTES);
    return ENCODER.encodeInto(text, this.#scratch);
  }
}
