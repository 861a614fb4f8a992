/** A service with a merged table, a forced update that writes it, and updates that fail. */

import { z } from 'zod';
import { defineService, refuse } from '../../../src/index.js';

const ITEM = z.object({ item: z.string() });

export const shelf = defineService({
  name: 'shelf',
  version: 1,
  tables: { items: { key: { item: z.string() }, columns: { count: z.int() } } },
  queries: {},
  updates: {
    put: {
      about: 'Sets the count of an item',
      anonymous: true,
      ordering: 'causal',
      logs: 'call',
      args: ITEM.extend({ count: z.int() }),
      apply(db, row) {
        db.put('items', row);
        if (row.count < 0) throw new Error('a count is negative');
      },
    },
    fill: {
      about: 'Adds many items with long names',
      anonymous: true,
      ordering: 'causal',
      logs: 'call',
      args: z.object({ items: z.int() }),
      apply(db, { items }) {
        for (let n = 0; n < items; n++) db.put('items', { item: `${n}`.padEnd(1000), count: n });
      },
    },
    clear: {
      about: 'Removes an item, unless its name is "fixed"',
      anonymous: true,
      ordering: 'forced',
      args: ITEM,
      apply(db, { item }) {
        db.remove('items', { item });
        return item === 'fixed' ? refuse('this item stays') : { cleared: item };
      },
    },
  },
});
