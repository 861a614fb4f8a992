/**
 * Stores spare values: those of the tables and columns that the running build does not declare (rule N14). They are part
 * of the state, but no query or hash sees them. All tables and columns here are identities (rule N4).
 */

import type { Database, SqlValue } from '../../platform/ports/database.js';
import { kindOfSpareName } from '../merged/column-kinds.js';
import { keyRangeOf } from '../merged/recent-writes.js';
import type { RowKey } from '../merged/row-store.js';

export const SPARE_ROWS = 'hearsay_spare';
export const SPARE_NAMES = 'hearsay_spare_names';

export const SPARE_SCHEMA = `
  CREATE TABLE IF NOT EXISTS ${SPARE_ROWS} (
    table_id TEXT NOT NULL, row_key TEXT NOT NULL, cells TEXT NOT NULL, PRIMARY KEY (table_id, row_key)
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS ${SPARE_NAMES} (
    table_id TEXT NOT NULL, name TEXT NOT NULL, PRIMARY KEY (table_id, name)
  ) WITHOUT ROWID`;

/**
 * Begins the spare name of a list of `removeBy`, as a column's begins with the mark of its kind. No declared name has a mark,
 * so both can share the recent writes.
 */
export const PREFIX = '#';
/** The name of a table that is spare as a whole. */
export const WHOLE_TABLE = '*';

export const writesNameOf = (table: string): string => WHOLE_TABLE + table;

export const isCellName = (name: string): boolean => kindOfSpareName(name) !== undefined;

/** One row's values by their spare names. An absent value is the default, and a value of 64 bits is text. */
export type Cells = Record<string, SqlValue>;

/** Returns the spare names of each table. Data that only release 0.6.0 has opened have no such list. */
export function spareNamesIn(db: Database): Map<string, string[]> {
  const exists = db.get('SELECT 1 FROM sqlite_schema WHERE name = ?', [SPARE_NAMES]) !== undefined;
  return exists ? readSpareNames(db) : new Map<string, string[]>();
}

export function readSpareNames(db: Database): Map<string, string[]> {
  const names = new Map<string, string[]>();
  for (const { id, name } of db.all<{ id: string; name: string }>(
    `SELECT table_id AS id, name FROM ${SPARE_NAMES}`,
  ))
    names.set(id, [...(names.get(id) ?? []), name]);
  return names;
}

const ROW = `FROM ${SPARE_ROWS} WHERE table_id = ? AND row_key = ?`;
const [READ, DELETE] = [`SELECT cells ${ROW}`, `DELETE ${ROW}`];
const WRITE = `INSERT INTO ${SPARE_ROWS} VALUES (?, ?, ?3) ON CONFLICT DO UPDATE SET cells = ?3`;
const UNDER = `FROM ${SPARE_ROWS} WHERE table_id = ? AND row_key >= ? AND row_key < ?`;
const NAME = `FROM ${SPARE_NAMES} WHERE table_id = ? AND name = ?`;
const HAS_NAME = `SELECT 1 ${NAME}`;

/** Rows may have large values, so a page is small. */
export const PAGE_ROWS = 250;

/** The spare values of one table. */
export class SpareRows {
  readonly #db: Database;
  readonly #table: string;

  constructor(db: Database, table: string) {
    this.#db = db;
    this.#table = table;
  }

  /** Writes only a new name, because each write wakes the devices that watch the list. */
  addName(name: string): void {
    if (this.#db.get(HAS_NAME, [this.#table, name]) === undefined)
      this.#db.run(`INSERT INTO ${SPARE_NAMES} VALUES (?, ?)`, [this.#table, name]);
  }

  deleteName(name: string): void {
    this.#db.run(`DELETE ${NAME}`, [this.#table, name]);
  }

  get(key: RowKey): Cells | undefined {
    const row = this.#db.get<{ cells: string }>(READ, [this.#table, JSON.stringify(key)]);
    return row && (JSON.parse(row.cells) as Cells);
  }

  /** The prefix may be a whole key. */
  hasUnder(prefix: RowKey): boolean {
    const row = this.#db.get(`SELECT 1 ${UNDER} LIMIT 1`, [this.#table, ...keyRangeOf(prefix)]);
    return (row ?? this.get(prefix)) !== undefined;
  }

  /** Whether the stored JSON of a row has this text. The prefix may be a whole key. */
  hasTextUnder(prefix: RowKey, text: string): boolean {
    const sql = `SELECT 1 ${UNDER} AND instr(cells, ?) LIMIT 1`;
    const row = this.#db.get(sql, [this.#table, ...keyRangeOf(prefix), text]);
    return row !== undefined || JSON.stringify(this.get(prefix) ?? {}).includes(text);
  }

  /** The row of a declared table needs no entry unless it has a spare value. */
  set(key: RowKey, cells: Cells, isDeclared: boolean): void {
    if (isDeclared && Object.keys(cells).length === 0) this.delete(key);
    else this.#db.run(WRITE, [this.#table, JSON.stringify(key), JSON.stringify(cells)]);
  }

  delete(key: RowKey): void {
    this.#db.run(DELETE, [this.#table, JSON.stringify(key)]);
  }

  deleteUnder(prefix: RowKey, kept: readonly RowKey[]): void {
    this.#db.run(`DELETE ${UNDER} AND row_key NOT IN (SELECT value FROM json_each(?))`, [
      this.#table,
      ...keyRangeOf(prefix),
      JSON.stringify(kept.map((key) => JSON.stringify(key))),
    ]);
  }

  /** Yields all rows in pages. The rows may change between two pages. */
  *pages(): Generator<(readonly [RowKey, Cells])[]> {
    const sql = `SELECT row_key AS key, cells FROM ${SPARE_ROWS} WHERE table_id = +? AND row_key > +?
      ORDER BY row_key LIMIT ${PAGE_ROWS}`;
    for (let after: string | undefined = ''; after !== undefined;) {
      const rows: { key: string; cells: string }[] = this.#db.all(sql, [this.#table, after]);
      yield rows.map(({ key, cells }) => [JSON.parse(key) as RowKey, JSON.parse(cells) as Cells]);
      after = rows[PAGE_ROWS - 1]?.key;
    }
  }
}
