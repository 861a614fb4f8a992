/** A service whose updates show if they take effect twice, or out of order. */

import { z } from 'zod';
import type { OperationsOf, Optimistic } from '../../src/offline/api.js';
import { refuse } from '../../src/base/refusal.js';
import { defineService } from '../../src/engine/service/define.js';

const ITEM = z.object({ item: z.string() });

export const shopOf = (version: number, most: number) =>
  defineService({
    name: 'shop',
    version,
    migrations: version > 1 ? { 2: '' } : {},
    tables: {
      items: {
        key: { item: z.string() },
        columns: { label: z.string().default('') },
        counters: ['sold'],
      },
    },
    schema: { forced: 'CREATE TABLE tickets (number INTEGER PRIMARY KEY) WITHOUT ROWID' },
    queries: {
      catalogue: {
        about: 'All items',
        anonymous: true,
        args: z.object({}),
        run: (db) =>
          db.all<{ item: string; label: string; sold: number }>(
            'SELECT item, label, sold FROM items ORDER BY item',
          ),
      },
      item: {
        about: 'An item, and the number of tickets',
        anonymous: true,
        args: ITEM,
        run(db, { item }) {
          const found = db.get<{ label: string; sold: number }>(
            'SELECT label, sold FROM items WHERE item = ?',
            [item],
          );
          if (found?.label === 'secret') return refuse(`${item} is secret`);
          return { label: '', sold: 0, ...found, tickets: db.all('SELECT 1 FROM tickets').length };
        },
      },
    },
    updates: {
      sell: {
        about: 'Counts a sale',
        anonymous: true,
        ordering: 'causal',
        args: ITEM.extend({ count: z.int().max(most).default(1) }),
        apply(db, { item, count }) {
          db.ensure('items', { item });
          db.add('items', { item }, { sold: count });
        },
      },
      label: {
        about: 'Sets a label',
        anonymous: true,
        ordering: 'causal',
        args: ITEM.extend({ label: z.string() }),
        apply: (db, row) => db.put('items', row),
      },
      create: {
        about: 'Sets the label of a new item',
        anonymous: true,
        ordering: 'causal',
        args: ITEM.extend({ label: z.string() }),
        check: (db, { item }) =>
          db.get('SELECT 1 FROM items WHERE item = ?', [item])
            ? refuse(`${item} exists`)
            : undefined,
        apply: (db, row) => db.put('items', row),
      },
      scan: {
        about: 'Counts a sale with a generated receipt',
        anonymous: true,
        ordering: 'causal',
        args: ITEM.extend({ receipt: z.string().default(() => crypto.randomUUID()) }),
        apply(db, { item, receipt }) {
          db.put('items', { item, label: receipt });
          db.add('items', { item }, { sold: 1 });
        },
      },
      crash: {
        about: 'Has a bug',
        anonymous: true,
        ordering: 'causal',
        logs: 'call',
        args: z.object({}),
        apply() {
          throw new Error('a bug');
        },
      },
      ticket: {
        about: 'Takes one of two tickets',
        anonymous: true,
        ordering: 'forced',
        args: z.object({}),
        apply(db) {
          const number = db.all('SELECT 1 FROM tickets').length + 1;
          if (number > 2) return refuse('sold out');
          db.run('INSERT INTO tickets VALUES (?)', [number]);
          return number;
        },
      },
    },
  });

export const SHOP = shopOf(1, 100);

export type Shop = OperationsOf<typeof SHOP>;

export const OPTIMISTIC: Optimistic<Shop> = {
  item: {
    sell: (value, { item, count = 1 }, { query }) =>
      item === query.item ? { ...value, sold: value.sold + count } : value,
    label: (value, { item, label }, { query }) =>
      item === query.item ? { ...value, label } : value,
    create: (value, { item, label }, { query }) =>
      item === query.item ? { ...value, label } : value,
    ticket: (value) => ({ ...value, tickets: value.tickets + 1 }),
  },
};
