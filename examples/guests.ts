/**
 * A custom service: a guest list. Of two writes to the same name, the later one wins. All
 * replicas therefore agree, whatever order the writes arrive in.
 *
 *     hearsay up --service dist/examples/guests.js
 */

import { defineService } from 'hearsay';
import { z } from 'zod';

const GUEST = z.string().min(1).max(80).describe('1 to 80 characters');

export const guests = defineService({
  name: 'guests',
  version: 1,
  tables: { guests: { key: { guest: GUEST } } },
  queries: {
    list: {
      about: 'Who comes',
      anonymous: true,
      args: z.object({}),
      run: (db) =>
        db
          .all<{ guest: string }>('SELECT guest FROM guests ORDER BY guest')
          .map(({ guest }) => guest),
    },
  },
  updates: {
    invite: {
      about: 'Put a name on the list',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ guest: GUEST }),
      apply: (db, { guest }) => db.put('guests', { guest }),
    },
    strike: {
      about: 'Strike a name out',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ guest: GUEST }),
      apply: (db, { guest }) => db.remove('guests', { guest }),
    },
  },
});
