/**
 * A service with merged tables, for the simulator and for chaos. Each edit also enters the table `edits`, so an
 * answer can list the edits that it includes. A `pay` is a forced edit.
 */

import { z } from 'zod';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Json } from '../../../src/engine/contract/contract.js';
import type * as Hearsay from '../../../src/index.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import { INITIAL_WRITES, SEEDED_BOARDS, type TableWrite } from '../../check/boards-model.js';

const BOARD = z.object({ board: z.int() });

const WRITE = z.object({
  method: z.enum(['put', 'ensure', 'patch', 'add', 'remove', 'removeAll']),
  table: z.enum(['cards', 'notes']),
  id: z.string(),
  values: z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()])),
});

const EDIT = BOARD.extend({
  tag: z.string(),
  writes: z.array(WRITE),
  ifMissing: z.enum(['refuse', 'skip']).optional(),
});

const notes = {
  key: { board: z.int(), list: z.string(), id: z.string() },
  removeBy: [['board'], ['board', 'list']] as const,
  columns: {
    title: z.string(),
    done: z.boolean().default(false),
    owner: z.string().nullable().default('nobody'),
    // oxlint-disable-next-line no-restricted-globals -- service code sees the write time
    at: z.int().default(() => Date.now()),
  },
};

const boardTables = {
  notes,
  cards: { ...notes, counters: ['likes', 'views'], indexes: [['done']] },
};

const tables = {
  ...boardTables,
  edits: {
    key: { board: z.int(), tag: z.string() },
    columns: { stamp: z.string(), timeMs: z.int() },
    counters: ['runs'],
  },
};

const PAYMENTS = `CREATE TABLE payments (
  board INTEGER, tag TEXT, stamp TEXT, timeMs INTEGER, runs INTEGER, PRIMARY KEY (board, tag)
) WITHOUT ROWID`;

function run(
  db: MergedDatabase<typeof tables>,
  board: number,
  writes: readonly TableWrite[],
  ifMissing: 'refuse' | 'skip' = 'skip',
): void {
  for (const { method, table, id, values } of writes) {
    const key = { board, list: id.charAt(0), id };
    if (method === 'removeAll') db.removeAll(table, id === '' ? { board } : { board, list: id });
    else if (method === 'remove') db.remove(table, key);
    else if (method === 'patch') db.patch(table, key, values, { ifMissing });
    else if (method === 'add')
      db.add('cards', key, values as Record<string, number>, { ifMissing });
    else db[method](table, { ...key, title: '', ...values });
  }
}

/** Returns a text that sorts a payment as docs/reference/sql.md says: by its stamp, but after all earlier payments. */
function writeTimeOf(db: Database, stamp: string): string {
  const [{ last, count }] = db.all(
    "SELECT ifnull(max(stamp), '') AS last, count(*) AS count FROM payments",
  ) as [{ last: string; count: number }];
  return stamp > last ? stamp : `${last.split('+')[0]}+${String(count).padStart(9, '0')}`;
}

/** The board of the payments that no answer lists. */
export const NO_BOARD = -1;

/** Every forced update that writes a merged table must call this, because later payments follow its write time. */
export function notePayment(
  db: Database,
  board: number,
  tag: string,
  { stamp, timeMs }: { readonly stamp: string; readonly timeMs: number },
): void {
  db.run('INSERT INTO payments VALUES (?, ?, ?, ?, 1) ON CONFLICT DO UPDATE SET runs = runs + 1', [
    board,
    tag,
    writeTimeOf(db, stamp),
    timeMs,
  ]);
}

const rowsOf = (db: Database, board: number): Record<string, Json> =>
  Object.fromEntries(
    Object.keys(boardTables).flatMap((table) =>
      db
        .all<Record<string, Json>>(`SELECT * FROM ${table} WHERE board = ? ORDER BY id`, [board])
        .map((row) => [`${table}/${row['id'] as string}`, row]),
    ),
  );

/** The simulator is a part of the package, and chaos imports the package. So each supplies its own functions. */
export const boardsOf = ({
  defineService,
  refuse,
}: Pick<typeof Hearsay, 'defineService' | 'refuse'>): Hearsay.Service =>
  defineService({
    name: 'boards',
    version: 1,
    tables,
    schema: { forced: PAYMENTS },
    seed(db) {
      for (let board = 0; board < SEEDED_BOARDS; board++) run(db, board, INITIAL_WRITES);
    },
    queries: {
      board: {
        about: 'The rows of a board, and the edits that made them',
        args: BOARD,
        run: (db, { board }) => ({
          rows: rowsOf(db, board),
          edits: db.all(
            `SELECT tag, stamp, timeMs, runs FROM (SELECT * FROM edits UNION ALL SELECT * FROM payments)
           WHERE board = ? ORDER BY tag`,
            [board],
          ),
        }),
      },
      rows: {
        about: 'The rows of a board; only merged tables can wake a watch of this query',
        args: BOARD,
        run: (db, { board }) => ({ rows: rowsOf(db, board) }),
      },
    },
    updates: {
      edit: {
        about: 'Writes rows of a board',
        ordering: 'causal',
        args: EDIT,
        apply(db, { board, tag, writes, ifMissing }, { stamp, timeMs }) {
          db.ensure('edits', { board, tag, stamp, timeMs });
          db.add('edits', { board, tag }, { runs: 1 });
          run(db, board, writes, ifMissing);
        },
      },
      pay: {
        about: 'Writes rows of a board in the total order, and may then refuse',
        ordering: 'forced',
        args: EDIT.extend({ isDeclined: z.boolean() }),
        apply(db, { board, tag, writes, ifMissing, isDeclined }, { stamp, timeMs }) {
          notePayment(db, board, tag, { stamp, timeMs });
          run(db, board, writes, ifMissing);
          return isDeclined ? refuse('declined') : null;
        },
      },
    },
  });
