/** The service `no-edition`, rewritten as docs/reference/upgrades.md says. */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const SKIP = { ifMissing: 'skip' };
const [list, id, title] = [z.string(), z.string(), z.string()];

export default defineService({
  name: 'notes',
  version: 2,
  migrations: { 2: '' },
  tables: {
    notes: {
      key: { list, id },
      columns: {
        title,
        done: z.boolean().default(false),
        tags: z.array(z.string()).default([]),
        barcode: z.int().nullable().default(null),
      },
      counters: ['likes'],
      removeBy: [['list']],
    },
    draws: {
      key: { id },
      columns: { user: z.string(), code: z.string(), lot: z.number(), atMs: z.int() },
    },
  },
  queries: {
    notes: {
      args: z.object({}),
      run: (db) =>
        db.all('SELECT list, id, title, done, tags, barcode, likes FROM notes ORDER BY list, id'),
    },
    draws: {
      args: z.object({}),
      run: (db) => db.all('SELECT id, user, code, lot, atMs FROM draws ORDER BY id'),
    },
  },
  updates: {
    write: {
      ordering: 'causal',
      args: z.object({
        list,
        id,
        title,
        tags: z.array(z.string()).optional(),
        barcode: z.int().optional(),
      }),
      apply: (db, row) => db.put('notes', row),
    },
    // An edit of a missing row is skipped.
    mark: {
      ordering: 'causal',
      args: z.object({ list, id, done: z.boolean() }),
      apply: (db, { done, ...key }) => db.patch('notes', key, { done }, SKIP),
    },
    like: {
      ordering: 'causal',
      args: z.object({ list, id }),
      apply: (db, key) => db.add('notes', key, { likes: 1 }, SKIP),
    },
    remove: {
      ordering: 'causal',
      args: z.object({ list, id }),
      check: (db, key) =>
        db.get('SELECT done FROM notes WHERE list = ? AND id = ?', [key.list, key.id])?.done
          ? undefined
          : refuse('the note is open'),
      apply: (db, key) => db.remove('notes', key),
    },
    clear: {
      ordering: 'causal',
      args: z.object({ list }),
      apply: (db, prefix) => db.removeAll('notes', prefix),
    },
    // Only a replay with the first id, time and random numbers gives this row again.
    draw: {
      ordering: 'causal',
      args: z.object({ code: z.string().default(() => crypto.randomUUID()) }),
      apply: (db, { code }, context) =>
        db.put('draws', {
          id: context.id,
          user: context.user,
          code,
          lot: context.random(),
          atMs: context.timeMs,
        }),
    },
  },
});
