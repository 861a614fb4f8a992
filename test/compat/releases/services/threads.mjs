/** The service of the rolling upgrade. It has claims, a rule, a check, a logged call and forced SQL. */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const [tenant, id, text, ticket] = [z.string(), z.string(), z.string().max(70_000), z.int()];
const key = { tenant, ticket, id };

const causal = (args, apply, more) => ({
  ordering: 'causal',
  args: z.object(args),
  apply,
  ...more,
});

const exists = (db, { tenant, ticket, id }) =>
  db.get('SELECT 1 FROM comments WHERE tenant = ? AND ticket = ? AND id = ?', [tenant, ticket, id]);

export const threads = (version) =>
  defineService({
    name: 'threads',
    version,
    // The previous release needs this line.
    edition: 3,
    claims: z.object({ shop: z.string() }),
    authorize: (_db, { claims }) => (claims.shop === 'north' ? undefined : refuse('not your shop')),
    tables: {
      comments: {
        key,
        columns: { text: text.default('') },
        counters: ['likes'],
        removeBy: [['tenant', 'ticket']],
      },
      draws: { key: { id }, columns: { value: z.number() } },
    },
    schema: { causal: '', forced: 'CREATE TABLE closed (tenant TEXT PRIMARY KEY) WITHOUT ROWID' },
    queries: {
      list: {
        args: z.object({ tenant }),
        run: (db, { tenant }) =>
          db.all('SELECT id, text, likes FROM comments WHERE tenant = ? ORDER BY id', [tenant]),
      },
    },
    updates: {
      put: causal({ ...key, text }, (db, row) => db.put('comments', row)),
      like: causal(key, (db, row) => {
        db.ensure('comments', row);
        db.add('comments', row, { likes: 1 });
      }),
      edit: causal(
        { ...key, text },
        (db, { text, ...row }) => db.patch('comments', row, { text }),
        {
          check: (db, args) => (exists(db, args) ? undefined : refuse('no such comment')),
        },
      ),
      dropTicket: causal({ tenant, ticket }, (db, prefix) => db.removeAll('comments', prefix)),
      draw: causal({ id }, (db, { id }) => db.put('draws', { id, value: Math.random() }), {
        logs: 'call',
      }),
      close: {
        ordering: 'forced',
        args: z.object({ tenant }),
        apply: (db, { tenant }) =>
          db.run('INSERT OR IGNORE INTO closed VALUES (?)', [tenant]) || refuse('closed already'),
      },
    },
  });
