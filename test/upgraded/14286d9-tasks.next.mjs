/** The service `tasks` of commit 14286d9, rewritten as docs/reference/upgrades.md says. */

import { defineService, defineTable } from 'hearsay';
import { z } from 'zod';

const SKIP = { ifMissing: 'skip' };
const text = z.string().max(80);
const id = text;
const tags = z.array(text);
const place = { list: text, n: z.int() };

export function tasks(version, { isFixed = false } = {}) {
  const [TITLE, MARKS] = version === 1 ? ['title', 'marks'] : ['name', 'labels'];
  const query = (args, run) => ({ about: 'A query', anonymous: true, args: z.object(args), run });
  const write = (args, apply) => ({
    about: 'A write',
    anonymous: true,
    ordering: 'causal',
    args: z.object({ ...args, fails: z.boolean().optional() }),
    apply(db, given, context) {
      apply(db, given, context);
      if (given.fails && !isFixed) throw new Error('not fixed yet');
    },
  });
  return defineService({
    name: 'tasks',
    version: version + 1,
    migrations:
      version === 2
        ? {
            2: 'ALTER TABLE tasks RENAME COLUMN title TO name; ALTER TABLE marks RENAME TO labels',
            3: '',
          }
        : { 2: '' },
    tables: {
      tasks: defineTable({
        key: { id },
        columns: {
          [TITLE]: text,
          done: z.boolean().default(false),
          tags: tags.default([]),
          ...(version === 2 ? { rank: z.int().default(3) } : {}),
        },
        counters: version === 2 ? ['likes', 'views'] : ['likes'],
        indexes: [['done', TITLE]],
      }),
      [MARKS]: {
        key: place,
        columns: { colour: z.enum(['red', 'blue']), weight: z.number().nullable().default(null) },
      },
    },
    schema: {
      causal:
        'CREATE TABLE draws (x REAL PRIMARY KEY, id TEXT, stamp TEXT, timeMs INTEGER, first REAL, second REAL, log REAL, ceil TEXT) WITHOUT ROWID',
      forced: 'CREATE TABLE seats (n INTEGER PRIMARY KEY) WITHOUT ROWID',
    },
    queries: {
      all: query({}, (db) => ({
        tasks: db.all(`SELECT *, ${TITLE} AS title FROM tasks WHERE id <> 'big' ORDER BY id`),
        marks: db.all(`SELECT * FROM ${MARKS} ORDER BY list, n`),
      })),
      likes: query(
        { id },
        (db, args) =>
          db.get('SELECT CAST(likes AS TEXT) AS likes FROM tasks WHERE id = ?', [args.id])?.likes ??
          null,
      ),
      task: query(
        { id },
        (db, args) =>
          db.get(`SELECT *, ${TITLE} AS title FROM tasks WHERE id = ?`, [args.id]) ?? null,
      ),
      draws: query({}, (db) => db.all('SELECT * FROM draws ORDER BY x')),
    },
    updates: {
      put: write({ id, title: text }, (db, args) =>
        db.put('tasks', { id: args.id, [TITLE]: args.title }),
      ),
      edit: write(
        { id, title: text.optional(), done: z.boolean().optional(), tags: tags.optional() },
        (db, args) => {
          db.patch(
            'tasks',
            { id: args.id },
            { [TITLE]: args.title, done: args.done, tags: args.tags },
            SKIP,
          );
        },
      ),
      like: write({ id, by: z.int() }, (db, args) =>
        db.add('tasks', { id: args.id }, { likes: args.by }, SKIP),
      ),
      remove: write({ id }, (db, args) => db.remove('tasks', { id: args.id })),
      // Three writes with one write time.
      renew: write({ id, title: text }, (db, args) => {
        db.remove('tasks', { id: args.id });
        db.put('tasks', { id: args.id, [TITLE]: args.title });
        db.add('tasks', { id: args.id }, { likes: 1 }, SKIP);
      }),
      mark: write({ ...place, colour: z.enum(['red', 'blue']) }, (db, { list, n, colour }) =>
        db.put(MARKS, { list, n, colour }),
      ),
      weigh: write({ ...place, weight: z.number().nullable() }, (db, { list, n, weight }) =>
        db.patch(MARKS, { list, n }, { weight }, SKIP),
      ),
      unmark: write(place, (db, { list, n }) => db.remove(MARKS, { list, n })),
      draw: {
        logs: 'call',
        ...write({ x: z.number() }, (db, { x }, context) => {
          const values = [
            x,
            context.id,
            context.stamp,
            context.timeMs,
            context.random(),
            context.random(),
            x,
            x,
          ];
          db.run(
            'INSERT OR IGNORE INTO draws VALUES (?, ?, ?, ?, ?, ?, ln(?), CAST(ceil(?) AS INTEGER))',
            values,
          );
        }),
      },
      seat: {
        about: 'Take the next seat',
        anonymous: true,
        ordering: 'forced',
        args: z.object({}),
        apply(db) {
          const { n } = db.get('SELECT count(*) + 1 AS n FROM seats');
          db.run('INSERT INTO seats VALUES (?)', [n]);
          return n;
        },
      },
      ...(version === 2
        ? {
            view: write({ id }, (db, args) => db.add('tasks', { id: args.id }, { views: 1 }, SKIP)),
          }
        : {}),
    },
  });
}
