/** The default visible state: all rows of the hand-written tables, each table in a total order. */

import type { Schema } from '../contract/contract.js';
import { meaningOf, quoted, statementsIn, tokensOf } from './schema.js';

export const TABLE_CONSTRAINT = /^(?:constraint|primary|unique|check|foreign)$/;

interface Table {
  readonly name: string;
  /** The positions of all columns, from 1. */
  readonly columns: readonly string[];
  /** The primary key as terms of ORDER BY, such as `2 collate nocase desc`. Empty if there is no key. */
  readonly key: readonly string[];
  readonly hasRowIds: boolean;
}

/** Orders each table by all its columns. Stored hashes of initial states depend on this order. */
export const allRowsOf = (schema: Schema): string[] =>
  tablesOf(schema).map(({ name, columns }) => select(name, columns));

/**
 * Orders each table by its key, so that SQLite need not sort it in memory. If the key comes first, the statement is
 * that of `allRowsOf`, and replicas of earlier releases can still compare their hashes with it.
 */
export const allRowsByKeyOf = (schema: Schema): string[] =>
  tablesOf(schema).map(({ name, columns, key, hasRowIds }) => {
    if (key.every((term, at) => term === columns[at])) return select(name, columns);
    if (!hasRowIds) return select(name, key);
    // In a table with row ids, many rows can have NULL as their key.
    return select(name, [...key, ...columns.map((column) => `${column} collate binary`)]);
  });

const select = (table: string, terms: readonly string[]): string =>
  `SELECT * FROM ${table} ORDER BY ${terms.join(', ')}`;

function tablesOf({ causal = '', forced = '' }: Schema): Table[] {
  return statementsIn(`${causal}\n;${forced}`).flatMap((statement) => {
    const [, kind, plain = ''] = meaningOf(statement).split(' ');
    if (kind !== 'table') return [];
    const words = tokensOf(statement).map((token) => token.toLowerCase());
    // A quoted name may be a keyword. Replicas of earlier releases compare the statements of unquoted names.
    const name = words[words.indexOf('(') - 1] === plain ? plain : quoted(plain);
    const parts = listIn(words);
    const columns = parts.filter(([first = '']) => !TABLE_CONSTRAINT.test(first));
    const positionOf = (column: string | undefined): string =>
      String(columns.findIndex(([first]) => unquoted(first) === unquoted(column)) + 1);
    const keyed = parts.find((part) => part.includes('primary')) ?? [];
    const terms = columns.includes(keyed)
      ? [keyed.slice(0, 1)]
      : listIn(keyed.slice(keyed.indexOf('primary')));
    const key = terms.map((term) => {
      const [column, ...order] = term.filter((word) => !ORDER_FREE.has(word));
      return [positionOf(column), ...order].join(' ');
    });
    const hasRowIds = !words.slice(words.lastIndexOf(')')).includes('rowid');
    return [{ name, columns: columns.map((_, at) => String(at + 1)), key, hasRowIds }];
  });
}

/** Words in a key's term that do not affect its order. */
const ORDER_FREE: ReadonlySet<string> = new Set(['(', ')', 'autoincrement']);

const unquoted = (name = ''): string => name.replace(/['"`[\]]/g, '');

/** Splits the first list in parentheses at its commas. */
export function listIn(words: readonly string[]): string[][] {
  const items: string[][] = [];
  let depth = 0;
  for (const word of words) {
    if (word === ')' && --depth === 0) break;
    if ((word === '(' && depth === 0) || (word === ',' && depth === 1)) items.push([]);
    else items.at(-1)?.push(word);
    if (word === '(') depth++;
  }
  return items;
}
