/** Keeps the checked rows of an import in a temporary database, so that the command's memory does not grow with them. */

import { createHash } from 'node:crypto';
import {
  type Column,
  collationOf,
  datetimesOf,
  type MergedTable,
  type Reference,
} from '../../engine/merged/index.js';
import type { SqlValue, StateDatabase } from '../../platform/ports/database.js';
import { fixedBytesOf, type SentRow } from './batches.js';
import type { CheckedRow } from './row-check.js';

export type ScratchDatabase = Required<Pick<StateDatabase, 'exec' | 'run' | 'arrays'>>;

/** Where a row comes from: the index of its input, and its line or position there. */
export type Origin = readonly [input: number, number: number];

export interface StagedValues {
  /** The row's position in its staged table, from 1. */
  readonly position: number;
  readonly origin: Origin;
  readonly values: readonly SqlValue[];
}

export interface Slice {
  readonly rows: readonly StagedValues[];
  /** The part of the table that this slice completes, from 0 to 1. */
  readonly share: number;
}

export interface StagedRow extends SentRow {
  readonly position: number;
  readonly origin: Origin;
}

/**
 * What the import does with a row. A `removed` row is missing, although an earlier run of this import has passed it.
 * A `confirmed` row is equal, and is written because a site may hold an earlier edit.
 */
export type Fate = 'new' | 'existing' | 'changed' | 'confirmed' | 'removed';

/** The rows that one statement visits. */
const SLICE_ROWS = 1000;

/** Only these rows change what the cluster shows, and so need checks and an order. */
const isWritten = (row: string): string => `${row}.fate IN ('new', 'changed')`;

const IS_CONFIRMED = "own.fate = 'confirmed'";

/** The rows of one table. Those that the cluster has already, and that stay unchanged, only serve as parents. */
export class StagedTable {
  readonly table: MergedTable;
  readonly key: readonly string[];
  /** The columns that keys, unique lists and references have. */
  readonly kept: readonly string[];
  count = 0;
  /** An input could not be read to its end, so rows may be missing. */
  isIncomplete = false;
  /** The parents that an input may lack, because it is an export with orphans. */
  readonly optionalParents = new Set<MergedTable>();
  /** Identify the rows in a repeat of this import, even if their other values were corrected. */
  readonly keyDigest = createHash('sha256');
  readonly referenceDigest = createHash('sha256');
  readonly #db: ScratchDatabase;
  readonly #name: string;
  readonly #keptIndexes: readonly number[];
  readonly #referringIndexes: readonly number[];
  readonly #insert: string;
  readonly #datetimes: readonly string[];

  constructor(db: ScratchDatabase, table: MergedTable, columns: readonly Column[]) {
    this.table = table;
    this.key = table.key.map(({ name }) => name);
    this.#db = db;
    this.#datetimes = datetimesOf(table.description);
    this.#name = `"rows of ${table.name}"`;
    const referring = table.references.flatMap((each) => each.columns);
    const indexesOf = (names: readonly string[]): number[] =>
      columns.flatMap(({ name }, at) => (names.includes(name) ? at : []));
    this.#keptIndexes = indexesOf([...this.key, ...table.unique.flat(), ...referring]);
    this.#referringIndexes = indexesOf(referring);
    this.kept = this.#keptIndexes.map((at) => (columns[at] as Column).name);
    db.exec(`CREATE TABLE ${this.#name} (position INTEGER PRIMARY KEY, fate, input, number, kind, bytes, lacking,
      ${listOf(this.kept)}, json, given, UNIQUE (${listOf(this.key)}))`);
    for (const [at, list] of table.unique.entries())
      db.exec(
        `CREATE INDEX "${at} of ${table.name}" ON ${this.#name} (${list.map((name) => this.#collated(name)).join()})`,
      );
    this.#insert = `INSERT OR IGNORE INTO ${this.#name} VALUES (?, 'new', ?, ?, ?, ?, ?, ${'?, '.repeat(this.kept.length)}?, ?)`;
  }

