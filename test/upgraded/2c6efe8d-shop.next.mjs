/** The service `shop` of commit 2c6efe8d, rewritten as docs/reference/upgrades.md says. */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const SKIP = { ifMissing: 'skip' };
const [id, note] = [z.string().max(200), z.string().max(200)];
const MIGRATIONS = { 2: '', 3: '', 4: 'ALTER TABLE tickets RENAME COLUMN note TO earlier', 5: '' };

/** A key may not use `stamp`. This gives the key that a page has shown for it. */
function keyOf({ id: updateId, timeMs }) {
  const [session, n] = updateId.split(':');
  return timeMs.toString(36).padStart(9, '0') + Number(n).toString(36).padStart(7, '0') + session;
}

export function shop(version) {
  const query = (run) => ({ about: 'A query', args: z.object({}), run });
  const update = (args, apply, rest) => ({
    about: 'An update',
    ordering: 'causal',
    args: z.object(args),
    apply,
    ...rest,
  });
  const put = (db, row) => db.put('tickets', row);
  return defineService({
    name: 'shop',
    version: version + 1,
    migrations: Object.fromEntries(Object.entries(MIGRATIONS).slice(0, version)),
    tables: {
      items: { key: { shop: id, id }, counters: ['sold'] },
      tickets: {
        key: { id },
        columns: {
          note: note.default(''),
          luck: z.number().default(0),
          parent: id.default(''),
          ...(version === 4 && { earlier: note.default('') }),
        },
      },
    },
    scopes: {
      drum: { by: [], tables: ['tickets'], queries: ['tickets', 'count'], allow: () => true },
    },
    seed(db, source) {
      if (source.has?.('tickets.csv'))
        for (const {
          fields: [id, note],
        } of [...source.rows('tickets.csv')].slice(1))
          put(db, { id, note });
    },
    queries: {
      tickets: query((db) =>
        db.all('SELECT id, note, luck, parent FROM tickets ORDER BY note, id'),
      ),
      count: query((db) => db.get('SELECT count(id) AS n FROM tickets').n),
      sales: query((db) =>
        Object.fromEntries(
          db.all('SELECT id, sold FROM items ORDER BY id').map(({ id, sold }) => [id, sold]),
        ),
      ),
    },
    updates: {
      sell: update(
        { shop: id, id },
        (db, key) => (db.ensure('items', key), db.add('items', key, { sold: 1 }, SKIP)),
      ),
      issue: update(
        { id: id.default(() => `ticket_${crypto.randomUUID()}`), note, parent: id.default('') },
        put,
        { check: (_db, args) => (args.note === 'barred' ? refuse('barred') : undefined) },
      ),
      draw: update({ note }, (db, args, { random }) =>
        put(db, { ...args, id: `${random()}`, luck: Math.random() }),
      ),
      stamp: update({ note }, (db, args, context) => put(db, { ...args, id: keyOf(context) })),
      clock: update({ note }, (db, args, { timeMs }) => put(db, { ...args, id: `${timeMs}` })),
      annotate: update({ id, note }, (db, { note, ...key }) =>
        db.patch('tickets', key, { note }, SKIP),
      ),
      ...(version >= 2 && { reserve: update({ id, note }, put) }),
    },
  });
}
