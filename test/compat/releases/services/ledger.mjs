/** A service of edition 1 whose calls have other effects under today's rules. Version 2 is its source after `hearsay upgrade`. */

import { defineService } from 'hearsay';
import { z } from 'zod';

const id = z.string();
const RATES = 'CREATE TABLE rates (id INTEGER PRIMARY KEY, percent INTEGER)';

export function ledger(version, { corrections = '' } = {}) {
  const isOld = version === 1;
  const call = (args, apply) => ({
    ...{ anonymous: true, ordering: 'causal', args: z.object(args), apply },
    ...(!isOld && { logs: 'call' }),
  });
  return defineService({
    name: 'ledger',
    version,
    ...(!isOld && {
      migrations: {
        2: `${corrections} ALTER TABLE rates RENAME TO former; ${RATES} WITHOUT ROWID;
          INSERT INTO rates SELECT * FROM former; DROP TABLE former`,
      },
    }),
    tables: { notes: { key: { id }, counters: ['likes'] } },
    schema: {
      causal: `CREATE TABLE sales (id TEXT PRIMARY KEY, barcode TEXT, day, weight, rounded TEXT) WITHOUT ROWID;
        ${RATES}${isOld ? '' : ' WITHOUT ROWID'}`,
      forced: `CREATE TABLE jobs (id TEXT PRIMARY KEY, due INTEGER, worker TEXT) WITHOUT ROWID;
        CREATE INDEX free ON jobs (worker, due)`,
    },
    seed: (db) => void db.run('INSERT INTO rates VALUES (1, 19)'),
    queries: {
      all: {
        ...{ anonymous: true, args: z.object({}) },
        run: (db) =>
          Object.fromEntries(
            ['notes', 'sales', 'rates', 'jobs'].map((table) => [
              table,
              db.all(`SELECT * FROM ${table} ORDER BY id`),
            ]),
          ),
      },
    },
    updates: {
      sell: call({ id, barcode: z.int(), atMs: z.int() }, (db, args) => {
        db.run('INSERT INTO sales VALUES (?, ?, ? / 86400000, log(100), CAST(ceil(2.5) AS TEXT))', [
          args.id,
          args.barcode,
          args.atMs,
        ]);
        db.ensure('notes', { id: 'sales' });
        db.add('notes', { id: 'sales' }, { likes: 1 });
      }),
      // Edition 1 fails these two.
      date: call({ id }, (db, args) => {
        db.run("INSERT INTO sales (id, day) VALUES (?, date('2030-01-01'))", [args.id]);
      }),
      clear: call({}, (db) => void db.run('-- all of them\nDELETE FROM sales')),
      post: {
        ...{ anonymous: true, ordering: 'forced', args: z.object({ id, due: z.int() }) },
        apply: (db, args) => db.run('INSERT INTO jobs VALUES (?, ?, NULL)', [args.id, args.due]),
      },
      take: {
        ...{ anonymous: true, ordering: 'forced', args: z.object({ worker: id }) },
        apply(db, { worker }) {
          const job = db.get('SELECT id FROM jobs WHERE worker IS NULL LIMIT 1').id;
          db.run('UPDATE jobs SET worker = ? WHERE id = ?', [worker, job]);
          return job;
        },
      },
    },
  });
}
