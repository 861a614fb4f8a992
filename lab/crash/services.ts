/** How the test sends and reads its updates, which it calls sales, in each service. */

import { receiptOf, RECEIPTS_TEXT } from './receipts.js';

export type SaleKind = 'small' | 'large' | 'forced';

/** Versions 1 and 2 have scopes. Versions 3 and 4 have forced tables, and begin with new data. Version 5 has files. Version 7 only adds to version 6. */
export const VERSIONS = [1, 2, 3, 4, 5, 6, 7] as const;
export type Version = (typeof VERSIONS)[number];

export interface Call {
  readonly route: string;
  readonly args: object;
}

export interface SalesService {
  /** `kv`, or the version of the test's own service. */
  readonly name: 'kv' | Version;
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

export const RECEIPTS: SalesService = {
  name: 5,
  sell: (_, id) => ({ route: 'update/sell', args: { id, receipt: receiptOf(id) } }),
  list: { route: 'query/sales', args: {} },
};

export const ownService = (name: Version): SalesService => ({
  name,
  sell: (kind, id) => ({
    route: kind === 'forced' ? 'update/order' : 'update/sell',
    args: { id, padding: kind === 'large' ? LARGE_TEXT : '' },
  }),
  list: { route: 'query/sales', args: { shop: 'a' } },
});

/** Version 4 divides the stored counts by 10. So `times` also shows a migration that ran twice, or at another position. */
const migratingText = (
  version: Version,
  unit = version === 3 ? 10 : 1,
): string => `import { defineService } from 'hearsay';
import { z } from 'zod';
const args = z.object({ id: z.string(), padding: z.string() });
const [sales, index] = ${version === 3 ? "['sales', '']" : "['sold', 'CREATE UNIQUE INDEX once ON orders (id, count)']"};
export default defineService({
  name: 'sales', version: ${version},
  ${version === 3 ? '' : "migrations: { 4: 'ALTER TABLE sales RENAME TO sold; UPDATE orders SET count = count / 10; ' + index },"}
  tables: { [sales]: { key: { id: z.string() }, counters: ['times'] } },
  schema: { forced: 'CREATE TABLE orders (id TEXT PRIMARY KEY, count INTEGER) WITHOUT ROWID; ' + index },
  queries: { sales: { about: 'Lists', args: z.object({ shop: z.string() }), run: (db) => db.all('SELECT id, count / ${unit} AS times FROM orders UNION ALL SELECT id, times FROM ' + sales) } },
  updates: {
    sell: { about: 'Sells', ordering: 'causal', args, apply(db, { id }) { db.put(sales, { id }); db.add(sales, { id }, { times: 1 }); } },
    order: { about: 'Orders', ordering: 'forced', args, apply: (db, { id }) => db.run('INSERT INTO orders VALUES (?, ${unit}) ON CONFLICT DO UPDATE SET count = count + ${unit}', [id]) },
  },
});
`;

/** `times` shows an update that took effect twice, and the migration of version 2 fails if it runs twice. */
const scopedText = (version: Version): string => `import { defineService } from 'hearsay';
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
  name: 'sales', version: ${version},
  ${version === 2 ? "migrations: { 2: 'ALTER TABLE sales RENAME COLUMN note TO remark' }," : ''}
  tables: { sales: { key: { shop, id }, columns: { padding, ${version === 2 ? 'remark' : 'note'}: z.string().default('') }, counters: ['times'] } },
  scopes: { ofShop: { by: ['shop'], tables: ['sales'], queries: ['sales'], allow: () => true } },
  queries: { sales: { about: 'Lists', args: z.object({ shop }), run: (db, { shop }) => db.all('SELECT id, times FROM sales WHERE shop = ? ORDER BY id', [shop]) } },
  updates: { sell: sale('causal'), order: sale('forced') },
});
`;

/** Version 7 repeats each sale in a new column, counter and table. If a rollback loses or doubles one of those values, `times` is not 1. */
const addingText = (version: Version): string => `import { defineService } from 'hearsay';
import { z } from 'zod';
const [isLater, key, flag] = [${version === 7}, { id: z.string() }, z.int().default(0)];
const sale = (ordering) => ({
  about: 'Sells', ordering, args: z.object({ ...key, padding: z.string() }),
  apply(db, { id }) {
    db.put('sales', { id, ...(isLater && { isLater: 1, tax: 1 }) });
    db.add('sales', { id }, { times: 1, ...(isLater && { bonus: 1 }) });
    if (isLater) db.put('cards', { id });
  },
});
const times = isLater ? 'iif(tax = isLater AND bonus = isLater AND (id IN cards) = isLater, times, -1)' : 'times';
export default defineService({
  name: 'sales', version: ${version}, migrations: isLater ? { 7: '' } : {},
  tables: {
    sales: { key, columns: { isLater: flag, ...(isLater && { tax: flag }) }, counters: isLater ? ['times', 'bonus'] : ['times'] },
    ...(isLater && { cards: { key } }),
  },
  queries: { sales: { about: 'Lists', args: z.object({ shop: z.string() }), run: (db) => db.all('SELECT id, ' + times + ' AS times FROM sales') } },
  updates: { sell: sale('causal'), order: sale('forced') },
});
`;

export function serviceText(version: Version): string {
  if (version === RECEIPTS.name) return RECEIPTS_TEXT;
  return (version <= 2 ? scopedText : version <= 4 ? migratingText : addingText)(version);
}
