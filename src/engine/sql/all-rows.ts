/** The default visible state: all rows of the hand-written tables, each table in a total order. */

import type { Schema } from '../contract/contract.js';
import { type CreatedTable, createdTablesOf, splitAtCommas } from './created-tables.js';
import { quoted } from './schema.js';
import { hasWord, type Piece } from './syntax.js';

interface Table {
  readonly name: string;
  /** The positions of all columns, from 1. */
  readonly columns: readonly string[];
  /** The primary key as terms of ORDER BY, such as `2 collate nocase desc`. Empty if there is no key. */
  readonly key: readonly string[];
}

/** Orders each table by all its columns. Stored hashes of initial states depend on this order. */
export const allRowsOf = (schema: Schema): string[] =>
  createdTablesOf(schema)
    .map(tableOf)
    .map(({ name, columns }) => select(name, columns));

/**
 * Orders each table by its key, so that SQLite need not sort it in memory. If the key comes first, the statement is
 * that of `allRowsOf`, and replicas of earlier releases can still compare their hashes with it.
 */
export const allRowsByKeyOf = (schema: Schema): string[] =>
  createdTablesOf(schema)
    .map(tableOf)
    .map(({ name, columns, key }) =>
      select(name, key.every((term, at) => term === columns[at]) ? columns : key),
    );

const select = (table: string, terms: readonly string[]): string =>
  `SELECT * FROM ${table} ORDER BY ${terms.join(', ')}`;

function tableOf({ name, writtenName, columns, constraints }: CreatedTable): Table {
  const positionOf = (column: string | undefined): string =>
    String(columns.findIndex(([first]) => unquoted(first?.word) === unquoted(column)) + 1);
  const keyColumn = columns.find((column) => hasWord(column, 'primary'));
  const terms = keyColumn === undefined ? keyTermsIn(constraints.flat()) : [keyColumn.slice(0, 1)];
  return {
    // A quoted name may be a keyword. Replicas of earlier releases compare the statements of unquoted names.
    name: writtenName.toLowerCase() === name ? name : quoted(name),
    columns: columns.map((_, at) => String(at + 1)),
    key: terms.map((term) => {
      const [column, ...order] = ungrouped(term).filter((word) => word !== 'autoincrement');
      return [positionOf(column), ...order].join(' ');
    }),
  };
}

function keyTermsIn(constraints: readonly Piece[]): Piece[][] {
  const list = constraints.find((_, at) => constraints[at - 2]?.word === 'primary');
  return list === undefined ? [] : splitAtCommas(list.inside);
}

const ungrouped = (pieces: readonly Piece[]): string[] =>
  pieces.flatMap(({ word, inside }) => (word === '(' ? ungrouped(inside) : [word]));

const unquoted = (name = ''): string => name.replace(/['"`[\]]/g, '');
