/**
 * The rules of docs/coding/tables.md as a sequential program: writes run on plain objects, in the order of their write times.
 * This model shares no code with the product.
 */

import { identityOf } from './meaning.js';

type Values = Readonly<Record<string, string | number | boolean | null>>;

export interface TableWrite {
  readonly method: 'put' | 'ensure' | 'patch' | 'add' | 'remove' | 'removeAll';
  /** Only `cards` has counters. */
  readonly table: 'cards' | 'notes';
  /** The first letter names the row's list. For `removeAll`: a list, or empty for the whole board. */
  readonly id: string;
  readonly values: Values;
}

export interface TimedWrites {
  readonly timeMs: number;
  readonly writes: readonly TableWrite[];
}

/** The boards with a lower number have initial data. */
export const SEEDED_BOARDS = 2;

export const INITIAL_WRITES: readonly TableWrite[] = [
  { method: 'put', table: 'cards', id: 'a', values: { title: 'initial', at: 0 } },
  { method: 'add', table: 'cards', id: 'a', values: { likes: 1000 } },
  { method: 'put', table: 'notes', id: 'a', values: { title: 'initial', at: 0 } },
];

/** Returns a board's rows after `edits`, by `table/id`, as `identityOf` formats them. */
export function modelRows(board: number, edits: readonly TimedWrites[]): string {
  const initial = { timeMs: 0, writes: board < SEEDED_BOARDS ? INITIAL_WRITES : [] };
  const rows: Record<string, Values | undefined> = {};
  for (const { timeMs, writes } of [initial, ...edits]) {
    for (const write of writes) {
      const name = `${write.table}/${write.id}`;
      const names =
        write.method === 'removeAll'
          ? Object.keys(rows).filter((each) => each.startsWith(name))
          : [name];
      for (const each of names) rows[each] = rowAfter(rows[each], write, board, timeMs);
    }
  }
  // Queries return booleans as 0 or 1.
  return identityOf(rows).replaceAll(':true', ':1').replaceAll(':false', ':0');
}

function rowAfter(
  row: Values | undefined,
  { method, table, id, values }: TableWrite,
  board: number,
  timeMs: number,
): Values | undefined {
  const counters = table === 'cards' ? { likes: 0, views: 0 } : {};
  const columns = {
    board,
    list: id.charAt(0),
    id,
    done: false,
    owner: 'nobody',
    at: timeMs,
    ...values,
  };
  const sums = Object.entries(values).map(([name, n]) => [name, Number(row?.[name]) + Number(n)]);
  switch (method) {
    case 'put':
      return { ...counters, ...row, ...columns };
    case 'ensure':
      return row ?? { ...counters, ...columns };
    case 'patch':
      return row && { ...row, ...values };
    case 'add':
      return row && { ...row, ...(Object.fromEntries(sums) as Values) };
    case 'remove':
    case 'removeAll':
      return undefined;
  }
}

/** Returns the keys that the change feed must list for these writes. */
export const keysOfWrites = (board: number, writes: readonly TableWrite[]): unknown[] =>
  writes.map(({ method, table, id }) => {
    if (method !== 'removeAll') return { table, key: { board, list: id.charAt(0), id } };
    return { table, key: id === '' ? { board } : { board, list: id } };
  });
