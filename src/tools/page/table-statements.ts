/** Writes the SQL with which the page browses a table. Names and values are always quoted. */

import type { SqlAnswer, SqlCell, SqlReference } from '../../base/sql-query.js';
import type { Row } from './cells.js';

export interface TableLayout {
  readonly name: string;
  readonly key: readonly string[];
  readonly columns: readonly string[];
  /** In the order of `columns`. Empty if the replica is too old to report types. */
  readonly types: readonly string[];
  readonly references?: readonly SqlReference[];
}

export const TESTS = ['contains', '=', '≠', '<', '>'] as const;

export interface Filter {
  /** Null for any column. */
  readonly column: string | null;
  readonly test: (typeof TESTS)[number];
  /** Empty for all rows. In a comparison, single quotes mark a text, as they do in a cell: `'NULL'`. */
  readonly text: string;
}

export interface Sorting {
  readonly column: string;
  readonly isDescending: boolean;
}

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

const inQuotes = (text: string): string => `'${text.replaceAll("'", "''")}'`;

export function literalOf(cell: SqlCell): string {
  if (typeof cell === 'string') return inQuotes(cell).replaceAll('\0', "' || char(0) || '");
  if (cell === null || typeof cell === 'number') return String(cell);
  if ('blob' in cell) return `x'${cell.blob}'`;
  return 'integer' in cell ? cell.integer : cell.real.replace('Infinity', '9e999');
}

const namesIn = (list: string): string[] =>
  (list.match(/(?:"[^"]*")+|\w+/g) ?? []).map((name) =>
    name.replace(/^"|"$/g, '').replaceAll('""', '"'),
  );

/** Reads the answer that SQL without a statement gets. */
export const layoutsIn = ({ rows, types, references }: SqlAnswer): TableLayout[] =>
  (rows as readonly (readonly [string, string, string])[]).map(([name, key, columns], at) => ({
    name,
    key: namesIn(key),
    columns: namesIn(columns),
    types: types?.[at] ?? [],
    ...(references && { references: references.filter(({ table }) => table === name) }),
  }));

/** A table, with the filters that select one of its rows. */
export interface Link {
  readonly table: string;
  readonly filters: readonly Filter[];
}

/** Returns the parent to which a cell leads. The last column of a reference stands for all of them. */
export function linkFrom({ references }: TableLayout, row: Row, column: string): Link | undefined {
  const reference = references?.find(({ columns }) => columns.at(-1) === column);
  const values =
    reference?.columns.map((name) => (row[name] ?? null) as string | number | boolean | null) ?? [];
  if (reference === undefined || values.includes(null)) return undefined;
  const filters = reference.key.map((name, at): Filter => {
    const value = values[at];
    return {
      column: name,
      test: '=',
      text: typeof value === 'string' ? inQuotes(value) : String(value),
    };
  });
  return { table: reference.parent, filters };
}

/** A count ends here, so that opening the page reads no large table. */
const COUNTED_ROWS = 10_000;

export const countOf = (table: string): string =>
  `SELECT count(*) FROM (SELECT 1 FROM ${quoted(table)} LIMIT ${COUNTED_ROWS + 1})`;

export const countText = (count: number): string =>
  `${Math.min(count, COUNTED_ROWS).toLocaleString('en')}${count > COUNTED_ROWS ? '+' : ''}`;

/** A row must pass every filter. The key breaks ties, so that no row appears on two pages. */
export function selectionOf(
  { name, key, columns, types }: TableLayout,
  filters: readonly Filter[],
  sorting: Sorting | null,
  conditions: readonly string[] = [],
  selected = '*',
): string {
  // A migration may have dropped the chosen column.
  const sorted = columns.filter((column) => column === sorting?.column);
  const direction = sorting?.isDescending === true ? ' DESC' : '';
  const order = [...new Set([...sorted, ...key])].map((column) => quoted(column) + direction);
  const all = [...conditions];
  for (const filter of filters.filter(({ text }) => text !== '')) {
    const tests = columns.flatMap((column, at) =>
      column === (filter.column ?? column) ? testsOf(quoted(column), types[at] ?? '', filter) : [],
    );
    if (tests.length > 0) all.push(`(${tests.join(' OR ')})`);
  }
  return [
    `SELECT ${selected} FROM ${quoted(name)}`,
    ...(all.length === 0 ? [] : [`WHERE ${all.join(' AND ')}`]),
    ...(order.length === 0 ? [] : [`ORDER BY ${order.join(', ')}`]),
  ].join(' ');
}

const OPERATORS = { contains: 'IS', '=': 'IS', '≠': 'IS NOT', '<': '<', '>': '>' } as const;

/** Returns 0 for false, 1 for true, and otherwise -1. */
const truthOf = (text: string): number => ['false', 'true'].indexOf(text.trim().toLowerCase());

/** A table in SQL also declares its booleans as integers. */
const isInteger = (type: string): boolean => type.includes('int');

const NUMBER_TYPE = /int|real|floa|doub|num|dec|counter/;
const TEXT_TYPE = /char|clob|text/;
const NUMBER = /^\s*[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?\s*$/i;
const QUOTED_TEXT = /^'((?:[^']|'')*)'$/;

