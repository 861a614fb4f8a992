/** How the test sends and reads its updates, which it calls sales, in each service. */

export type SaleKind = 'small' | 'large' | 'forced';

export interface Call {
  readonly route: string;
  readonly args: object;
}

export interface SalesService {
  /** `kv`, or the version of the test's own service. */
  readonly name: 'kv' | 1 | 2;
  sell(kind: SaleKind, id: string): Call;
  /** Returns the `id` and `times` of each sale. */
  readonly list: Call;
}

const LARGE_TEXT = 'x'.repeat(60_000);

/** A replica with a built-in service starts in less than half the time. */
export const KV: SalesService = {
  name: 'kv',
  sell(kind, key) {
    if (kind === 'small') return { route: 'update/add', args: { key, amount: 1 } };
    return kind === 'large'
      ? { route: 'update/set', args: { key, value: LARGE_TEXT } }
      : { route: 'update/put', args: { key, value: '' } };
  },
  list: {
    route: 'sql',
    args: {
      sql: `SELECT key AS id, low AS times FROM counters
        UNION ALL SELECT key, 1 FROM entries UNION ALL SELECT key, 1 FROM forced_entries`,
    },
  },
};

export const ownService = (name: 1 | 2): SalesService => ({
  name,
  sell: (kind, id) => ({
    route: kind === 'forced' ? 'update/order' : 'update/sell',
    args: { id, padding: kind === 'large' ? LARGE_TEXT : '' },
  }),
  list: { route: 'query/sales', args: { shop: 'a' } },
});

/** `times` shows an update that took effect twice, and the migration of version 2 fails if it runs twice. */
export const serviceText = (version: 1 | 2): string => `import { defineService } from 'hearsay';
import { z } from 'zod';
const [shop, id, padding] = [z.string(), z.string(), z.string()];
const sale = (ordering) => ({
  about: 'Sells', ordering, args: z.object({ id, padding }),
  apply(db, { id, padding }) {
    db.put('sales', { shop: 'a', id, padding });
    db.add('sales', { shop: 'a', id }, { times: 1 });
    if (ordering === 'forced') return null;
  },
});
export default defineService({
  name: 'sales', version: ${version}, edition: 2,
  ${version === 2 ? "migrations: { 2: 'ALTER TABLE sales RENAME COLUMN note TO remark' }," : ''}
  tables: { sales: { key: { shop, id }, columns: { padding, ${version === 2 ? 'remark' : 'note'}: z.string().default('') }, counters: ['times'] } },
  scopes: { ofShop: { by: ['shop'], tables: ['sales'], queries: ['sales'], allow: () => true } },
  queries: { sales: { about: 'Lists', args: z.object({ shop }), run: (db, { shop }) => db.all('SELECT id, times FROM sales WHERE shop = ? ORDER BY id', [shop]) } },
  updates: { sell: sale('causal'), order: sale('forced') },
});
`;
