/** Reads the rows of one scope at a replica, in the form in which devices get them (rule A41). */

import { digestOf } from '../../base/digest.js';
import { HearsayError } from '../../base/errors.js';
import { headingOf, type RowTexts } from '../../base/rows/row-list.js';
import { ID_DIGITS } from '../../base/rows/row-set.js';
import type { RowValue, ScopePrefix } from '../../base/rows/rows-query.js';
import type { SqlValue, StateDatabase } from '../../platform/ports/database.js';
import { exactly, valueNamer } from '../merged/sent-layout.js';
import type { Scope, ScopeTable } from '../merged/scope.js';
import { listOf } from '../merged/stored-layout.js';

export interface ReadRow extends RowTexts {
  /** The index of the table and the key after the prefix, as JSON. */
  readonly key: string;
  readonly id: string;
}

type Reading = Pick<StateDatabase, 'all' | 'get'> & Required<Pick<StateDatabase, 'arrays'>>;

interface Statements extends ScopeTable {
  readonly all: string;
  readonly one: string;
  readonly first: string;
  readonly next: string;
  readonly name: ReturnType<typeof valueNamer>;
}

export class RowReader {
  readonly #db: Reading;
  readonly #prefix: ScopePrefix;
  readonly #tables: readonly Statements[];

  constructor(db: StateDatabase, scope: Pick<Scope, 'by' | 'tables'>, prefix: ScopePrefix) {
    this.#db = db as Reading;
    this.#prefix = prefix;
    this.#tables = scope.tables.map((table) => statementsOf(table, scope.by));
  }

  /** Counts the rows, but stops above `most`. */
  count(most: number): number {
    let count = 0;
    for (const { all } of this.#tables) {
      const sql = `SELECT count(*) AS count FROM (SELECT 1 ${all} LIMIT ?)`;
      count += this.#db.get<{ count: number }>(sql, [...this.#prefix, most + 1])?.count ?? 0;
      if (count > most) break;
    }
    return count;
  }

  /** Runs statements whose ranges cover the scope (rule A23). */
  touch(): void {
    for (const { all } of this.#tables) this.#db.get(`SELECT * ${all}`, this.#prefix);
  }

  read(key: string): ReadRow | undefined {
    const [table, ...values] = JSON.parse(key) as [number, ...SqlValue[]];
    const { one } = this.#tables[table] as Statements;
    const [row] = this.#db.arrays(one, [...this.#prefix, ...values]);
    return row && this.#rowOf(table, row);
  }

  /** Returns the next rows in the order of tables and keys, from the start if `after` is null. Empty at the end. */
  readAfter(after: string | null, most: number): ReadRow[] {
    const [start, ...values] = JSON.parse(after ?? '[0]') as [number, ...SqlValue[]];
    for (let table = start; table < this.#tables.length; table++) {
      const { first, next, keys } = this.#tables[table] as Statements;
      const continues = after !== null && table === start;
      // If the prefix is the whole key, the table has only one row.
      if (continues && keys.length === 0) continue;
      const params = [...this.#prefix, ...(continues ? values : []), most];
      const rows = this.#db.arrays(continues ? next : first, params);
      if (rows.length > 0) return rows.map((row) => this.#rowOf(table, row));
    }
    return [];
  }

  #rowOf(table: number, selected: SqlValue[]): ReadRow {
    const { keys, table: merged, name } = this.#tables[table] as Statements;
    selected[0] = table;
    if (!selected.every(isJson)) {
      const message = `a row of ${merged.name} has bytes or an infinite number, which no device can hold: correct the row`;
      throw new HearsayError('INVALID', message);
    }
    const key = JSON.stringify(selected.slice(0, keys.length + 1));
    const named = name(selected);
    const values = [...selected.slice(1, keys.length + 1), ...Object.values(named)];
    return readRow(key, headingOf(merged.name, named), values);
  }
}

function readRow(key: string, heading: string, values: readonly RowValue[]): ReadRow {
  const json = JSON.stringify(values);
  const id = digestOf(heading + json).slice(0, ID_DIGITS);
  // A row has no values if the prefix is its whole key, and all columns have their defaults.
  return { key, id, heading, text: `["${id}"${values.length > 0 ? ',' : ''}${json.slice(1)}` };
}

const isJson = (value: SqlValue): value is RowValue =>
  value === null || typeof value === 'string' || Number.isFinite(value);

function statementsOf(scoped: ScopeTable, by: readonly string[]): Statements {
  const { table, keys, columns, layout } = scoped;
  const equal = (names: readonly string[]): string =>
    names.map((name) => `"${name}" = ?`).join(' AND ') || '1';
  // The first column makes room for the index of the table.
  const select = `SELECT ${['0', ...columns.map((column) => exactly(layout, column))].join(', ')}`;
  const all = `FROM "${table.name}" WHERE ${equal(by)}`;
  const page = `ORDER BY ${listOf([...by, ...keys])} LIMIT ?`;
  return {
    ...scoped,
    all,
    name: valueNamer(layout, ['', ...columns]),
    one: `${select} ${all} AND ${equal(keys)}`,
    first: `${select} ${all} ${page}`,
    next: `${select} ${all} AND (${listOf(keys)}) > (${keys.map(() => '?').join(', ')}) ${page}`,
  };
}
