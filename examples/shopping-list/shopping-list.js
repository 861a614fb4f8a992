/**
 * A shared shopping list that stays writable during a network partition. Of two writes to the same item, the later
 * one wins, in any order of arrival. All replicas therefore end with the same list.
 */

import { defineService } from 'hearsay';
import { z } from 'zod';

const ITEM = z.string().min(1).max(80).describe('1 to 80 characters');
const COUNT = z.int().min(1).max(100).default(1).describe('1 to 100');

export const service = defineService({
  name: 'shopping-list',
  version: 1,
  tables: {
    items: { key: { item: ITEM }, columns: { count: COUNT } },
  },
  queries: {
    list: {
      about: 'The items to buy',
      anonymous: true,
      args: z.object({}),
      run: (db) => db.all('SELECT item, count FROM items ORDER BY item'),
    },
  },
  updates: {
    want: {
      about: 'Put an item on the list, or change how many',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ item: ITEM, count: COUNT }),
      apply: (db, { item, count }) => db.put('items', { item, count }),
    },
    strike: {
      about: 'Strike an item out',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ item: ITEM }),
      apply: (db, { item }) => db.remove('items', { item }),
    },
  },
});
