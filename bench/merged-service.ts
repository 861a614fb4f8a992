/** The `set` and `get` of `kv` on a merged table, written as a user would write them. */

import { defineService } from 'hearsay';
import { z } from 'zod';

const key = z.string().max(200);
const entry = z.object({ key, value: z.string().max(1000) });

export const merged = defineService({
  name: 'merged',
  version: 1,
  tables: { entries: { key: { key: z.string() }, columns: { value: z.string() } } },
  queries: {
    get: {
      about: 'The value of a key, or null',
      anonymous: true,
      args: z.object({ key }),
      run: (db, args) =>
        db.get<{ value: string }>('SELECT value FROM entries WHERE key = ?', [args.key])?.value ??
        null,
    },
  },
  updates: {
    set: {
      about: 'Writes the value of a key',
      anonymous: true,
      ordering: 'causal',
      args: entry,
      apply: (db, row) => db.put('entries', row),
    },
    setAll: {
      about: 'Writes the values of many keys',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ rows: z.array(entry) }),
      apply(db, { rows }) {
        for (const row of rows) db.put('entries', row);
      },
    },
  },
});
