/**
 * Version 2 of guests.ts adds the size of each party. A new column needs no migration.
 * own-service.ts tests that both versions agree during a rolling upgrade.
 *
 *     hearsay up --service dist/examples/next-version.js
 */

import { defineService } from 'hearsay';
import { z } from 'zod';

const GUEST = z.string().min(1).max(80).describe('1 to 80 characters');
const PARTY = z.int().min(1).max(9).describe('a whole number from 1 to 9');

export const guests = defineService({
  name: 'guests',
  version: 2,
  tables: { guests: { key: { guest: GUEST }, columns: { party: PARTY.default(1) } } },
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
    count: {
      about: 'How many come',
      anonymous: true,
      args: z.object({}),
      run: (db) => db.get<{ all: number }>('SELECT total(party) AS "all" FROM guests')?.all ?? 0,
    },
  },
  updates: {
    invite: {
      about: 'Put a name on the list',
      anonymous: true,
      ordering: 'causal',
      // Optional, so that the callers of version 1 keep working.
      args: z.object({ guest: GUEST, party: PARTY.optional() }),
      apply: (db, { guest, party }) => db.put('guests', { guest, party }),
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
