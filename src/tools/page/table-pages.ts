/**
 * Reads one page of a sorted or filtered table. A large table is searched in slices of its key, because one statement
 * would block the replica for seconds, and exceed the time limit of a query.
 */

import type { SqlAnswer, SqlCell } from '../../base/sql-query.js';
import {
  type Filter,
  literalOf,
  quoted,
  selectionOf,
  type Sorting,
  type TableLayout,
} from './table-statements.js';

const SLICE_ROWS = 100_000;

/** The keys of all rows up to the page's end must fit into a statement. */
const KEYS_MAX = 400;

export interface WantedPage {
  readonly table: TableLayout;
  readonly filters: readonly Filter[];
  readonly sorting: Sorting | null;
  readonly offset: number;
  readonly limit: number;
}

const tupleOf = (cells: readonly SqlCell[]): string => `(${cells.map(literalOf).join(', ')})`;

export async function readPage(
  run: (sql: string) => Promise<SqlAnswer>,
  wanted: WantedPage,
  sliceRows = SLICE_ROWS,
): Promise<SqlAnswer> {
  const { table, filters, sorting, offset, limit } = wanted;
  const pageWithin = (conditions: readonly string[]): Promise<SqlAnswer> =>
    run(`${selectionOf(table, filters, sorting, conditions)} LIMIT ${limit} OFFSET ${offset}`);
  const isByKey = sorting === null || sorting.column === table.key[0];
  const isNarrow = filters.every(
    ({ column, test, text }) => text === '' || (column === table.key[0] && test !== 'contains'),
  );
  const end = offset + limit;
  if ((isByKey && isNarrow) || table.key.length === 0 || end > KEYS_MAX) return pageWithin([]);

  const key = table.key.map(quoted).join(', ');
  const keysOf = async (sql: string): Promise<string[]> => (await run(sql)).rows.map(tupleOf);
  const bestWithin = (conditions: readonly string[]): Promise<string[]> =>
    keysOf(`${selectionOf(table, filters, sorting, conditions, key)} LIMIT ${end}`);
  // SQLite uses the key's index for a subquery, but not for a bare list of tuples.
  const among = (keys: readonly string[]): string[] => [
    keys.length === 0 ? '0' : `(${key}) IN (SELECT * FROM (VALUES ${keys.join(', ')}))`,
  ];
  const walk = isByKey ? sorting : null;
  const [before, from] = walk?.isDescending === true ? ['>', '<='] : ['<', '>='];
  let best: string[] = [];
  for (let rest: string[] = []; ;) {
    const [bound] = await keysOf(
      `${selectionOf(table, [], walk, rest, key)} LIMIT 1 OFFSET ${sliceRows}`,
    );
    if (bound === undefined && rest.length === 0) return pageWithin([]);
    best.push(
      ...(await bestWithin(bound === undefined ? rest : [...rest, `(${key}) ${before} ${bound}`])),
    );
    if (bound === undefined || (isByKey && best.length >= end)) return pageWithin(among(best));
    if (best.length > end) best = await bestWithin(among(best));
    rest = [`(${key}) ${from} ${bound}`];
  }
}