/** Explains a comparison that SQLite would answer with no row or with all rows, whatever they hold. */
export function whyNotComparable({ columns, types }: TableLayout, filter: Filter): string | null {
  const { column, test, text } = filter;
  if (test === 'contains' || text === '') return null;
  if (text === 'NULL') return test === '<' || test === '>' ? 'Compare with NULL by = or ≠.' : null;
  const type = types[columns.indexOf(column ?? '')] ?? '';
  const isTruth = truthOf(text) >= 0;
  if (NUMBER.test(QUOTED_TEXT.exec(text)?.[1] ?? text)) return null;
  if (type === 'boolean') return isTruth ? null : `${column} is true or false.`;
  if (!NUMBER_TYPE.test(type) || (isTruth && isInteger(type))) return null;
  return `${column} holds numbers, and ${text} is none. Write a number like 1234.5, with a point and without a unit.`;
}

/** Returns alternative conditions. */
function testsOf(column: string, type: string, filter: Filter): string[] {
  const { test, text } = filter;
  const isTruth =
    truthOf(text) >= 0 && (type === 'boolean' || (filter.column !== null && isInteger(type)));
  if (isTruth) return [`${column} ${OPERATORS[test]} ${truthOf(text)}`];
  if (test === 'contains') {
    const spellings = new Set([text, text.normalize('NFC'), text.normalize('NFD')]);
    return [...spellings].map((spelling) => `${column} ${containing(spelling)}`);
  }
  return [`${column} ${OPERATORS[test]} ${operandOf(text, type)}`];
}

function operandOf(text: string, type: string): string {
  const [, inner] = QUOTED_TEXT.exec(text) ?? [];
  if (inner !== undefined) return literalOf(inner.replaceAll("''", "'"));
  // A column without a type compares a number only with a number. A column of text would spell the number anew.
  const isNumber = NUMBER.test(text) && String(Number(text)) === text && !TEXT_TYPE.test(type);
  return isNumber || text === 'NULL' ? text : literalOf(text);
}

/** LIKE is faster than GLOB, but ignores the case only of ASCII letters. */
function containing(text: string): string {
  if (/\P{ASCII}/u.test(text))
    return `GLOB ${literalOf(`*${text.replace(/[\p{Cased}*?[]/gu, inAnyCase)}*`)}`;
  const escaped = text.replace(/[\\%_]/g, '\\$&');
  return `LIKE ${literalOf(`%${escaped}%`)}${escaped === text ? '' : " ESCAPE '\\'"}`;
}

/** Letters whose forms do not follow from `toLowerCase` and `toUpperCase`. */
const IRREGULAR_CASES = ['σςΣ', 'iıIİ', 'ßẞ'];

function inAnyCase(letter: string): string {
  const forms = new Set([letter, letter.toLowerCase(), letter.toUpperCase()]);
  const regular = [...forms].filter(({ length }) => length === letter.length).join('');
  return `[${IRREGULAR_CASES.find((each) => each.includes(letter)) ?? regular}]`;
}
