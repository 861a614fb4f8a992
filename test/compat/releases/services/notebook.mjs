import { defineService } from 'hearsay';
import { z } from 'zod';

const [id, user, title] = [z.string(), z.string(), z.string()];
const ofUser = z.object({ user });
const DAY_MS = 86_400_000;

const causal = (shape, apply) => ({ ordering: 'causal', args: z.object(shape), apply });
const forced = (shape, apply) => ({ ordering: 'forced', args: z.object(shape), apply });
const valueOf = (sql) => ({ args: z.object({}), run: (db) => db.get(sql).value });

/** Notes that are shared singly, searched and reminded of. Version 2 gives them their first counter. */
export const notebook = (version) =>
  defineService({
    name: 'notebook',
    version,
    migrations: version === 1 ? {} : { 2: 'ALTER TABLE notes COUNT views' },
    tables: {
      notes: {
        key: { id },
        columns: { title, text: z.string().default(''), secret: z.string().default('') },
        counters: version === 1 ? [] : ['views'],
        search: ['title'],
      },
      shares: { key: { user, note: id } },
      tags: {
        key: { user, id },
        columns: { title, colour: title.default('') },
        indexes: [['user', 'title']],
      },
      marks: { key: { n: z.int() }, columns: { colour: z.string() } },
    },
    scopes: {
      shared: {
        by: ['user'],
        tables: [
          'tags',
          'shares',
          'SELECT id, title, text FROM notes WHERE id IN (SELECT note FROM shares)',
        ],
        queries: ['find', 'tags'],
        allow: (_, args, caller) => args.user === caller.user,
      },
    },
    queries: {
      find: {
        args: ofUser.extend({ words: title }),
        run: (db, { words }) =>
          db.search('notes', words).map((note) => [note.title, note.text.length]),
      },
      tags: { args: ofUser, run: (db) => db.all('SELECT title, colour FROM tags ORDER BY title') },
      views: {
        args: z.object({ id }),
        run: (db, key) => db.get('SELECT views FROM notes WHERE id = ?', [key.id]).views,
      },
      reminded: valueOf("SELECT count(*) AS value FROM notes WHERE secret = 'reminded'"),
      marked: valueOf('SELECT count(*) AS value FROM marks WHERE length(colour) = 300'),
    },
    updates: {
      write: causal(
        { id, title, length: z.int().default(0) },
        (db, { length, ...note }, caller) => {
          db.put('notes', { ...note, text: 'x'.repeat(length), secret: 'kept' });
          db.put('shares', { user: caller.user, note: note.id });
        },
      ),
      rename: causal({ id, title }, (db, note) =>
        db.patch('notes', { id: note.id }, { title: note.title }),
      ),
      tag: {
        ...forced({ title }, (db, tag, caller) => {
          const row = { ...tag, user: caller.user, id: caller.id };
          return db.upsert('tags', row, { by: ['user', 'title'] }).id;
        }),
        predict: true,
      },
      paint: causal({ id, colour: title }, (db, { colour, ...key }, caller) =>
        db.patch('tags', { ...key, user: caller.user }, { colour }),
      ),
      view: causal({ id }, (db, key) => db.add('notes', key, { views: 1 })),
      // Leaves what a race of a removal and an addition leaves.
      removeAndView: causal({ id }, (db, key) => {
        db.remove('notes', key);
        db.add('notes', key, { views: 5 });
      }),
      remindIn: causal({ id, days: z.number() }, (db, { days, ...key }) =>
        db.schedule('remind', key, { key: key.id, afterMs: Math.round(days * DAY_MS) }),
      ),
      remind: {
        ...forced({ id }, (db, key) => db.patch('notes', key, { secret: 'reminded' })),
        internal: true,
      },
      markAll: forced({ count: z.int() }, (db, { count }) => {
        for (let n = 0; n < count; n++) db.put('marks', { n, colour: 'red'.repeat(100) });
      }),
    },
  });