  /** Adds a row whose key is right. Returns the origin of an earlier row with that key instead, if there is one. */
  add(
    [input, number]: Origin,
    { stored, kind, bytes, lacking, json, given }: CheckedRow,
  ): Origin | null {
    const params: SqlValue[] = [this.count + 1, input, number, kind, bytes, lacking];
    for (const at of this.#keptIndexes) params.push(stored[at] ?? null);
    params.push(json, given);
    const key = stored.slice(0, this.key.length) as SqlValue[];
    if (this.#db.run(this.#insert, params) === 1) {
      this.count++;
      this.keyDigest.update(JSON.stringify(key));
      if (this.#referringIndexes.length > 0)
        this.referenceDigest.update(JSON.stringify(this.#referringIndexes.map((at) => stored[at])));
      return null;
    }
    return this.rowWith(key)?.origin ?? null;
  }

  rowWith(key: readonly SqlValue[]): { readonly origin: Origin; readonly fate: Fate } | null {
    const terms = this.key.map((name) => `${columnOf(name)} = ?`).join(' AND ');
    const [row] = this.#db.arrays(
      `SELECT input, number, fate FROM ${this.#name} WHERE ${terms}`,
      key,
    );
    return row ? { origin: [row[0] as number, row[1] as number], fate: row[2] as Fate } : null;
  }

  /** A `unique` list compares datetimes by their instant, as at the primary (rule N11). */
  #collated(name: string): string {
    return columnOf(name) + collationOf(name, this.#datetimes);
  }

  countOf(fate: Fate): number {
    return this.#db.arrays(`SELECT count(*) FROM ${this.#name} WHERE fate = ?`, [
      fate,
    ])[0]?.[0] as number;
  }

  /** Returns the number of the written and the confirmed rows, and the length of their JSON. */
  sentSize(): { readonly rows: number; readonly length: number } {
    const [[rows, length] = []] = this.#db.arrays(
      `SELECT count(*), total(length(json)) FROM ${this.#name} own WHERE ${isWritten('own')} OR ${IS_CONFIRMED}`,
      [],
    );
    return { rows: rows as number, length: length as number };
  }

  markExisting(position: number): void {
    this.#db.run(`UPDATE ${this.#name} SET fate = 'existing' WHERE position = ?`, [position]);
  }

