/** A service with transactions and files. Version 2 only adds to it, and so can be undone. */

import { defineService, file, refuse } from 'hearsay';
import { z } from 'zod';

const [team, id, text] = [z.string(), z.string(), z.string()];
const image = file({ maxBytes: 1e6, acceptsCopies: true }).nullable();
const select = (sql) => ({ args: z.object({}), run: (db) => db.all(sql) });

export function lending(version) {
  const later = (fields) => (version > 1 ? fields : {});
  return defineService({
    name: 'lending',
    version,
    edition: 3,
    migrations: later({ 2: '' }),
    schema: {
      forced: `CREATE TABLE receipts (n INTEGER PRIMARY KEY, id TEXT) WITHOUT ROWID;
        ${version > 1 ? 'CREATE INDEX by_id ON receipts (id)' : ''}`,
    },
    tables: {
      books: { key: { team, id }, columns: { text, ...later({ shelf: z.int().default(0) }) } },
      covers: { key: { team, id }, columns: { image } },
      loans: {
        ordering: 'forced',
        key: { n: z.int() },
        columns: { id, text, ...later({ days: z.int().default(0) }) },
        unique: [['id']],
      },
      ...later({ totals: { key: { team }, counters: ['books'] } }),
    },
    scopes: {
      ofTeam: { by: ['team'], tables: ['books', 'covers'], queries: ['texts'], allow: () => true },
    },
    queries: {
      texts: {
        args: z.object({ team }),
        run: (db, args) => db.all('SELECT text FROM books WHERE team = ? ORDER BY id', [args.team]),
      },
      books: select('SELECT * FROM books ORDER BY id'),
      loans: select('SELECT * FROM loans ORDER BY n'),
      ...later({ totals: select('SELECT books FROM totals') }),
    },
    updates: {
      list: {
        ordering: 'causal',
        args: z.object({ team, id, text }),
        apply(db, book) {
          db.put('books', { ...book, ...later({ shelf: 7 }) });
          if (version === 1) return;
          db.ensure('totals', { team: book.team });
          db.add('totals', { team: book.team }, { books: 1 });
        },
      },
      describe: {
        ordering: 'causal',
        args: z.object({ team, id, text }),
        check: (_, args) => (args.text === '' ? refuse('no text') : undefined),
        apply: (db, args) =>
          db.patch('books', { team: args.team, id: args.id }, { text: args.text }),
      },
      cover: {
        ordering: 'causal',
        args: z.object({ team, id, image }),
        apply: (db, cover) => db.put('covers', cover),
      },
      lend: {
        ordering: 'forced',
        args: z.object({ team, id }),
        apply(db, key) {
          const book = db.get('SELECT id, text FROM books WHERE team = ? AND id = ?', [
            key.team,
            key.id,
          ]);
          const { n } = db.get('SELECT count(*) AS n FROM receipts');
          for (const copy of [n, n + 1])
            db.run('INSERT INTO receipts VALUES (?, ?)', [copy, key.id]);
          db.put('loans', { n, ...book, ...later({ days: 14 }) });
          return n;
        },
      },
    },
  });
}
