/** A service of edition 3. Version 2 renames a merged column, and adds a forced column. */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const [id, text] = [z.string(), z.string().trim()];
const MIGRATION =
  'ALTER TABLE wines RENAME COLUMN note TO remark; ALTER TABLE bookings ADD COLUMN guests INTEGER DEFAULT 2';

const query = (sql) => ({ args: z.object({}), run: (db) => db.all(sql) });
const update = (ordering, args, apply) => ({ ordering, args: z.object(args), apply });

/** `bottles` changes an `apply`, so a replay that runs code gets other values. */
export function cellar(version, { bottles = 6 } = {}) {
  const [column, guests] = version === 1 ? ['note', ''] : ['remark', ', guests INTEGER DEFAULT 2'];
  return defineService({
    name: 'cellar',
    version,
    edition: 3,
    migrations: version === 1 ? {} : { 2: MIGRATION },
    tables: { wines: { key: { id }, columns: { [column]: z.string() }, counters: ['bottles'] } },
    schema: {
      forced: `CREATE TABLE bookings (id TEXT PRIMARY KEY, bottles INTEGER${guests}) WITHOUT ROWID`,
    },
    visibleState: ['SELECT * FROM bookings ORDER BY id'],
    scopes: { shelf: { by: [], tables: ['wines'], queries: ['wines'], allow: () => true } },
    queries: {
      wines: query(`SELECT id, ${column} AS text, bottles FROM wines ORDER BY id`),
      bookings: query('SELECT * FROM bookings ORDER BY id'),
    },
    updates: {
      list: update('causal', { id, text }, (db, { text, ...key }) =>
        db.put('wines', { ...key, [column]: text }),
      ),
      describe: update('causal', { id, text }, (db, { text, ...key }) =>
        db.patch('wines', key, { [column]: text }),
      ),
      deliver: update('causal', { id }, (db, key) => db.add('wines', key, { bottles })),
      book: update('forced', { id }, (db, key) => {
        if (db.get('SELECT 1 FROM bookings WHERE id = ?', [key.id])) return refuse('booked');
        db.run('INSERT INTO bookings (id, bottles) VALUES (?, ?)', [key.id, bottles]);
        db.add('wines', key, { bottles: -1 });
        return bottles;
      }),
    },
  });
}
