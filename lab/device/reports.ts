/** A service for long queues. Its queries cost the same with any number of rows. */

import { z } from 'zod';
import type { defineService } from '../../src/engine/service/define.js';

const [about, ordering, text] = ['Reports', 'causal', z.string()] as const;
const key = { ws: text, id: text };

/** A page passes `define` from the built package. */
export const reportsOf = (define: typeof defineService) =>
  define({
    name: 'reports',
    version: 1,
    tables: {
      reports: { key, columns: { notes: text.max(10_000).default('') }, counters: ['views'] },
    },
    scopes: {
      workspace: { by: ['ws'], tables: ['reports'], queries: ['page'], allow: () => true },
    },
    queries: {
      page: {
        about,
        args: z.object({ ws: text, from: text.default('') }),
        run: (db, { ws, from }) =>
          db.all(
            'SELECT id, notes, views FROM reports WHERE ws = ? AND id >= ? ORDER BY id LIMIT 5',
            [ws, from],
          ),
      },
    },
    updates: {
      start: { about, ordering, args: z.object(key), apply: (db, row) => db.put('reports', row) },
      view: {
        about,
        ordering,
        args: z.object(key),
        apply: (db, row) => db.add('reports', row, { views: 1 }),
      },
      write: {
        about,
        ordering,
        args: z.object({ ...key, notes: text }),
        apply: (db, { notes, ...row }) => db.patch('reports', row, { notes }),
      },
    },
  });
