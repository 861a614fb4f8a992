/** The service `shelf` of commit 4342f3c, rewritten as docs/reference/upgrades.md says. */

import { defineQuery, defineService, defineUpdate, refuse } from 'hearsay';
import { z } from 'zod';

const book = z.string().min(1).max(80).describe('1 to 80 characters');
// Run twice, or not at all, it gives other answers.
const STEP = `ALTER TABLE likes ADD COLUMN points INTEGER NOT NULL DEFAULT 0;
  UPDATE likes SET points = points + 10 * hands;
  ALTER TABLE loans ADD COLUMN days INTEGER NOT NULL DEFAULT 14`;

export function shelf(version, step = STEP) {
  const later = (text) => (version === 2 ? text : '');
  const [likes, loans] = ['likes', 'loans'].map((table) => `SELECT * FROM ${table} ORDER BY book`);
  const readerOf = (db, name) => db.get('SELECT reader FROM loans WHERE book = ?', [name])?.reader;
  return defineService({
    name: 'shelf',
    version: version + 1,
    migrations: version === 2 ? { 2: step, 3: '' } : { 2: '' },
    editionSince: 2,
    schema: {
      causal: `CREATE TABLE likes (book TEXT PRIMARY KEY, hands INTEGER NOT NULL${later(', points INTEGER NOT NULL DEFAULT 0')}) WITHOUT ROWID`,
      forced: `CREATE TABLE loans (book TEXT PRIMARY KEY, reader TEXT NOT NULL${later(', days INTEGER NOT NULL DEFAULT 14')}) WITHOUT ROWID`,
    },
    visibleState: [likes, loans],
    queries: {
      all: defineQuery({
        about: 'Everything',
        anonymous: true,
        args: z.object({}),
        run: (db) => ({ likes: db.all(likes), loans: db.all(loans) }),
      }),
      free: {
        about: 'True, unless the book is lent',
        anonymous: true,
        args: z.object({ book }),
        run: (db, args) => (readerOf(db, args.book) === undefined ? true : refuse('it is lent')),
      },
    },
    updates: {
      like: defineUpdate({
        about: 'Like a book',
        anonymous: true,
        ordering: 'causal',
        logs: 'call',
        args: z.object({ book }),
        apply(db, args) {
          db.run(
            `INSERT INTO likes VALUES (?, 1${later(', 10')}) ON CONFLICT DO UPDATE SET hands = hands + 1${later(', points = points + 10')}`,
            [args.book],
          );
        },
      }),
      lend: {
        about: 'Take a book home',
        ordering: 'forced',
        args: z.object({ book }),
        apply(db, args, { user }) {
          if (readerOf(db, args.book) !== undefined) return refuse('it is lent');
          db.run('INSERT INTO loans (book, reader) VALUES (?, ?)', [args.book, user]);
          return { lent: db.all(loans).length };
        },
      },
    },
  });
}
