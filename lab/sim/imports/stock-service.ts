/** Adds tables that imports fill while other clients edit them (rule N21), and a forced tally for groups of updates (rule N6). */

import { z } from 'zod';
import { IMPORT, type ImportResult } from '../../../src/base/import-update.js';
import { refuse } from '../../../src/base/refusal.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { Change, WrittenKey } from '../../../src/wire/history/change.js';

/** Only `stock` has a counter, and so remembers when its rows were created. */
export const STOCK_TABLES = ['stock', 'labels'] as const;
export const EDITS = ['put', 'ensure', 'patch', 'add', 'remove', 'removeAll'] as const;

const place = { shelf: z.int(), item: z.int() };
const EDIT = z.object({ ...place, method: z.enum(EDITS), table: z.enum(STOCK_TABLES) });
export type Edit = z.output<typeof EDIT>;

const labels = { key: place, columns: { label: z.string() }, removeBy: [['shelf']] } as const;

const tables = {
  labels,
  stock: { ...labels, counters: ['pieces'] },
  bins: { key: { bin: z.int() } },
  parts: {
    key: { part: z.int() },
    columns: { bin: z.int() },
    references: [{ columns: ['bin'], table: 'bins', onRemove: 'cascade' }],
  },
  tallies: { ordering: 'forced', key: { tally: z.string() }, columns: { rank: z.int() } },
} as const;

type Db = MergedDatabase<typeof tables>;

function editStock(db: Db, { method, table, shelf, item }: Edit): void {
  const [key, mayBeMissing] = [{ shelf, item }, { ifMissing: 'skip' } as const];
  if (method === 'removeAll') db.removeAll(table, { shelf });
  else if (method === 'remove') db.remove(table, key);
  else if (method === 'add') db.add('stock', key, { pieces: 1 }, mayBeMissing);
  else if (method === 'patch') db.patch(table, key, { label: method }, mayBeMissing);
  else db[method](table, { ...key, label: method });
}

/** Returns the keys that the change feed must list. An import adds all rows of an entry, or none. */
export function keysInStock({ operation, args, result }: Change): WrittenKey[] {
  if (operation === 'editStock') {
    const { method, table, shelf, item } = args as Edit;
    return [{ table, key: { shelf, ...(method !== 'removeAll' && { item }) } }];
  }
  if (operation === 'tally') return [{ table: 'tallies', key: { tally: String(args['tally']) } }];
  if (operation === 'dropBin') {
    const parts = (result as number[]).map((part) => ({ table: 'parts', key: { part } }));
    return [{ table: 'bins', key: { bin: Number(args['bin']) } }, ...parts];
  }
  if (operation !== IMPORT.name) return [];
  const entries = args['tables'] as { name: keyof typeof tables; rows: Record<string, number>[] }[];
  return entries.flatMap(({ name: table, rows }, at) =>
    rows.slice(0, (result as ImportResult).added[at]).map((row) => ({
      table,
      key: Object.fromEntries(Object.keys(tables[table].key).map((name) => [name, row[name] ?? 0])),
    })),
  );
}

export function withStock(plain: Service): Service {
  const base = inputOfService(plain);
  return defineService({
    ...base,
    tables: { ...base.tables, ...tables },
    updates: {
      ...base.updates,
      editStock: { ordering: 'causal', args: EDIT, apply: (db, edit) => editStock(db as Db, edit) },
      dropBin: {
        ordering: 'forced',
        args: z.object({ bin: z.int() }),
        apply(db, { bin }) {
          const parts = db.all<{ part: number }>('SELECT part FROM parts WHERE bin = ?', [bin]);
          db.remove('bins', { bin });
          return parts.map(({ part }) => part);
        },
      },
      tally: {
        ordering: 'forced',
        args: z.object({ tally: z.string(), isDeclined: z.boolean() }),
        apply(db, { tally, isDeclined }) {
          const count = (): number => Number(db.get('SELECT count(*) AS n FROM tallies')?.['n']);
          db.put('tallies', { tally, rank: count() + 1 });
          // The second read makes the trial run the write.
          const rank = count();
          return isDeclined ? refuse('declined') : rank;
        },
      },
    },
  });
}
