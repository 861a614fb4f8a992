/** Derives the SQL that stores a described table. Hashes of schemas cover the text of CREATE TABLE, so it must never change. */

import type { SqlValue } from '../../platform/ports/database.js';
import { collatedListOf, datetimesOf } from './datetime-columns.js';
import { type ColumnDescription, keyColumnsOf, type TableDescription } from './description.js';

/** The name of the primary key, which marks a table as merged in stored data. */
export const MERGED_MARK = 'hearsay_merged';
/**
 * Begins the name of a constraint that records a list of `removeBy` in stored data. A replica must not ignore the list's
 * tombstones, so the list belongs to the schema and needs a new version of the service.
 */
const PREFIX_MARK = 'hearsay_remove_by_';

export const listOf = (names: readonly string[]): string =>
  names.map((name) => `"${name}"`).join(', ');

/** Returns a default as SQL. Null stands for no default, and for the default null. */
export function defaultAsSql(value: SqlValue | undefined): string | null {
  if (typeof value === 'number') return String(value);
  return typeof value === 'string' ? `'${value.replaceAll("'", "''")}'` : null;
}

export function declarationOf(column: ColumnDescription): string {
  const { name, type, isNullable } = column;
  const fallback = defaultAsSql(column.constantDefault);
  return `"${name}" ${type}${isNullable ? '' : ' NOT NULL'}${fallback === null ? '' : ` DEFAULT ${fallback}`}`;
}

const prefixMarkOf = (length: number): string => `CONSTRAINT ${PREFIX_MARK}${length} CHECK (1)`;

/** Returns the length of each list of `removeBy` that a stored table has. */
export const prefixLengthsIn = (storedSql: string): number[] =>
  Array.from(
    storedSql.matchAll(new RegExp(`CONSTRAINT ${PREFIX_MARK}(\\d+) CHECK`, 'g')),
    ([, length]) => Number(length),
  );

/** A part of a layout that a migration may have added. A list of `removeBy` has no column. */
export interface LayoutAddition {
  readonly declaration: string;
  readonly column: string | null;
}

export const additionsOf = ({ columns, prefixLengths }: TableDescription): LayoutAddition[] => [
  ...columns
    .filter(({ constantDefault }) => constantDefault !== undefined)
    .map((column) => ({ column: column.name, declaration: declarationOf(column) })),
  ...prefixLengths.map((length) => ({ column: null, declaration: prefixMarkOf(length) })),
];

/** Returns what follows the name in CREATE TABLE, without the `lacking` declarations. */
export function layoutOf(table: TableDescription, lacking: readonly string[] = []): string {
  const keys = keyColumnsOf(table).map(({ name }) => name);
  const declarations = [
    ...table.columns.map(declarationOf),
    `CONSTRAINT ${MERGED_MARK} PRIMARY KEY (${listOf(keys)})`,
    ...table.prefixLengths.map(prefixMarkOf),
  ];
  return `(${declarations.filter((each) => !lacking.includes(each)).join(', ')}) WITHOUT ROWID`;
}

/** Returns the statements that create the table's indexes. On a device, each index begins with the columns `by`, as text. */
export function indexesOf(table: TableDescription, by: readonly string[] = []): string[] {
  const datetimes = datetimesOf(table).filter((name) => !by.includes(name));
  const hasDatetime = (names: readonly string[]): boolean =>
    names.some((name) => datetimes.includes(name));
  const key = keyColumnsOf(table).map(({ name }) => name);
  const withBy = (names: readonly string[]): string[] => [...new Set([...by, ...names])];
  const lists = [
    // The table itself is sorted by the key's text.
    ...[...table.indexes, ...[key].filter(hasDatetime)].map((names) =>
      collatedListOf(withBy(names), datetimes),
    ),
    // A reference repeats the text of its parent's key.
    ...table.references
      .filter(({ columns }) => hasDatetime(columns))
      .map(({ columns }) => listOf(withBy(columns))),
    ...(table.scopeIndexes ?? []).map((names) => listOf(withBy(names))),
  ];
  return lists.map(
    (list, n) => `CREATE INDEX hearsay_${table.name}_${n} ON "${table.name}" (${list})`,
  );
}

/** Returns the statements that create the table and its indexes. */
export const schemaOf = (table: TableDescription): string =>
  [`CREATE TABLE "${table.name}" ${layoutOf(table)}`, ...indexesOf(table)].join(';\n');
