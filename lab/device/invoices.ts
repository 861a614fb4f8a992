/**
 * Shops that number their invoices, and whose names are unique. Each invoice has a `tag`, and each payment stores the
 * tag that its user saw. All users may hold a shop whose name begins with `open`.
 */

import { z } from 'zod';
import type { Database } from '../../src/platform/ports/database.js';
import type * as Hearsay from '../../src/index.js';

const [shop, text, n] = [z.string(), z.string(), z.int()];

export type Invoice = { n: number; tag: string; paidAs: string | null };

const ownerOf = (db: Database, name: unknown): string | undefined =>
  db.get<{ owner: string }>('SELECT owner FROM shops WHERE shop = ?', [String(name)])?.owner;

/** A page passes the functions of the built package. */
export function invoicesOf({
  defineService,
  file,
  refuse,
}: Pick<typeof Hearsay, 'defineService' | 'file' | 'refuse'>) {
  const scan = file({ maxBytes: 100_000 }).nullable().default(null);
  return defineService({
    name: 'invoices',
    version: 1,
    tables: {
      shops: { ordering: 'forced', key: { shop }, columns: { owner: text } },
      invoices: {
        key: { shop, n },
        columns: { tag: text, paidAs: text.nullable().default(null), scan },
      },
    },
    scopes: {
      ofShop: {
        by: ['shop'],
        tables: ['shops', 'invoices'],
        queries: ['latest'],
        allow: (db, key, { user }) => key.shop.startsWith('open') || ownerOf(db, key.shop) === user,
      },
    },
    queries: {
      latest: {
        args: z.object({ shop, limit: n }),
        run: (db, args) =>
          db.all<Invoice>(
            'SELECT n, tag, paidAs FROM invoices WHERE shop = ? ORDER BY n DESC LIMIT ?',
            [args.shop, args.limit],
          ),
      },
    },
    updates: {
      found: {
        ordering: 'forced',
        predict: true,
        args: z.object({ shop }),
        creates: (key) => [{ ofShop: key }],
        apply: (db, key, { user }) =>
          ownerOf(db, key.shop) === undefined
            ? db.put('shops', { ...key, owner: user })
            : refuse('the name is taken'),
      },
      write: {
        ordering: 'forced',
        predict: true,
        args: z.object({ shop, tag: text }),
        apply(db, row) {
          const last = db.get<{ n: number }>('SELECT max(n) AS n FROM invoices WHERE shop = ?', [
            row.shop,
          ]);
          db.put('invoices', { ...row, n: (last?.n ?? 0) + 1 });
        },
      },
      pay: {
        ordering: 'causal',
        args: z.object({ shop, n, tag: text, scan }),
        apply: (db, { tag, scan: image, ...key }) =>
          db.patch('invoices', key, { paidAs: tag, scan: image }),
      },
    },
  });
}
