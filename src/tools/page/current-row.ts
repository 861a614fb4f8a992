/** Reads the row that fills the form again, from its table or from the result that it came from. */

import { isSame } from '../../base/json/same-values.js';
import type { SqlAnswer } from '../../base/sql-query.js';
import { cellOfSql, type Row } from './cells.js';
import type { ChosenRow } from './row-inputs.js';
import { layoutsIn, literalOf, quoted, selectionOf, type TableLayout } from './table-statements.js';

export interface CurrentRow {
  /** A missing row keeps the values with which it was chosen. */
  readonly values: Row;
  /** The columns that identify the row, as far as they are known. */
  readonly key: readonly string[];
  readonly isMissing: boolean;
}

type RunSql = (sql?: string) => Promise<SqlAnswer>;

/** Without a table, the rows have the stored values. */
export function rowsIn({ columns, rows }: SqlAnswer, table?: TableLayout): Row[] {
  const types = columns.map((column) => table?.types[table.columns.indexOf(column)]);
  return rows.map((cells) =>
    Object.fromEntries(
      columns.map((column, at) => [column, cellOfSql(cells[at] ?? null, types[at]).value]),
    ),
  );
}

const hasKeyOf = (values: Row, { key }: TableLayout): boolean =>
  key.length > 0 && key.every((column) => Object.hasOwn(values, column));

/** Gives a statement's row its table, if exactly one table has all the row's columns, and its key among them. */
export function withTable(row: ChosenRow, tables: readonly TableLayout[]): ChosenRow {
  const { values } = row;
  const [table, rival] = tables.filter(
    (each) =>
      hasKeyOf(values, each) && Object.keys(values).every((name) => each.columns.includes(name)),
  );
  return table === undefined || rival !== undefined ? row : { ...row, table, tables };
}

/** Returns the statement that reads a row again, or null if its key is unknown. */
export function rereadingOf({ values, table }: ChosenRow): string | null {
  const key = table?.key.map((column) => [column, values[column]] as const) ?? [];
  const conditions = key.flatMap(([column, value]) => {
    const cell = typeof value === 'boolean' ? Number(value) : value;
    const isPlain = typeof cell === 'string' || typeof cell === 'number';
    return isPlain ? [`${quoted(column)} = ${literalOf(cell)}`] : [];
  });
  if (table === undefined || key.length === 0 || conditions.length < key.length) return null;
  return selectionOf(table, [], null, conditions);
}

export const asChosen = ({ values, table }: ChosenRow): CurrentRow => ({
  values,
  key: table?.key ?? [],
  isMissing: false,
});

export async function readAgain(
  row: ChosenRow,
  run: RunSql,
  signal?: AbortSignal,
): Promise<CurrentRow> {
  const sql = rereadingOf(row);
  if (sql !== null) {
    const [found] = rowsIn(await run(sql), row.table);
    return { ...asChosen(row), values: found ?? row.values, isMissing: found === undefined };
  }
  if (row.readResult === undefined) return asChosen(row);
  // Only administrators and readers may list the tables.
  const tables = await run().then(layoutsIn, () => []);
  return findIn(await row.readResult(signal), row.values, tables);
}

/** Finds a row in a newer result: unchanged, or else as the only row with its key. */
function findIn(result: readonly Row[], values: Row, tables: readonly TableLayout[]): CurrentRow {
  const keys = tables.filter((table) => hasKeyOf(values, table)).flatMap((table) => table.key);
  const key = [...new Set(keys)];
  if (result.some((each) => isSame(each, values))) return { values, key, isMissing: false };
  const [found, rival] = result.filter(
    (each) => key.length > 0 && key.every((column) => isSame(each[column], values[column])),
  );
  if (found === undefined || rival !== undefined) return { values, key, isMissing: true };
  return { values: found, key, isMissing: false };
}
