/** A service with references, and with rows that a device predicts. Its second build changes a default. */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const [hall, id, text, n] = [z.string(), z.string(), z.string(), z.int()];
const references = [{ columns: ['hall'], table: 'halls', onRemove: 'cascade' }];
const select = (sql) => ({ args: z.object({}), run: (db) => db.all(sql) });

export function venue(build) {
  return defineService({
    name: 'venue',
    version: 1,
    edition: 3,
    tables: {
      halls: {
        key: { hall },
        columns: {
          size: z.enum(['small', 'large']).default(build > 1 ? 'large' : 'small'),
          plan: z.json().optional(),
        },
        ...(build > 1 && { firstDefaults: { size: 'small' } }),
      },
      signs: { key: { hall, id }, columns: { text }, counters: ['likes'], references },
      seats: {
        ordering: 'forced',
        key: { hall, n },
        columns: { user: text, meal: text },
        references,
      },
    },
    scopes: {
      ofHall: {
        by: ['hall'],
        tables: ['halls', 'signs', 'seats'],
        queries: ['meals'],
        allow: () => true,
      },
    },
    queries: {
      meals: {
        args: z.object({ hall }),
        run: (db, args) => db.all('SELECT meal FROM seats WHERE hall = ? ORDER BY n', [args.hall]),
      },
      halls: select('SELECT * FROM halls ORDER BY hall'),
      signs: select('SELECT * FROM signs ORDER BY hall, id'),
      seats: select('SELECT * FROM seats ORDER BY hall, n'),
    },
    updates: {
      build: {
        ordering: 'forced',
        predict: true,
        args: z.object({ hall }),
        creates: (key) => [{ ofHall: key }],
        apply(db, key) {
          if (db.get('SELECT 1 FROM halls WHERE hall = ?', [key.hall])) return refuse('taken');
          db.put('halls', key);
        },
      },
      demolish: {
        ordering: 'forced',
        args: z.object({ hall }),
        apply: (db, key) => db.remove('halls', key),
      },
      hang: {
        ordering: 'causal',
        args: z.object({ hall, id, text }),
        apply: (db, sign) => db.put('signs', sign),
      },
      book: {
        ordering: 'forced',
        predict: true,
        args: z.object({ hall, meal: text.default('none') }),
        apply(db, args, { user }) {
          const next = db.get('SELECT count(*) + 1 AS n FROM seats WHERE hall = ?', [args.hall]);
          db.put('seats', { ...args, ...next, user });
          return next.n;
        },
      },
      order: {
        ordering: 'forced',
        predict: true,
        args: z.object({ hall, n, meal: text }),
        apply: (db, { meal, ...key }) => db.patch('seats', key, { meal }),
      },
    },
  });
}
