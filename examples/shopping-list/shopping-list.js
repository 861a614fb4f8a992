/**
 * A shared shopping list that stays writable during a network partition. Of two writes to the same item, the one
 * with the greater stamp wins, in any order of arrival. All replicas therefore end with the same list.
 */

import { defineService } from 'hearsay';
import { z } from 'zod';

const ITEM = z.string().min(1).max(80).describe('1 to 80 characters');
const COUNT = z.int().min(1).max(100).default(1).describe('1 to 100');

/** A removed item stays with a count of 0, so that an older write cannot bring it back. */
const WRITE = `
  INSERT INTO items (item, count, stamp) VALUES (?, ?, ?)
  ON CONFLICT DO UPDATE SET count = excluded.count, stamp = excluded.stamp
  WHERE excluded.stamp > stamp`;

const LIST = 'SELECT item, count FROM items WHERE count > 0 ORDER BY item';

export const service = defineService({
  name: 'shopping-list',
  version: 1,
  schema: {
    causal: `CREATE TABLE items (
      item TEXT PRIMARY KEY,
      count INTEGER NOT NULL,
      stamp TEXT NOT NULL
    ) WITHOUT ROWID`,
  },
  visibleState: [LIST],
  queries: {
    list: {
      about: 'The items to buy',
      anonymous: true,
      args: z.object({}),
      run: (db) => db.all(LIST),
    },
  },
  updates: {
    want: {
      about: 'Put an item on the list, or change how many',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ item: ITEM, count: COUNT }),
      apply: (db, { item, count }, { stamp }) => db.run(WRITE, [item, count, stamp]),
    },
    strike: {
      about: 'Strike an item out',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ item: ITEM }),
      apply: (db, { item }, { stamp }) => db.run(WRITE, [item, 0, stamp]),
    },
  },
  // Called periodically. No write with a stamp less than `before` can still arrive.
  forget: (db, before) => db.run('DELETE FROM items WHERE count = 0 AND stamp < ?', [before]),
});
