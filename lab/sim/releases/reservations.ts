/** The till's forced update that reads, and its declared forced tables (rules N10, N11). */

import { z } from 'zod';
import type {
  MergedDatabase,
  TableDefinitions,
} from '../../../src/engine/contract/table-definition.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Build } from './edits.js';
import { furnish, seatingTablesOf, WRONG_SEATING } from './seating.js';

const [key, number] = [{ call: z.string() }, z.int()];

export function reservationTablesOf(build: Build): TableDefinitions {
  const columns = {
    ...{ item: z.string(), seat: number, cents: number, rank: number, sawSale: number },
    ...(build.has('deposit-column') && { deposit: number.default(0) }),
  };
  return {
    reservations: { ordering: 'forced', key, columns, unique: [['seat']] },
    ...seatingTablesOf(build),
    ...(build.has('forced-table') && {
      vouchers: { ordering: 'forced', key, columns: { rank: number } },
    }),
  };
}

interface Reservation {
  readonly call: string;
  readonly item: string;
  readonly seat: number;
  /** A sale that the same client has made before. */
  readonly after?: string | undefined;
}

interface Charge {
  readonly cents: number;
  readonly deposit?: number;
  readonly voucher?: number | null;
}

type Row = Charge & { readonly call: string; readonly runs: number; readonly item: string };

const countOf = (db: Database, from: string, ...values: string[]): number =>
  Number(db.get(`SELECT count(*) AS n FROM ${from}`, values)?.['n']);

export function reserve(
  db: Database,
  build: Build,
  { call, item, seat, after }: Reservation,
  cents: number,
): Charge {
  const tables = db as MergedDatabase<TableDefinitions>;
  const sawSale = after === undefined ? 1 : countOf(db, 'tallies WHERE call = ?', after);
  const deposit = build.has('deposit-column') ? 7 : 0;
  const rank = countOf(db, 'reservations');
  tables.put('reservations', {
    call,
    item,
    seat,
    cents,
    rank,
    sawSale,
    ...(deposit > 0 && { deposit }),
  });
  furnish(db, build, call, seat);
  const voucher = build.has('forced-table') ? countOf(db, 'vouchers') : null;
  if (voucher !== null) tables.put('vouchers', { call, rank: voucher });
  return { cents, deposit, voucher };
}

export function reservationsIn(db: Database, build: Build): Row[] {
  const deposit = build.has('deposit-column') ? ', deposit' : '';
  const voucher = build.has('forced-table')
    ? ', (SELECT rank FROM vouchers WHERE call = reservations.call) AS voucher'
    : '';
  return db.all<Row>(
    `SELECT call, 1 AS runs, cents, item${deposit}${voucher} FROM reservations ORDER BY call`,
  );
}

/** Describes what no serial order of the reservations explains. A hidden or repeated row would repeat or skip a rank. */
export function anomaliesIn(db: Database, build: Build): string[] {
  const ranked = ['reservations', ...(build.has('forced-table') ? ['vouchers'] : [])];
  const queries = [
    ...ranked.map(
      (table) =>
        `${table} AS own WHERE rank != (SELECT count(*) FROM ${table} WHERE rank <= own.rank) - 1`,
    ),
    'reservations WHERE NOT sawSale',
    ...WRONG_SEATING,
    '(SELECT 1 FROM reservations GROUP BY seat HAVING count(*) > 1)',
  ];
  return queries.filter((from) => countOf(db, from) > 0);
}
