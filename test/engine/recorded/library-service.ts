/** A lending library whose forced updates read. Its `@ts-expect-error` lines test the types. */

import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService } from '../../../src/engine/service/define.js';

const [id, book, cents, email] = [z.string(), z.int(), z.int(), z.string().nullable()];
const none = z.object({});

export const runs = { lend: 0 };

export const library = defineService({
  name: 'library',
  tables: {
    books: { key: { book }, columns: { cents } },
    members: { ordering: 'forced', key: { id }, columns: { email }, unique: [['email']] },
    loans: {
      ordering: 'forced',
      key: { id },
      columns: { book, cents, receipt: z.int() },
      unique: [['book'], ['receipt']],
    },
  },
  scopes: {
    desk: { by: [], tables: ['books', 'loans'], queries: ['books', 'loans'], allow: () => true },
    office: { by: [], tables: ['members'], queries: ['members'], allow: () => true },
  },
  queries: {
    books: {
      args: none,
      run: (db) => db.all<{ book: number; cents: number }>('SELECT * FROM books ORDER BY book'),
    },
    loans: {
      args: none,
      run: (db) =>
        db.all<{ id: string; book: number; cents: number; receipt: number }>(
          'SELECT * FROM loans ORDER BY receipt, id',
        ),
    },
    members: {
      args: none,
      run: (db) => db.all<{ id: string; email: string }>('SELECT * FROM members ORDER BY id'),
    },
  },
  updates: {
    price: {
      ordering: 'causal',
      args: z.object({ book, cents }),
      apply: (db, row) => db.put('books', row),
    },
    lend: {
      ordering: 'forced',
      predict: true,
      args: z.object({ book }),
      apply(db, args, context) {
        runs.lend++;
        const price = db.get<{ cents: number }>('SELECT cents FROM books WHERE book = ?', [
          args.book,
        ]);
        if (price === undefined) return refuse('no such book');
        const receipt = Number(db.get('SELECT max(receipt) AS last FROM loans')?.['last']) + 1;
        db.put('loans', { id: context.id, ...args, ...price, receipt });
        return { ...price, receipt };
      },
    },
    double: {
      ordering: 'forced',
      args: none,
      apply(db) {
        for (const row of db.all<{ book: number; cents: number }>('SELECT * FROM books'))
          db.patch('books', { book: row.book }, { cents: 2 * row.cents });
        return Number(db.get('SELECT sum(cents) AS sum FROM books')?.['sum']);
      },
    },
    register: {
      ordering: 'forced',
      args: z.object({ members: z.array(z.object({ id, email })) }),
      apply(db, { members }) {
        for (const member of members) db.put('members', member);
      },
    },
    sneak: {
      ordering: 'causal',
      args: none,
      // @ts-expect-error -- only a forced update writes this table
      apply: (db) => db.remove('loans', { id: 'any' }),
    },
    peek: { ordering: 'causal', args: none, apply: (db) => void db.get('SELECT 1 FROM books') },
  },
});
