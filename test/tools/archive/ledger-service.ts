/** A service with causal, forced and merged-table updates, in two versions. */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

type Row = Record<string, string | number>;

const ID = z.string();
const OPEN = { about: 'An update of the tests', anonymous: true } as const;

/** `isFixed`: `fragile` no longer throws. Version 2 has one more column. */
export const ledgerOf = (version: 1 | 2, isFixed = false) =>
  defineService({
    name: 'ledger',
    version,
    migrations: version === 1 ? {} : { 2: '' },
    schema: {
      forced: 'CREATE TABLE tickets (number INTEGER PRIMARY KEY, tag TEXT NOT NULL) WITHOUT ROWID',
    },
    visibleState: ['SELECT number, tag FROM tickets ORDER BY number'],
    tables: {
      notes: {
        key: { id: ID },
        columns: { text: z.string(), ...(version === 2 && { rank: z.int().default(7) }) },
        counters: ['likes'],
      },
    },
    queries: {
      all: {
        ...OPEN,
        args: z.object({}),
        run: (db) => ({
          notes: db.all<Row>('SELECT id, text, likes FROM notes ORDER BY id'),
          tickets: db.all<Row>('SELECT number, tag FROM tickets ORDER BY number'),
        }),
      },
      lastTicket: {
        ...OPEN,
        args: z.object({}),
        run: (db) =>
          db.get<{ tag: string }>('SELECT tag FROM tickets ORDER BY number DESC')?.tag ?? '',
      },
    },
    updates: {
      write: {
        ...OPEN,
        ordering: 'causal',
        logs: 'call',
        args: z.object({ tag: ID, id: ID, text: z.string() }),
        apply: (db, { id, text }) => db.put('notes', { id, text }),
      },
      like: {
        ...OPEN,
        ordering: 'causal',
        logs: 'call',
        args: z.object({ tag: ID, id: ID }),
        apply: (db, { id }) => db.add('notes', { id }, { likes: 1 }),
      },
      remove: {
        ...OPEN,
        ordering: 'causal',
        logs: 'call',
        args: z.object({ tag: ID, id: ID }),
        apply: (db, { id }) => db.remove('notes', { id }),
      },
      fragile: {
        ...OPEN,
        ordering: 'causal',
        logs: 'call',
        args: z.object({ id: ID }),
        apply(db, { id }) {
          db.put('notes', { id, text: 'fragile' });
          if (!isFixed) throw new Error('a bug');
        },
      },
      spin: {
        ...OPEN,
        ordering: 'causal',
        logs: 'call',
        args: z.object({}),
        apply() {
          for (;;) Math.random();
        },
      },
      ticket: {
        ...OPEN,
        ordering: 'forced',
        args: z.object({ tag: ID }),
        apply(db, { tag }) {
          if (tag === '') return refuse('a ticket needs a tag');
          const number = Number(db.get('SELECT count(*) + 1 AS next FROM tickets')?.['next']);
          db.run('INSERT INTO tickets (number, tag) VALUES (?, ?)', [number, tag]);
          return number;
        },
      },
      pin: {
        ...OPEN,
        ordering: 'causal',
        logs: 'call',
        args: z.object({ id: ID }),
        apply: (db, { id }) => db.patch('notes', { id }, { text: 'pinned' }),
      },
    },
  });

export const ledger = ledgerOf(1);
