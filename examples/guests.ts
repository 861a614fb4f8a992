/**
 * A custom service: a guest list. Of two writes to the same name, the one with the greater stamp wins. All
 * replicas therefore agree, whatever order the writes arrive in.
 *
 *     hearsay up --service dist/examples/guests.js
 */

import { defineService } from 'hearsay';
import { z } from 'zod';

const GUEST = z.string().min(1).max(80).describe('1 to 80 characters');

/** A removed name stays as a tombstone (`comes` = 0), so that an older write cannot bring it back. */
const WRITE = `
  INSERT INTO guests (guest, comes, stamp) VALUES (?, ?, ?)
  ON CONFLICT DO UPDATE SET comes = excluded.comes, stamp = excluded.stamp
  WHERE excluded.stamp > stamp`;

export const guests = defineService({
  name: 'guests',
  version: 1,
  schema: {
    causal: `CREATE TABLE guests (
      guest TEXT PRIMARY KEY,
      comes INTEGER NOT NULL,
      stamp TEXT NOT NULL
    ) WITHOUT ROWID`,
  },
  visibleState: ['SELECT guest FROM guests WHERE comes ORDER BY guest'],
  queries: {
    list: {
      about: 'Who comes',
      anonymous: true,
      args: z.object({}),
      run: (db) =>
        db
          .all<{ guest: string }>('SELECT guest FROM guests WHERE comes ORDER BY guest')
          .map(({ guest }) => guest),
    },
  },
  updates: {
    invite: {
      about: 'Put a name on the list',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ guest: GUEST }),
      apply: (db, { guest }, { stamp }) => void db.run(WRITE, [guest, 1, stamp]),
    },
    strike: {
      about: 'Strike a name out',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ guest: GUEST }),
      apply: (db, { guest }, { stamp }) => void db.run(WRITE, [guest, 0, stamp]),
    },
  },
});
