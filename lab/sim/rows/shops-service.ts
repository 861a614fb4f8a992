/**
 * Adds shops with numbered invoices to a service (rule N12). A shop and an invoice have the tag of the
 * update that has created them. Each write also stores the tag that its user has seen.
 */

import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Change, WrittenKey } from '../../../src/wire/history/change.js';

/** This shop needs no founding, and its tag is empty. */
export const MAIN_SHOP = 'main';

const [shop, text, n] = [z.string(), z.string(), z.int()];

const tables = {
  shops: { ordering: 'forced', key: { shop }, columns: { tag: text } },
  invoices: {
    key: { shop, n },
    columns: { tag: text, shopSeen: text, paidAs: text.nullable().default(null) },
  },
  remarks: { key: { shop, n, tag: text }, columns: { invoiceSeen: text } },
} as const;

export type Invoice = { n: number; tag: string; shopSeen: string; paidAs: string | null };
export type Remark = { n: number; tag: string; invoiceSeen: string };
export type Books = { tag: string | null; invoices: Invoice[]; remarks: Remark[] };

const tagOfShop = (db: Database, name: string): string | null =>
  name === MAIN_SHOP
    ? ''
    : (db.get<{ tag: string }>('SELECT tag FROM shops WHERE shop = ?', [name])?.tag ?? null);

export const booksIn = (db: Database, name: string): Books => ({
  tag: tagOfShop(db, name),
  invoices: db.all('SELECT n, tag, shopSeen, paidAs FROM invoices WHERE shop = ? ORDER BY n', [
    name,
  ]),
  remarks: db.all('SELECT n, tag, invoiceSeen FROM remarks WHERE shop = ? ORDER BY n, tag', [name]),
});

const merged = (db: Database) => db as MergedDatabase<typeof tables>;

/** Returns the keys that the change feed must list for an update of a shop. */
export function keysInShops({ operation, args, result }: Change): WrittenKey[] {
  const [key, number] = [{ shop: String(args['shop']) }, Number(args['n'] ?? result)];
  if (operation === 'foundShop') return [{ table: 'shops', key }];
  if (operation === 'remark')
    return [{ table: 'remarks', key: { ...key, n: number, tag: String(args['tag']) } }];
  return ['writeInvoice', 'payInvoice'].includes(operation)
    ? [{ table: 'invoices', key: { ...key, n: number } }]
    : [];
}

export function withShops(plain: Service): Service {
  const base = inputOfService(plain);
  const predicted = { ordering: 'forced', predict: true } as const;
  const edit = z.object({ shop, n, tag: text, invoiceSeen: text });
  return defineService({
    ...base,
    tables: { ...base.tables, ...tables },
    // Every user may hold and write every shop, so only the device keeps a write from a stranger's shop.
    scopes: {
      ofShop: { by: ['shop'], tables: Object.keys(tables), queries: ['books'], allow: () => true },
    },
    queries: {
      ...base.queries,
      books: { args: z.object({ shop }), run: (db, args) => booksIn(db, args.shop) },
    },
    updates: {
      ...base.updates,
      foundShop: {
        ...predicted,
        args: z.object({ shop, tag: text }),
        creates: (args) => [{ ofShop: { shop: args.shop } }],
        apply(db, row) {
          if (tagOfShop(db, row.shop) !== null) return refuse('the name is taken');
          merged(db).put('shops', row);
          return null;
        },
      },
      /** Without `n`, the invoice gets the next number. */
      writeInvoice: {
        ...predicted,
        args: z.object({ shop, tag: text, shopSeen: text, n: n.optional() }),
        apply(db, row) {
          const numbers = booksIn(db, row.shop).invoices.map((each) => each.n);
          const number = row.n ?? Math.max(0, ...numbers) + 1;
          if (numbers.includes(number)) return refuse('the number is taken');
          merged(db).put('invoices', { ...row, n: number });
          return number;
        },
      },
      payInvoice: {
        ordering: 'causal',
        args: edit,
        apply: (db, args) =>
          merged(db).patch(
            'invoices',
            { shop: args.shop, n: args.n },
            { paidAs: args.invoiceSeen },
          ),
      },
      remark: {
        ordering: 'causal',
        args: edit,
        apply: (db, row) => merged(db).put('remarks', row),
      },
    },
  });
}
