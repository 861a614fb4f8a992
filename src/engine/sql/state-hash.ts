/**
 * The digest of a service's visible state, by which replicas are compared. Rows are written so that no
 * two different states give the same bytes: each value has a letter for its type and, where its length
 * varies, its length.
 */

import { UTF8_BYTES_MAX } from '../../base/bytes.js';
import { RunningDigest } from '../../base/digest.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';

const CHUNK_BYTES = 64 * 1024;
/** A type's letter and a 64-bit number or a length. */
const FIXED_BYTES = 9;

/** Rows between two pauses: less than a millisecond's work. */
const ROWS_A_STEP = 500;
/** Large rows end a step sooner. */
const BYTES_A_STEP = 256 * 1024;

/** Returns the digest of the rows of `statements`. */
export function hashOfState(db: Required<Database>, statements: readonly string[]): string {
  const steps = hashingOfState(db, statements, countAtOnce);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

/** Like `hashOfState`, in steps. The state must not change between steps. */
export function* hashingOfState(
  db: Required<Database>,
  statements: readonly string[],
  count = countInSteps,
): Generator<undefined, string> {
  const writer = new DigestWriter();
  let rows = 0;
  let pausedAtBytes = 0;
  for (const statement of statements) {
    writer.length('S', yield* count(db, statement));
    for (const values of db.walk(statement)) {
      writer.length('R', values.length);
      for (const value of values) writer.value(value);
      rows += 1;
      if (rows % ROWS_A_STEP !== 0 && writer.digested - pausedAtBytes < BYTES_A_STEP) continue;
      pausedAtBytes = writer.digested;
      yield;
    }
  }
  return writer.finish();
}

type Count = (db: Required<Database>, statement: string) => Generator<undefined, number>;

// oxlint-disable-next-line require-yield -- one step is all it takes
const countAtOnce: Count = function* (db, statement) {
  const sql = `SELECT count(*) AS count FROM (${statement})`;
  return db.get<{ count: number }>(sql)?.count ?? 0;
};

/** `count(*)` would block the replica for seconds on millions of rows. */
const countInSteps: Count = function* (db, statement) {
  let count = 0;
  for (const _ of db.walk(`SELECT 1 FROM (${statement})`)) {
    count += 1;
    if (count % ROWS_A_STEP === 0) yield;
  }
  return count;
};

/** Collects small pieces into chunks: a digest of many tiny ones would cost several times more. */
class DigestWriter {
  readonly #digest = new RunningDigest();
  readonly #encoder = new TextEncoder();
  readonly #chunk = new Uint8Array(CHUNK_BYTES);
  readonly #view = new DataView(this.#chunk.buffer);
  #used = 0;
  /** Bytes that have gone into the digest. */
  digested = 0;

  length(letter: string, length: number): void {
    this.#letter(letter);
    this.#view.setUint32(this.#used, length);
    this.#used += 4;
  }

  value(value: SqlValue): void {
    if (value === null) this.#letter('n');
    else if (typeof value === 'number') this.#number(value);
    else if (typeof value === 'string') this.#text(value);
    else this.#bytes('b', value);
  }

  finish(): string {
    this.#flush();
    return this.#digest.finish();
  }

  #letter(letter: string): void {
    if (this.#used + FIXED_BYTES > CHUNK_BYTES) this.#flush();
    this.#chunk[this.#used++] = letter.charCodeAt(0);
  }

  #number(value: number): void {
    this.#letter('d');
    // Adding 0 makes -0 the same as 0: SQL does not tell them apart.
    this.#view.setFloat64(this.#used, value + 0);
    this.#used += 8;
  }

  #text(text: string): void {
    if (text.length * UTF8_BYTES_MAX + FIXED_BYTES > CHUNK_BYTES) {
      return this.#bytes('t', this.#encoder.encode(text));
    }
    if (this.#used + text.length * UTF8_BYTES_MAX + FIXED_BYTES > CHUNK_BYTES) this.#flush();
    this.#letter('t');
    const { written } = this.#encoder.encodeInto(text, this.#chunk.subarray(this.#used + 4));
    this.#view.setUint32(this.#used, written);
    this.#used += 4 + written;
  }

  #bytes(letter: string, bytes: Uint8Array): void {
    this.length(letter, bytes.length);
    this.#flush();
    this.#digest.update(bytes);
    this.digested += bytes.length;
  }

  #flush(): void {
    this.#digest.update(this.#chunk.subarray(0, this.#used));
    this.digested += this.#used;
    this.#used = 0;
  }
}
