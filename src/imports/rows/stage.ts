/** Keeps the checked rows of an import in a temporary database, so that the command's memory does not grow with them. */

import type { Column, MergedTable, Reference } from '../../engine/merged/index.js';
import type { SqlValue, StateDatabase } from '../../platform/ports/database.js';
import type { Size } from './batches.js';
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

export interface StagedRow extends Size {
  readonly table: MergedTable;
  readonly json: string;
}

/** The rows that one statement visits. */
const SLICE_ROWS = 1000;

const IN_SLICE = 'own.position BETWEEN ? AND ? AND NOT own.is_present';

/** The rows of one table. Those that the cluster has already are marked as present, and only serve as parents. */
export class StagedTable {
  readonly table: MergedTable;
  readonly key: readonly string[];
  count = 0;
  present = 0;
  /** An input could not be read to its end, so rows may be missing. */
  isIncomplete = false;
  readonly #db: ScratchDatabase;
  readonly #name: string;
  /** The indexes of the columns that keys, unique lists and references have. */
  readonly #kept: readonly number[];
  readonly #insert: string;

  constructor(db: ScratchDatabase, table: MergedTable, columns: readonly Column[]) {
    this.table = table;
    this.key = table.key.map(({ name }) => name);
    this.#db = db;
    this.#name = `"rows of ${table.name}"`;
    const lists = [this.key, ...table.unique, ...table.references.map((each) => each.columns)];
    this.#kept = columns.flatMap(({ name }, at) => (lists.flat().includes(name) ? at : []));
    const kept = listOf(this.#kept.map((at) => (columns[at] as Column).name));
    db.exec(`CREATE TABLE ${this.#name} (
      position INTEGER PRIMARY KEY, is_present, input, number, bytes, ${kept}, json, UNIQUE (${listOf(this.key)}))`);
    for (const [at, list] of table.unique.entries())
      db.exec(`CREATE INDEX "${at} of ${table.name}" ON ${this.#name} (${listOf(list)})`);
    this.#insert = `INSERT OR IGNORE INTO ${this.#name} VALUES (?, 0, ?, ?, ?, ${'?, '.repeat(this.#kept.length)}?)`;
  }

  /** Adds a row whose key is right. Returns the origin of an earlier row with that key instead, if there is one. */
  add([input, number]: Origin, { stored, bytes, json }: CheckedRow): Origin | null {
    const params: SqlValue[] = [this.count + 1, input, number, bytes];
    for (const at of this.#kept) params.push(stored[at] ?? null);
    params.push(json);
    if (this.#db.run(this.#insert, params) === 1) {
      this.count++;
      return null;
    }
    const terms = this.key.map((name) => `${columnOf(name)} = ?`).join(' AND ');
    const key = stored.slice(0, this.key.length) as SqlValue[];
    const [rival] = this.#db.arrays(`SELECT input, number FROM ${this.#name} WHERE ${terms}`, key);
    return rival as unknown as Origin;
  }

  markPresent({ position }: StagedValues): void {
    this.#db.run(`UPDATE ${this.#name} SET is_present = 1 WHERE position = ?`, [position]);
    this.present++;
  }

  /** Yields slices of the new rows that have no null in these columns. */
  valuesOf(columns: readonly string[]): Generator<Slice> {
    return this.#slices(listOf(columns), isFilled(columns));
  }

  /** Like `valuesOf`, for the rows whose parent is not among the rows of `parent`. */
  withoutParentIn({ columns }: Reference, parent?: StagedTable): Generator<Slice> {
    if (parent === undefined) return this.valuesOf(columns);
    const found = `SELECT 1 FROM ${parent.#name} other WHERE ${areEqual(parent.key, columns)}`;
    return this.#slices(listOf(columns), `${isFilled(columns)} AND NOT EXISTS (${found})`);
  }

  /** Yields the new rows that repeat these columns of an earlier new row. Their values are that row's origin, and then those columns. */
  duplicatesIn(columns: readonly string[]): Generator<Slice> {
    const first = (column: string): string =>
      `(SELECT other.${column} FROM ${this.#name} other
        WHERE ${areEqual(columns, columns)} AND NOT other.is_present ORDER BY other.position LIMIT 1)`;
    return this.#slices(
      `${first('input')}, ${first('number')}, ${listOf(columns)}`,
      `${first('position')} < own.position`,
    );
  }

  /** Yields the new rows that have a new parent. Their one value is the parent's position. */
  parentsIn({ columns }: Reference, parent: StagedTable): Generator<Slice> {
    const position = `(SELECT other.position FROM ${parent.#name} other
      WHERE ${areEqual(parent.key, columns)} AND NOT other.is_present)`;
    return this.#slices(position, `${position} IS NOT NULL`);
  }

  /** Yields the new rows in the order of their inputs. */
  *newRows(): Generator<StagedRow> {
    for (const { rows } of this.#slices('json, bytes', '1'))
      for (const row of rows) yield this.#rowOf(row.values);
  }

  /** Returns null if the row is present. */
  newRowAt(position: number): (StagedRow & { readonly origin: Origin }) | null {
    const [row] = this.#select('json, bytes', '1', position, position);
    return row ? Object.assign(this.#rowOf(row.values), { origin: row.origin }) : null;
  }

  #rowOf(values: readonly SqlValue[]): StagedRow {
    const [json, bytes] = values as [string, number];
    return { table: this.table, json, length: json.length, bytes };
  }

  *#slices(values: string, condition: string): Generator<Slice> {
    for (let first = 1; first <= this.count; first += SLICE_ROWS) {
      const last = Math.min(first + SLICE_ROWS - 1, this.count);
      yield { rows: this.#select(values, condition, first, last), share: last / this.count };
    }
  }

  #select(values: string, condition: string, first: number, last: number): StagedValues[] {
    const sql = `SELECT position, input, number, ${values} FROM ${this.#name} own
      WHERE ${IN_SLICE} AND ${condition} ORDER BY position`;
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
