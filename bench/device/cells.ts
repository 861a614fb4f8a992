/** Workspaces of small rows, with keys as long as the ids of updates. */

import { z } from 'zod';
import type { defineService } from '../../src/engine/service/define.js';

const [ws, n, value] = [z.int(), z.int(), z.int()];
const keyOf = (cell: number): string => `cell-${String(cell).padStart(19, '0')}`;

/** A page passes `define` from the built package. */
export const cellsOf = (define: typeof defineService) =>
  define({
    name: 'cells',
    version: 1,
    tables: { cells: { key: { ws, id: z.string() }, columns: { value } } },
    scopes: { workspace: { by: ['ws'], tables: ['cells'], queries: ['sum'], allow: () => true } },
    queries: {
      sum: {
        about: 'The sum of the cells of a workspace',
        args: z.object({ ws }),
        run: (db, args) =>
          db.get<{ sum: number }>('SELECT total(value) AS sum FROM cells WHERE ws = ?', [args.ws])
            ?.sum ?? 0,
      },
    },
    updates: {
      set: {
        about: 'Set the cells from `from` on',
        ordering: 'causal',
        args: z.object({ ws, from: n, count: n, value }),
        apply(db, args) {
          for (let cell = args.from; cell < args.from + args.count; cell++)
            db.put('cells', { ws: args.ws, id: keyOf(cell), value: args.value });
        },
      },
    },
  });
