/** A service whose logged call `draw` takes a row's key from `random`. */

import { defineService } from 'hearsay';
import { z } from 'zod';

const [id, note] = [z.string(), z.string()];

const update = (args, apply) => ({
  about: 'An update',
  ordering: 'causal',
  args: z.object(args),
  apply,
});

export const lottery = (version) =>
  defineService({
    name: 'lottery',
    version,
    tables: { tickets: { key: { id }, columns: { note: note.default('') } } },
    scopes: { drum: { by: [], tables: ['tickets'], queries: ['all'], allow: () => true } },
    queries: {
      all: {
        about: 'A query',
        args: z.object({}),
        run: (db) => db.all('SELECT id, note FROM tickets ORDER BY id'),
      },
    },
    updates: {
      draw: {
        ...update({ note }, (db, args, { random }) =>
          db.put('tickets', { id: `${random()}`, ...args }),
        ),
        logs: 'call',
      },
      issue: update({ id }, (db, ticket) => db.put('tickets', ticket)),
      annotate: update({ id, note }, (db, { note, ...key }) => db.patch('tickets', key, { note })),
    },
  });
