/** A shop's service in two versions. Each sale counts its own executions, so a double shows. */

import { z } from 'zod';
import { defineService, type Service } from '../../../src/engine/service/define.js';

const key = { id: z.string() };
const args = z.object(key);

export const shopService = (version: 1 | 2): Service =>
  defineService({
    name: 'shop',
    version,
    ...(version === 2 && { migrations: { 2: '' } }),
    tables: {
      sales: { key, columns: { cents: z.int().default(100) }, counters: ['runs'] },
      offers: { key, columns: version === 2 ? { note: z.string().default('') } : {} },
    },
    queries: {
      sale: {
        about: 'How often a sale has executed',
        args,
        run: (db, { id }) => db.all('SELECT runs FROM sales WHERE id = ?', [id]),
      },
    },
    updates: {
      sell: {
        about: 'Records a sale',
        ordering: 'causal',
        args,
        apply(db, sale) {
          db.ensure('sales', sale);
          db.add('sales', sale, { runs: 1 });
        },
      },
      offer: {
        about: 'Adds an offer',
        ordering: 'causal',
        args,
        apply: (db, offer) => db.put('offers', offer),
      },
      withdraw: {
        about: 'Removes an offer',
        ordering: 'causal',
        args,
        apply: (db, offer) => db.remove('offers', offer),
      },
    },
  });
