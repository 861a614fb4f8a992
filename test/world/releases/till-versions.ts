/** Three stages of one service. The later two add operations, arguments and values to the first. */

import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';

function till(version: number, isExtended: boolean): Service {
  const more = <Added extends object>(added: Added): Added => (isExtended ? added : ({} as Added));
  const record = {
    about: 'Records its arguments',
    ordering: 'causal',
    logs: 'call',
    apply: (db: { run(sql: string, values: string[]): unknown }, args: { id: string }) =>
      void db.run('INSERT INTO sales VALUES (?, ?)', [args.id, JSON.stringify(args)]),
  } as const;
  const card = {
    about: 'Issues a card',
    ordering: 'forced',
    args: z.object({ id: z.string() }),
    apply(db: { run(sql: string, values: string[]): unknown }, { id }: { id: string }) {
      db.run('INSERT INTO cards VALUES (?)', [id]);
      return id;
    },
  } as const;
  return defineService({
    name: 'till',
    version,
    migrations: version > 1 ? { 2: '' } : {},
    schema: {
      causal: 'CREATE TABLE sales (id TEXT PRIMARY KEY, args TEXT) WITHOUT ROWID',
      forced: 'CREATE TABLE cards (id TEXT PRIMARY KEY) WITHOUT ROWID',
    },
    queries: {
      ids: {
        about: 'Lists all ids',
        args: z.object({ filter: z.object(more({ from: z.string().optional() })).optional() }),
        run: (db, { filter }) =>
          db
            .all<{ id: string }>('SELECT id FROM sales UNION SELECT id FROM cards ORDER BY id')
            .map(({ id }) => id)
            .filter((id) => id >= (filter?.from ?? '')),
      },
      ...more({
        count: {
          about: 'Counts the sales',
          args: z.object({}),
          run: (db: { all(sql: string): readonly unknown[] }) =>
            db.all('SELECT id FROM sales').length,
        },
      }),
    },
    updates: {
      sell: {
        ...record,
        args: z.object({
          id: z.string(),
          paid: z.enum(isExtended ? ['cash', 'card'] : ['cash']).optional(),
          pence: z
            .int()
            .max(isExtended ? 1000 : 100)
            .optional(),
          items: z.array(z.object(more({ size: z.string().optional() }))).optional(),
          ...more({ discount: z.int().optional() }),
        }),
      },
      issue: card,
      ...more({
        refund: {
          ...record,
          args: z.object({ id: z.string() }),
          check: (_: unknown, { id }: { id: string }) => (id === '' ? refuse('no id') : undefined),
        },
        reissue: card,
      }),
    },
  });
}

export const firstTill = till(1, false);
/** The author has extended the service without raising its version. */
export const extendedTill = till(1, true);
export const secondTill = till(2, true);

/** Logged calls that only the later stages can execute, each with the words that name the obstacle. */
export const NEW_UPDATES = [
  ['refund', {}, 'refund'],
  ['sell', { discount: 10 }, 'sell with the argument discount'],
  ['sell', { items: [{ size: 'L' }] }, 'sell with the argument items[0].size'],
  ['sell', { paid: 'card' }, 'sell with this value of paid'],
  ['sell', { pence: 500 }, 'sell with this value of pence'],
] as const;

export const OLD_UPDATES = [
  ['sell', { paid: 'cash', pence: 100, items: [{}] }],
  ['issue', {}],
] as const;
