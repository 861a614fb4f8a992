/** A device predicts an update with the values of its lookup, which a front end has signed (rule A50). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService, defineUpdate, type MergedDatabase } from '../../src/index.js';
import { RowScene } from './scene.js';

const args = z.object({ ws: z.string() });
const tables = { orders: { key: { ws: z.string(), id: z.string() }, columns: { cents: z.int() } } };

const service = defineService({
  name: 'shop',
  tables,
  scopes: { all: { by: ['ws'], tables: ['orders'], queries: ['sum'], allow: () => true } },
  queries: {
    sum: {
      args,
      run: (db, { ws }) =>
        Number(db.get('SELECT total(cents) AS sum FROM orders WHERE ws = ?', [ws])?.['sum']),
    },
  },
  updates: {
    order: defineUpdate({
      about: 'Orders at the price that a lookup finds',
      ordering: 'causal',
      args,
      lookup: { found: z.object({ cents: z.int() }), look: async () => ({ cents: 49 }) },
      apply: (db, order, { id }) =>
        (db as MergedDatabase<typeof tables>).put('orders', { ...order, id }),
    }),
  },
});

describe('an update with a lookup on a device', () => {
  it('shows as soon as its values are found', () =>
    RowScene.playIn({ service }, async (rows) => {
      let hasProof = false;
      const { store, watch } = await rows.open({
        change(message) {
          if (message.kind !== 'client-update') return message;
          hasProof = '!found' in message.args;
          return { kind: 'unwatch', id: 999 };
        },
      });
      const shown = watch('sum');
      await rows.answered(shown);
      await store.update('order', { ws: 'w' });
      const state = await rows.becomes(shown, 'the price', ({ value }) => value === 49);
      await rows.scene.becomes('an attempt with a proof', () => hasProof);
      expect(state.isOptimistic).to.equal(true);
    }));
});
