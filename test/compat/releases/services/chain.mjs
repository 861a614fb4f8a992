import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const [shop, item, id, order] = [z.string(), z.string(), z.string(), z.string()];
const ofShop = { ordering: 'forced', home: 'shop' };
const TO_CENTS =
  'ALTER TABLE prices CONVERT euros FROM REAL TO INTEGER USING round(euros * 100) ELSE 0; ' +
  'ALTER TABLE prices RENAME COLUMN euros TO cents';

const all = (sql) => ({ args: z.object({}), run: (db) => db.all(sql) });
const count = (table) => ({
  args: z.object({}),
  run: (db) => db.get(`SELECT count(*) AS n FROM ${table}`).n,
});

/** Shops with gapless receipts. Version 2 converts the prices to cents. */
export const chain = (version) =>
  defineService({
    name: 'chain',
    version,
    migrations: version === 1 ? {} : { 2: TO_CENTS },
    tables: {
      prices: {
        key: { item },
        columns: version === 1 ? { euros: z.number() } : { cents: z.int() },
      },
      receipts: {
        ...ofShop,
        key: { shop, id },
        columns: { number: z.int(), item },
        unique: [['shop', 'number']],
      },
      orders: { ordering: 'forced', key: { order } },
      lines: {
        key: { id },
        columns: { order },
        references: [{ columns: ['order'], table: 'orders', onRemove: 'cascade' }],
      },
    },
    queries: {
      prices: all('SELECT * FROM prices ORDER BY item'),
      receipts: all('SELECT shop, number, item FROM receipts ORDER BY shop, number'),
      sold: count('receipts'),
      lines: count('lines'),
    },
    updates: {
      setPrice: {
        ordering: 'causal',
        args: z.object({ item, euros: z.number() }),
        apply: (db, row) =>
          db.put(
            'prices',
            version === 1 ? row : { item: row.item, cents: Math.round(row.euros * 100) },
          ),
      },
      sell: {
        ...ofShop,
        args: z.object({ shop, item }),
        apply(db, sale, context) {
          if (!db.get('SELECT 1 FROM prices WHERE item = ?', [sale.item]))
            return refuse('no such item');
          const { last } = db.get('SELECT max(number) AS last FROM receipts WHERE shop = ?', [
            sale.shop,
          ]);
          db.put('receipts', { ...sale, id: context.id, number: (last ?? 0) + 1 });
          return (last ?? 0) + 1;
        },
      },
      cancel: {
        ordering: 'forced',
        args: z.object({ order }),
        apply: (db, key) => db.remove('orders', key),
      },
    },
  });
