/**
 * A role check: each shop sees its own prices, and only its managers change them.
 * `users.json` gives each user claims, as in `{"ann": {"shop": "north", "roles": ["manager"]}}`.
 *
 *     hearsay up --service dist/examples/prices.js --user-claims users.json
 */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

export const prices = defineService({
  name: 'prices',
  version: 1,
  tables: { prices: { key: { shop: z.string(), item: z.string() }, columns: { cents: z.int() } } },
  claims: z.object({ shop: z.string(), roles: z.array(z.string()).default([]) }),
  authorize(_db, { kind, args, claims }) {
    if (kind === 'query') return undefined;
    if (!claims.roles.includes('manager')) return refuse('only a manager may change prices');
    return args['shop'] === claims.shop ? undefined : refuse('this is not your shop');
  },
  queries: {
    list: {
      about: "The prices of the caller's shop",
      args: z.object({}),
      run: (db, _args, { claims }) =>
        db.all<{ item: string; cents: number }>(
          'SELECT item, cents FROM prices WHERE shop = ? ORDER BY item',
          [claims.shop],
        ),
    },
  },
  updates: {
    setPrice: {
      about: 'Set a price',
      ordering: 'causal',
      args: z.object({ shop: z.string(), item: z.string(), cents: z.int() }),
      apply: (db, price) => db.put('prices', price),
    },
  },
});
