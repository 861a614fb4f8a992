/** The till's updates whose meaning two builds could dispute: a fee in two units, and stock with two orderings (rules N13, N16). */

import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import type { TableWriter } from '../../../src/engine/merged/table-writer.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Build } from './edits.js';

export const [USUAL_EUROS, MOST_EUROS, CENTS_PER_EURO] = [5, 50, 100];
/** What the lookup of a stock update finds. */
export const STOCK_CENTS = 40;

export const STOCK_UPDATES = ['receive', 'issue'] as const;
export type StockUpdate = (typeof STOCK_UPDATES)[number];

export const isStockUpdate = (operation: string): operation is StockUpdate =>
  STOCK_UPDATES.some((each) => each === operation);

export const BACK_OFFICE_TABLES: TableDefinitions = {
  postings: {
    key: { call: z.string() },
    columns: { item: z.string() },
    counters: ['runs', 'cents'],
  },
};

interface Posting {
  readonly call: string;
  readonly item: string;
}

function post(db: unknown, { call, item }: Posting, cents: number): void {
  const tables = db as TableWriter;
  tables.ensure('postings', { call, item });
  tables.add('postings', { call }, { runs: 1, cents });
}

export const postingsIn = (db: Database): (Posting & { runs: number; cents: number })[] =>
  db.all('SELECT call, runs, cents, item FROM postings ORDER BY call');

/** The edit `ordering` makes `receive` forced, and `issue` causal. */
const orderingOf = (operation: StockUpdate, build: Build): 'causal' | 'forced' =>
  (operation === 'receive') === build.has('ordering') ? 'forced' : 'causal';

export function backOfficeUpdatesOf(build: Build, item: z.ZodType<string>): object {
  const posting = z.object({ call: z.string(), item });
  const euros = z.int().default(USUAL_EUROS);
  const isMoved = build.has('moved-conversion');
  const centsOf = (fee: number): number => (isMoved ? fee : fee * CENTS_PER_EURO);
  const stockUpdate = (operation: StockUpdate) => ({
    about: 'Changes the stock, at the price that a lookup finds',
    ordering: orderingOf(operation, build),
    args: posting,
    lookup: { found: z.object({ cents: z.int() }), look: async () => ({ cents: STOCK_CENTS }) },
    apply: (db: unknown, args: Posting & { cents: number }) => post(db, args, args.cents),
  });
  return {
    charge: {
      about: 'Charges a fee, up to a limit',
      ordering: 'forced',
      args: posting.extend({
        fee: isMoved ? euros.transform((fee) => fee * CENTS_PER_EURO) : euros,
      }),
      check: (_: unknown, { fee }: { fee: number }) =>
        centsOf(fee) > MOST_EUROS * CENTS_PER_EURO ? refuse('this fee is too high') : undefined,
      apply: (db: unknown, args: Posting & { fee: number }) => post(db, args, centsOf(args.fee)),
    },
    receive: stockUpdate('receive'),
    issue: stockUpdate('issue'),
  };
}
