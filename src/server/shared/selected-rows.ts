/** Copies the rows that have one value in one column, such as a tenant's rows, into a new database. */

import { JOBS_TABLE, jobsWhere } from '../../base/jobs.js';
import { sqlText } from '../../base/sql-query.js';
import { copyMoves, notedIn } from '../../engine/releases/index.js';
import { quoted, RESERVED_PREFIX } from '../../engine/sql/index.js';
import type { ExactValue, StateDatabase } from '../../platform/ports/database.js';

export interface Selection {
  readonly column: string;
  readonly value: string;
}

export const ALL_ROWS: Selection = { column: '', value: '' };

/** The rows that are visited between two pauses. */
const STEP_ROWS = 200;

const TABLES = String.raw`SELECT name, sql FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite\_%' ESCAPE '\' ORDER BY name`;

export interface SelectedTable {
  readonly name: string;
  readonly columns: readonly string[];
  /** Null if the table lacks the column, and so stays empty. */
  readonly count: number | null;
}

/** Creates each of the service's tables in `copy`. Yields whenever the caller may let other work run. */
export function* copySelected(
  state: StateDatabase,
  copy: StateDatabase,
  selection: Selection,
): Generator<void, SelectedTable[]> {
  const tables: SelectedTable[] = [];
  copy.begin();
  // An import must know which conversions the rows have seen (rule N22).
  copy.exec(`PRAGMA user_version = ${notedIn(state)}`);
  copyMoves(state, copy);
  for (const { name, sql } of state.all<{ name: string; sql: string }>(TABLES)) {
    if (RESERVED_PREFIX.test(name)) continue;
    copy.exec(sql);
    const columns = state
      .all<{ name: string }>('SELECT name FROM pragma_table_info(?)', [name])
      .map((column) => column.name);
    const hasColumn =
      name === JOBS_TABLE ||
      columns.some((column) => column.toLowerCase() === selection.column.toLowerCase());
    tables.push({
      name,
      columns,
      count: hasColumn ? yield* copyRows(state, copy, name, columns, selection) : null,
    });
  }
  return tables;
}

/** SQLite converts the value by the column's type, and an integer beyond 2^53 back from its text. */
function* copyRows(
  state: StateDatabase,
  copy: StateDatabase,
  table: string,
  columns: readonly string[],
  { column, value }: Selection,
): Generator<void, number> {
  const names = columns.map(quoted).join();
  const condition =
    table === JOBS_TABLE ? jobsWhere(column, value) : `${quoted(column)} = ${sqlText(value)}`;
  const select = `SELECT (${condition}) AS hearsay_selected, ${names} FROM ${quoted(table)}`;
  const search = `${select} WHERE ${condition}`;
  // A scan inside SQLite could not pause between two selected rows.
  const hasIndex = state
    .all(`EXPLAIN QUERY PLAN ${search}`)
    .every(({ detail }) => String(detail).startsWith('SEARCH'));
  const insert = `INSERT INTO ${quoted(table)} (${names}) VALUES (${columns.map(() => '?').join()})`;
  const asParameter = (each: ExactValue) => (typeof each === 'bigint' ? String(each) : each);
  let [count, visited] = [0, 0];
  for (const [isSelected, ...row] of state.walkExactly(hasIndex ? search : select, {
    keepsEqualNames: true,
  })) {
    if (isSelected === 1) count += copy.run(insert, row.map(asParameter));
    if (++visited % STEP_ROWS === 0) yield;
  }
  return count;
}
