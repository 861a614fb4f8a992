/** A service in which one forced update charges a gift card and records the sale in merged tables. */

import { z } from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';

const common = { about: '', anonymous: true };
const SALE = z.object({ id: z.string() });

/** How `pay` ends after it has written. */
const ENDING = z.enum(['result', 'refusal', 'throw', 'bad row', 'bad result', 'overrun']);

/** A gift card starts with 100. */
export const tillService = (version: 1 | 2 = 2): Service =>
  defineService({
    name: 'till',
    version,
    migrations: version === 2 ? { 2: '' } : {},
    tables: {
      sales: { key: SALE.shape, columns: { total: z.int() } },
      receipts: { key: { card: z.string() }, columns: { balance: z.int() }, counters: ['uses'] },
    },
    schema: { forced: 'CREATE TABLE cards (card TEXT PRIMARY KEY, balance INTEGER) WITHOUT ROWID' },
    queries: {
      sales: {
        ...common,
        args: z.object({}),
        run: (db) => db.all<{ id: string }>('SELECT id FROM sales ORDER BY id').map(({ id }) => id),
      },
    },
    updates: {
      pay: {
        ...common,
        ordering: 'forced',
        args: SALE.extend({ total: z.int(), ending: ENDING.default('result') }),
        apply(db, { id, total, ending }) {
          const card = db.get<{ balance: number }>("SELECT balance FROM cards WHERE card = 'gift'");
          const balance = (card?.balance ?? 100) - total;
          if (balance < 0) return refuse('too little on the card');
          db.run("REPLACE INTO cards VALUES ('gift', ?)", [balance]);
          db.put('sales', { id, total });
          db.ensure('receipts', { card: 'gift', balance: 100 });
          db.patch('receipts', { card: 'gift' }, { balance });
          db.add('receipts', { card: 'gift' }, { uses: 1 });
          if (ending === 'refusal') return refuse('declined');
          if (ending === 'throw') throw new Error('broken');
          if (ending === 'bad row') db.patch('sales', { id: 'missing' }, { total: 0.5 });
          if (ending === 'overrun') spend(() => Number.POSITIVE_INFINITY);
          return ending === 'bad result' ? Number.NaN : balance;
        },
      },
      cancel: {
        ...common,
        ordering: 'causal',
        args: SALE,
        apply: (db, { id }) => db.remove('sales', { id }),
      },
    },
  });
