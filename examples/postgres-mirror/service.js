/** A stock list with one merged table. The mirror reads rows through the query `products`. */

import { defineService } from 'hearsay';
import { z } from 'zod';

const id = z.string().min(1).max(80);

const update = (about, args, apply) => ({
  about,
  anonymous: true,
  ordering: 'causal',
  args: z.object(args),
  apply,
});

export const service = defineService({
  name: 'stock',
  version: 1,
  tables: {
    products: { key: { id }, columns: { price: z.int() }, counters: ['sold'] },
  },
  queries: {
    products: {
      about: 'One product, or all products',
      anonymous: true,
      args: z.object({ id: id.optional() }),
      run: (db, args) =>
        args.id === undefined
          ? db.all('SELECT id, price, sold FROM products ORDER BY id')
          : db.all('SELECT id, price, sold FROM products WHERE id = ?', [args.id]),
    },
  },
  updates: {
    offer: update('Add a product, or change its price', { id, price: z.int() }, (db, row) =>
      db.put('products', row),
    ),
    sell: update('Count a sale, unless the product is gone', { id }, (db, key) =>
      db.add('products', key, { sold: 1 }, { ifMissing: 'skip' }),
    ),
    withdraw: update('Remove a product', { id }, (db, key) => db.remove('products', key)),
  },
});
