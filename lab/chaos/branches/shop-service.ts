/**
 * A service for runs with branches. Each user has one till, and numbers the updates of that till. Every update also
 * stores what its session expects, so a single answer shows whether an update was lost, repeated or run too early.
 */

import { defineService, type MergedDatabase, refuse } from 'hearsay';
import { z } from 'zod';

const EXPECTED = {
  /** The number of the till's latest update. */
  last: z.int().default(0),
  /** How many sales of the till are not cancelled. */
  open: z.int().default(0),
  /** As JSON, the `last` of each till that the session has read. */
  seen: z.string().default('{}'),
};

const ENTRY = z.object({ till: z.string(), sale: z.string(), ...EXPECTED });

const tables = {
  tills: { key: { till: z.string() }, columns: EXPECTED, counters: ['updates'] },
  sales: { key: { till: z.string(), sale: z.string() }, columns: {}, counters: ['runs'] },
};

type Shop = MergedDatabase<typeof tables>;
type Entry = z.output<typeof ENTRY>;

function count(db: Shop, { till, last, open, seen }: Entry): void {
  db.ensure('tills', { till });
  db.patch('tills', { till }, { last, open, seen });
  db.add('tills', { till }, { updates: 1 });
}

function sell(db: Shop, entry: Entry): void {
  const { till, sale } = entry;
  db.ensure('sales', { till, sale });
  db.add('sales', { till, sale }, { runs: 1 });
  count(db, entry);
}

export interface TillRow {
  readonly till: string;
  readonly last: number;
  readonly open: number;
  readonly seen: string;
  /** How many updates of the till have run. */
  readonly updates: number;
  /** How many rows the till has in `sales`. */
  readonly sales: number;
}

export const service = defineService({
  name: 'shop',
  version: 1,
  tables,
  authorize: (_db, { user, kind, args }) =>
    kind === 'query' || (args as Entry).till === user ? undefined : refuse('not your till'),
  queries: {
    tills: {
      about: 'All tills',
      args: z.object({}),
      run: (db) =>
        db.all(
          'SELECT *, (SELECT count(*) FROM sales WHERE sales.till = tills.till) AS sales FROM tills',
        ),
    },
    sales: {
      about: 'The sales of one till',
      args: z.object({ till: z.string() }),
      run: (db, { till }) => db.all('SELECT sale, runs FROM sales WHERE till = ?', [till]),
    },
  },
  updates: {
    sell: { about: 'Adds a sale', ordering: 'causal', args: ENTRY, apply: sell },
    charge: {
      about: 'Adds a sale in the total order',
      ordering: 'forced',
      args: ENTRY,
      apply(db, entry) {
        sell(db, entry);
        return null;
      },
    },
    cancel: {
      about: 'Removes a sale',
      ordering: 'causal',
      args: ENTRY,
      apply(db, entry) {
        db.remove('sales', { till: entry.till, sale: entry.sale });
        count(db, entry);
      },
    },
  },
});
