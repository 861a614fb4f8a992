/** A chain of shops whose amounts are converted from euros to cents. Every version is called in cents. */

import { z } from 'zod';
import { refuse } from '../../../../src/base/refusal.js';
import { defineService, type Service } from '../../../../src/engine/service/define.js';
import type { Database } from '../../../../src/platform/ports/database.js';

/** The home that the office runs. */
export const WEB = 'web';
export const FIRST_STOCK = 1000;

const toCents = (table: string): string =>
  `ALTER TABLE ${table} CONVERT amount FROM REAL TO INTEGER USING round(amount * 100) ELSE 0`;

export const centsPerUnit = (version: number): number => (version === 1 ? 100 : 1);

export interface Receipt {
  readonly tag: string;
  readonly number: number;
  readonly cents: number;
  readonly atMs: number;
}

export const receiptsIn = (db: Database, version: number, shop: string): Receipt[] =>
  db.all<Receipt>(
    'SELECT tag, number, round(amount * ?) AS cents, atMs FROM receipts WHERE shop = ? ORDER BY number',
    [centsPerUnit(version), shop],
  );

export const stockIn = (db: Database, shop: string): number | undefined =>
  db.get<{ count: number }>('SELECT count FROM stock WHERE shop = ?', [shop])?.count;

export const priceIn = (db: Database, version: number, item: string) =>
  db.get<{ cents: number; sold: number }>(
    'SELECT round(amount * ?) AS cents, sold FROM prices WHERE item = ?',
    [centsPerUnit(version), item],
  );

export function chainService(version: 1 | 2): Service {
  const [shop, tag, cents] = [z.string(), z.string(), z.int()];
  const item = z.string();
  const amount = version === 1 ? z.number() : z.int();
  const ofShop = { ordering: 'forced', home: 'shop' } as const;
  return defineService({
    name: 'chain',
    version,
    migrations: version === 1 ? {} : { 2: `${toCents('receipts')}; ${toCents('prices')}` },
    tables: {
      prices: { key: { item }, columns: { amount }, counters: ['sold'] },
      shelves: { ...ofShop, key: { shop, item } },
      stock: { ...ofShop, key: { shop }, columns: { count: z.int() } },
      receipts: {
        ...ofShop,
        key: { shop, tag },
        columns: { number: z.int(), amount, atMs: z.number() },
        unique: [['shop', 'number']],
      },
    },
    queries: {},
    updates: {
      offer: {
        ordering: 'causal',
        args: z.object({ item, cents }),
        apply: (db, { item, cents }) =>
          db.put('prices', { item, amount: cents / centsPerUnit(version) }),
      },
      reprice: {
        ordering: 'causal',
        args: z.object({ item, cents }),
        apply: (db, { item, cents }) =>
          db.patch('prices', { item }, { amount: cents / centsPerUnit(version) }),
      },
      count: {
        ordering: 'causal',
        args: z.object({ item }),
        apply: (db, key) => db.add('prices', key, { sold: 1 }),
      },
      open: {
        ...ofShop,
        args: z.object({ shop }),
        apply: (db, key) => db.put('stock', { ...key, count: FIRST_STOCK }),
      },
      sell: {
        ...ofShop,
        args: z.object({ shop, tag, cents, after: z.int() }),
        // Only an old copy of the home's rows lacks a receipt that the caller has seen.
        check: (db, { shop, after }) =>
          receiptsIn(db, version, shop).length < after ? refuse('old rows') : undefined,
        apply(db, { shop, tag, cents }, { timeMs }) {
          const count = (stockIn(db, shop) ?? 0) - 1;
          const number = (receiptsIn(db, version, shop).at(-1)?.number ?? 0) + 1;
          db.put('stock', { shop, count });
          db.put('receipts', {
            shop,
            tag,
            number,
            amount: cents / centsPerUnit(version),
            atMs: timeMs,
          });
          return number;
        },
      },
    },
  });
}