  /** `changes` has the key and the values to write, and `kept` has the values that those columns will then have. */
  markCorrected(
    position: number,
    fate: 'changed' | 'confirmed',
    changes: string,
    kept: readonly SqlValue[],
  ): void {
    const terms = this.kept.map((name) => `${columnOf(name)} = ?`).join();
    this.#db.run(
      `UPDATE ${this.#name} SET fate = ?, kind = 'changes', json = ?, bytes = ?, ${terms} WHERE position = ?`,
      [fate, changes, fixedBytesOf(this.table) + Buffer.byteLength(changes), ...kept, position],
    );
  }

  /** Marks the missing rows among these. */
  markRemoved(first: number, last: number): void {
    this.#db.run(
      `UPDATE ${this.#name} SET fate = 'removed' WHERE position BETWEEN ? AND ? AND fate = 'new'`,
      [first, last],
    );
  }

  /** Sends an existing row of an export again, whose long texts an earlier run has left incomplete. That run has added its counts. */
  markUnfinished(position: number): void {
    const counters = this.table.counters.map((name) => `, '$.${name}'`).join('');
    this.#db.run(
      `UPDATE ${this.#name} SET fate = 'changed', kind = 'changes', json = json_remove(json${counters})
        WHERE position = ? AND fate = 'existing' AND kind = 'stored'`,
      [position],
    );
  }

  /** Yields the rows to write that have no null in these columns. Their values are those columns, and then the `others`. */
  valuesOf(columns: readonly string[], others: readonly string[] = []): Generator<Slice> {
    return this.#slices(listOf([...columns, ...others]), isFilled(columns));
  }

  /** Returns the homes of the rows to write, if the table has a home. */
  *homes(): Generator<string> {
    const { home } = this.table.description;
    if (home === undefined) return;
    const next = `SELECT ${columnOf(home)} FROM ${this.#name} own WHERE ${isWritten('own')} AND ${columnOf(home)} > ? ORDER BY 1 LIMIT 1`;
    // A number precedes every text.
    for (let row: readonly SqlValue[] | undefined = [0]; (row = this.#db.arrays(next, row)[0]);)
      yield row[0] as string;
  }

  /** Yields the keys of the rows that the cluster lacks. */
  newKeys(): Generator<Slice> {
    return this.#slices(listOf(this.key), "fate = 'new'");
  }

  /** Yields the rows' keys, each followed by what `--replace` gives that row. */
  givenValues(): Generator<Slice> {
    return this.#slices(`${listOf(this.key)}, given`, 'given IS NOT NULL');
  }

  /** Yields the new rows that lack required columns. Their one value names those. */
  incompleteRows(): Generator<Slice> {
    return this.#slices('lacking', "fate = 'new' AND lacking IS NOT NULL");
  }

  /** Like `valuesOf`, for the rows whose parent is not among the rows of `parent`. */
  withoutParentIn({ columns }: Reference, parent?: StagedTable): Generator<Slice> {
    if (parent === undefined) return this.valuesOf(columns);
    const found = `SELECT 1 FROM ${parent.#name} other WHERE ${areEqual(parent.key, columns)} AND other.fate != 'removed'`;
    return this.#slices(listOf(columns), `${isFilled(columns)} AND NOT EXISTS (${found})`);
  }

  /** Yields the rows to write that repeat these columns of an earlier such row. Their values are that row's origin, and then those columns. */
  duplicatesIn(columns: readonly string[]): Generator<Slice> {
    const terms = columns.map((name) => `other.${this.#collated(name)} = own.${columnOf(name)}`);
    const first = (column: string): string =>
      `(SELECT other.${column} FROM ${this.#name} other
        WHERE ${terms.join(' AND ')} AND ${isWritten('other')} ORDER BY other.position LIMIT 1)`;
    return this.#slices(
      `${first('input')}, ${first('number')}, ${listOf(columns)}`,
      `${first('position')} < own.position`,
    );
  }

  /** Yields the rows to write that have a staged parent. Their one value is the parent's position. */
  parentsIn({ columns }: Reference, parent: StagedTable): Generator<Slice> {
    const position = `(SELECT other.position FROM ${parent.#name} other
      WHERE ${areEqual(parent.key, columns)})`;
    return this.#slices(position, `${position} IS NOT NULL`);
  }

  /** Yields the rows to write in the order of their inputs. */
  *writtenRows(): Generator<StagedRow> {
    for (const { rows } of this.#slices('kind, json, bytes', '1'))
      for (const row of rows) yield this.#rowOf(row);
  }

  *confirmedRows(): Generator<StagedRow> {
    for (const { rows } of this.#slices('kind, json, bytes', '1', IS_CONFIRMED))
      for (const row of rows) yield this.#rowOf(row);
  }

  /** Returns null if the row is not written. */
  writtenRowAt(position: number): StagedRow | null {
    const [row] = this.#select('kind, json, bytes', isWritten('own'), position, position);
    return row ? this.#rowOf(row) : null;
  }

  #rowOf({ position, origin, values }: StagedValues): StagedRow {
    const [kind, json, bytes] = values as [SentRow['kind'], string, number];
    return { table: this.table, kind, json, length: json.length, bytes, position, origin };
  }

  *#slices(values: string, condition: string, fates = isWritten('own')): Generator<Slice> {
    for (let first = 1; first <= this.count; first += SLICE_ROWS) {
      const last = Math.min(first + SLICE_ROWS - 1, this.count);
      yield {
        rows: this.#select(values, `${fates} AND ${condition}`, first, last),
        share: last / this.count,
      };
    }
  }

  #select(values: string, condition: string, first: number, last: number): StagedValues[] {
    const sql = `SELECT position, input, number, ${values} FROM ${this.#name} own
      WHERE own.position BETWEEN ? AND ? AND ${condition} ORDER BY position`;
    return this.#db.arrays(sql, [first, last]).map((row) => ({
      position: row[0] as number,
      origin: [row[1] as number, row[2] as number],
      values: row.slice(3),
    }));
  }
}

/** The prefix keeps a declared name apart from the stage's own columns. */
const columnOf = (name: string): string => `"_${name}"`;

const listOf = (names: readonly string[]): string => names.map(columnOf).join(', ');

/** The plus sign keeps SQLite from scanning a whole index for each slice. */
const isFilled = (columns: readonly string[]): string =>
  columns.map((name) => `+own.${columnOf(name)} IS NOT NULL`).join(' AND ');

const areEqual = (ofOther: readonly string[], ofOwn: readonly string[]): string =>
  ofOther
    .map((name, at) => `other.${columnOf(name)} = own.${columnOf(ofOwn[at] as string)}`)
    .join(' AND ');
