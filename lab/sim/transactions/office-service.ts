/** Adds forced updates that read to a service: over forced tables, and over a causal table (rules N10, N11). */

import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Change, WrittenKey } from '../../../src/wire/history/change.js';

export const FORCED_TABLES = ['desks', 'lockers'] as const;
export const METHODS = ['put', 'ensure', 'patch', 'add', 'remove', 'removeAll', 'read'] as const;

const STEP = z.object({
  method: z.enum(METHODS),
  table: z.enum(FORCED_TABLES),
  floor: z.int(),
  number: z.int(),
  owner: z.string().nullable(),
  ifMissing: z.enum(['refuse', 'skip']),
});
export type Step = z.output<typeof STEP>;

const TAGGED = z.object({ tag: z.string() });
const TRANSACTION = TAGGED.extend({ steps: z.array(STEP), isDeclined: z.boolean() });
export type Transaction = z.output<typeof TRANSACTION>;

export const DECLINED = 'declined';
export const ODD = 'the number of places is odd';

/** The check of the second update refuses while the first step's table has an odd number of rows, which most concurrent writes change. */
export const TRANSACTIONS = ['transact', 'transactIfEven'];

/** Only desks count their uses. */
export type Place = { floor: number; number: number; owner: string | null; uses?: number };

const lockers = {
  ordering: 'forced',
  key: { floor: z.int(), number: z.int() },
  columns: { owner: z.string().nullable() },
  unique: [['owner']],
  removeBy: [['floor']],
} as const;

const tables = {
  lockers,
  desks: { ...lockers, counters: ['uses'] },
  hours: { key: TAGGED.shape, columns: { isBilled: z.boolean().default(false) } },
} as const;

export const placesIn = (db: Database, table: Step['table']): Place[] =>
  db.all<Place>(`SELECT * FROM ${table} ORDER BY floor, number`);

export const hoursIn = (db: Database, isBilled: boolean): string[] =>
  db
    .all<{ tag: string }>('SELECT tag FROM hours WHERE isBilled = ?', [Number(isBilled)])
    .map(({ tag }) => tag);

/** Returns the rows that each read has seen. */
function transact(db: MergedDatabase<typeof tables>, steps: readonly Step[]): Place[][] {
  const reads: Place[][] = [];
  for (const { method, table, floor, number, owner, ifMissing } of steps) {
    const key = { floor, number };
    if (method === 'read') reads.push(placesIn(db, table));
    else if (method === 'removeAll') db.removeAll(table, { floor });
    else if (method === 'remove') db.remove(table, key);
    else if (method === 'patch') db.patch(table, key, { owner }, { ifMissing });
    else if (method === 'add') db.add('desks', key, { uses: 1 }, { ifMissing });
    else db[method](table, { ...key, owner });
  }
  return reads;
}

/** Returns the keys that the change feed must list for an update of the office. */
export function keysInOffice({ operation, args, result }: Change): WrittenKey[] {
  const hourOf = (tag: unknown): WrittenKey => ({ table: 'hours', key: { tag: String(tag) } });
  if (operation === 'workHour') return [hourOf(args['tag'])];
  if (operation === 'billHours') return (result as string[]).map(hourOf);
  if (!TRANSACTIONS.includes(operation)) return [];
  return (args as Transaction).steps
    .filter(({ method }) => method !== 'read')
    .map(({ method, table, floor, number }) => ({
      table,
      key: { floor, ...(method !== 'removeAll' && { number }) },
    }));
}

export function withOffice(plain: Service): Service {
  const base = inputOfService(plain);
  const transaction = {
    ordering: 'forced',
    args: TRANSACTION,
    apply(db: Database, { steps, isDeclined }: Transaction) {
      const reads = transact(db as MergedDatabase<typeof tables>, steps);
      return isDeclined ? refuse(DECLINED) : reads;
    },
  } as const;
  return defineService({
    ...base,
    tables: { ...base.tables, ...tables },
    updates: {
      ...base.updates,
      transact: transaction,
      transactIfEven: {
        ...transaction,
        check: (db, { steps }) =>
          placesIn(db, (steps[0] as Step).table).length % 2 === 1 ? refuse(ODD) : undefined,
      },
      workHour: { ordering: 'causal', args: TAGGED, apply: (db, key) => db.put('hours', key) },
      billHours: {
        ordering: 'forced',
        args: TAGGED,
        apply(db) {
          const hours = hoursIn(db, false);
          for (const tag of hours) db.patch('hours', { tag }, { isBilled: true });
          return hours;
        },
      },
    },
  });
}
