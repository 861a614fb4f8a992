/** A bank transaction like that of TPC-B, as a forced update over declared tables. */

import { defineService } from 'hearsay';
import { z } from 'zod';

export const SIZES = { accounts: 100_000, tellers: 640, branches: 64 } as const;
export const BALANCES = ['accounts', 'tellers', 'branches'] as const;

const balance = { ordering: 'forced', key: { id: z.int() }, counters: ['cents'] } as const;
const booking = z.object({ account: z.int(), teller: z.int(), branch: z.int(), cents: z.int() });

export type Booking = z.output<typeof booking>;

export const bank = defineService({
  name: 'bank',
  tables: {
    accounts: balance,
    tellers: balance,
    branches: balance,
    history: {
      ordering: 'forced',
      key: { id: z.string() },
      columns: { ...booking.shape, atMs: z.int() },
    },
  },
  seed(db) {
    for (const table of BALANCES) for (let id = 1; id <= SIZES[table]; id++) db.put(table, { id });
  },
  queries: {
    sums: {
      args: z.object({}),
      run: (db) =>
        [...BALANCES, 'history'].map((table) =>
          Number(db.get(`SELECT sum(cents) AS cents FROM ${table}`)?.['cents']),
        ),
    },
  },
  updates: {
    book: {
      ordering: 'forced',
      args: booking,
      apply(db, { account, teller, branch, cents }, { id, timeMs }) {
        db.add('accounts', { id: account }, { cents });
        db.add('tellers', { id: teller }, { cents });
        db.add('branches', { id: branch }, { cents });
        db.put('history', { id, account, teller, branch, cents, atMs: timeMs });
        return Number(db.get('SELECT cents FROM accounts WHERE id = ?', [account])?.['cents']);
      },
    },
  },
});
