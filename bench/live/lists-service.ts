/** Lists in one merged table, written as a user would write them. */

import { defineService } from 'hearsay';
import { z } from 'zod';

const key = { list: z.int(), id: z.int() };
const columns = { title: z.string(), edit: z.int() };

export const lists = defineService({
  name: 'lists',
  version: 1,
  tables: { items: { key, columns } },
  queries: {
    list: {
      about: 'The rows of a list',
      anonymous: true,
      args: z.object({ list: key.list }),
      run: (db, { list }) => db.all('SELECT * FROM items WHERE list = ? ORDER BY id', [list]),
    },
  },
  updates: {
    put: {
      about: 'Writes a row',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ ...key, ...columns }),
      apply: (db, row) => db.put('items', row),
    },
  },
});
