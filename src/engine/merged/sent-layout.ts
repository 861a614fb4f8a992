/** Describes a scope's tables by name, so that two versions of a service can share its rows (rule A44). */

import { digestOf } from '../../base/digest.js';
import type { RowValue, ScopeLayout, SentRow, SentTable } from '../../base/rows/rows-query.js';
import { isSameJson } from '../../base/json/same-values.js';
import { kindOfType } from './column-kinds.js';
import { keyColumnsOf, otherColumnsOf, type TableDescription } from './description.js';
import type { MergedTable } from './table.js';
import type { MergedTables } from './tables.js';

/** A device needs no names of the tables outside its scopes. */
export const markOf = (table: string): string => digestOf(table).slice(0, 8);

/** Lists the key, and those other columns that are among `names`. */
export function sentTableOf(table: TableDescription, names: readonly string[]): SentTable {
  const others = otherColumnsOf(table)
    .filter(({ name }) => names.includes(name))
    .map(
      ({ name, type, constantDefault = null }) =>
        [name, [type, constantDefault as RowValue]] as const,
    );
  return {
    key: Object.fromEntries(keyColumnsOf(table).map(({ name, type }) => [name, type])),
    columns: Object.fromEntries(others.sort(([one], [other]) => (one < other ? -1 : 1))),
  };
}

export const scopeLayoutOf = (
  version: number,
  tables: readonly { readonly table: MergedTable; readonly layout: SentTable }[],
  merged: MergedTables,
): ScopeLayout => ({
  version,
  tables: Object.fromEntries(tables.map(({ table, layout }) => [table.name, layout])),
  merged: [...merged.keys()].map(markOf).sort(),
});

/** Returns the SQL that selects a column. A value of 64 bits stays exact as text, and its column converts it back. */
export const exactly = ({ columns }: SentTable, name: string): string =>
  kindOfType(columns[name]?.[0]).isWide
    ? `iif("${name}" BETWEEN ${Number.MIN_SAFE_INTEGER} AND ${Number.MAX_SAFE_INTEGER}, "${name}", CAST("${name}" AS TEXT))`
    : `"${name}"`;

/**
 * Returns a function that names the values of a row with the columns `selected`. It omits each default, so a new column
 * changes no row's id. A migration cannot change a default.
 */
export function valueNamer(
  { columns }: SentTable,
  selected: readonly string[],
): (row: readonly RowValue[]) => SentRow[3] {
  const fields = Object.entries(columns).map(
    ([name, [, omitted]]) => [name, selected.indexOf(name), omitted] as const,
  );
  return (row) => {
    const values: Record<string, RowValue> = {};
    for (const [name, at, omitted] of fields)
      if (row[at] !== omitted) values[name] = row[at] as RowValue;
    return values;
  };
}

/** A row's key has no names, so a renamed key column changes nothing. */
export const haveLikeKeys = (one: SentTable, other: SentTable): boolean =>
  isSameJson(Object.values(one.key), Object.values(other.key));

/** Whether a name means something else in the two tables. That needs a drop, and a later version that reuses the name. */
export const isRedefined = (one: SentTable, other: SentTable): boolean =>
  !haveLikeKeys(one, other) ||
  Object.entries(one.columns).some(
    ([name, column]) => !isSameJson(column, other.columns[name] ?? column),
  );
