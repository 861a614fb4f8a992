/** A small service with lookups, which stores each user's town. */

import { z } from 'zod';
import { HearsayError } from '../../../src/base/errors.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { defineUpdate, type Outside } from '../../../src/engine/contract/contract.js';
import { defineService } from '../../../src/engine/service/define.js';

const CODE = z.object({ code: z.string() });
const TOWN = z.object({ town: z.string() });

/** Requests `<setting atlas>/CODE`. The body is the town, and an unknown code gets a 404. */
const lookup = {
  found: TOWN,
  async look({ code }: z.output<typeof CODE>, outside: Outside) {
    const { status, body } = await outside.get(`${outside.settings['atlas']}/${code}`, 1000);
    if (status !== 200) throw new HearsayError('INVALID', `there is no town ${code}`);
    return { town: body };
  },
};

/** The write with the greatest stamp wins. */
function settle(db: Database, user: string, town: string, stamp: string): void {
  db.run(
    `INSERT INTO places (user, town, stamp) VALUES (?, ?, ?)
     ON CONFLICT DO UPDATE SET town = excluded.town, stamp = excluded.stamp
     WHERE excluded.stamp > stamp`,
    [user, town, stamp],
  );
}

export const PLACES = defineService({
  name: 'places',
  version: 1,
  schema: {
    causal:
      'CREATE TABLE places (user TEXT PRIMARY KEY, town TEXT, stamp TEXT) STRICT, WITHOUT ROWID',
  },
  visibleState: ['SELECT user, town FROM places ORDER BY user'],
  settings: { atlas: { default: 'http://atlas.example', about: 'where towns are looked up' } },
  queries: {
    place: {
      about: 'The town of a user',
      args: z.object({}),
      run: (db, _, { user }) => {
        const found = db.get<{ town: string }>('SELECT town FROM places WHERE user = ?', [user]);
        return found?.town ?? null;
      },
    },
  },
  updates: {
    move: defineUpdate({
      about: 'Moves to the town with this code',
      ordering: 'causal',
      logs: 'call',
      args: CODE,
      lookup,
      apply: (db, { town }, { user, stamp }) => settle(db, user, town, stamp),
    }),
    rename: {
      about: 'Moves to the town with this name',
      ordering: 'causal',
      logs: 'call',
      administrator: true,
      args: TOWN,
      apply: (db, { town }, { user, stamp }) => settle(db, user, town, stamp),
    },
    evict: defineUpdate({
      about: 'Moves somebody to the town with this code',
      ordering: 'causal',
      logs: 'call',
      administrator: true,
      args: CODE,
      lookup,
      apply: (db, { town }, { stamp }) => settle(db, 'somebody', town, stamp),
    }),
  },
});
