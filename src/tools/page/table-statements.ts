/** Writes the SQL with which the page browses a table. Names and values are always quoted. */

import type { SqlAnswer, SqlCell } from '../../base/sql-query.js';

export interface TableLayout {
  readonly name: string;
  readonly key: readonly string[];
  readonly columns: readonly string[];
}

export const TESTS = ['contains', '=', '≠', '<', '>'] as const;

export interface Filter {
  /** Null for any column. */
  readonly column: string | null;
  readonly test: (typeof TESTS)[number];
  /** Empty for all rows. */
  readonly text: string;
}

export interface Sorting {
  readonly column: string;
  readonly isDescending: boolean;
}

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

export function literalOf(cell: SqlCell): string {
  if (typeof cell === 'string')
    return `'${cell.replaceAll("'", "''").replaceAll('\0', "' || char(0) || '")}'`;
  if (cell === null || typeof cell === 'number') return String(cell);
  if ('blob' in cell) return `x'${cell.blob}'`;
  return 'integer' in cell ? cell.integer : cell.real.replace('Infinity', '9e999');
}

const namesIn = (list: string): string[] =>
  (list.match(/(?:"[^"]*")+|\w+/g) ?? []).map((name) =>
    name.replace(/^"|"$/g, '').replaceAll('""', '"'),
  );

/** Reads the answer that SQL without a statement gets. */
export const layoutsIn = ({ rows }: SqlAnswer): TableLayout[] =>
  (rows as readonly (readonly [string, string, string])[]).map(([name, key, columns]) => ({
    name,
    key: namesIn(key),
    columns: namesIn(columns),
  }));

export const countOf = (table: string): string => `SELECT count(*) FROM ${quoted(table)}`;

/** The key breaks ties, so that no row appears on two pages. */
export function selectionOf(
  { name, key, columns }: TableLayout,
  filter: Filter,
  sorting: Sorting | null,
  conditions: readonly string[] = [],
  selected = '*',
): string {
  // A migration may have dropped the chosen column.
  const sorted = columns.filter((column) => column === sorting?.column);
  const direction = sorting?.isDescending === true ? ' DESC' : '';
  const order = [...new Set([...sorted, ...key])].map((column) => quoted(column) + direction);
  const searched =
    filter.text === '' ? [] : columns.filter((column) => column === (filter.column ?? column));
  const tests = searched.map((column) => testOf(quoted(column), filter));
  const all = tests.length === 0 ? conditions : [...conditions, `(${tests.join(' OR ')})`];
  return [
    `SELECT ${selected} FROM ${quoted(name)}`,
    ...(all.length === 0 ? [] : [`WHERE ${all.join(' AND ')}`]),
    ...(order.length === 0 ? [] : [`ORDER BY ${order.join(', ')}`]),
  ].join(' ');
}

function testOf(column: string, { test, text }: Filter): string {
  if (test === 'contains') {
    const escaped = text.replace(/[\\%_]/g, '\\$&');
    return `${column} LIKE ${literalOf(`%${escaped}%`)}${escaped === text ? '' : " ESCAPE '\\'"}`;
  }
  // A column without a type compares a number only with a number.
  const isBare = text === 'NULL' || (/^-?[\d.]+$/.test(text) && String(Number(text)) === text);
  const operator = { '=': 'IS', '≠': 'IS NOT', '<': '<', '>': '>' }[test];
  return `${column} ${operator} ${isBare ? text : literalOf(text)}`;
}
