/** The same table of five columns in each ordering, and a row for other clients to use during an import. */

import { defineService } from 'hearsay';
import { z } from 'zod';

const orders = {
  key: { id: z.int() },
  columns: { customer: z.string(), item: z.string(), price: z.number(), day: z.iso.date() },
};

export const shop = defineService({
  name: 'shop',
  tables: {
    causal: orders,
    forced: { ...orders, ordering: 'forced' },
    visits: { key: { id: z.int() }, columns: { atMs: z.number() } },
  },
  queries: {
    lastVisit: {
      anonymous: true,
      args: z.object({}),
      run: (db) => db.get<{ atMs: number }>('SELECT atMs FROM visits')?.atMs ?? null,
    },
  },
  updates: {
    visit: {
      anonymous: true,
      ordering: 'causal',
      args: z.object({ atMs: z.number() }),
      apply: (db, { atMs }) => db.put('visits', { id: 1, atMs }),
    },
  },
});
