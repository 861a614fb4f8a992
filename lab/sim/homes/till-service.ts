/** Adds a till for each home to a service (rules Q). Each decision names its predecessor, so the results show the serial order. */

import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Change, WrittenKey } from '../../../src/wire/history/change.js';

/** Only the next version has the second update, whose home an entry of the forced log must put in force. */
export const RINGS = ['ringUp', 'ringAgain'];

const [home, tag] = [z.string(), z.string()];
const ofHome = { ordering: 'forced', home: 'home' } as const;

/** A negative `count` sells, and a positive one restocks. */
const RING = z.object({ home, tag, count: z.int() });
export type Ring = z.output<typeof RING>;

const tables = {
  till_stock: { ...ofHome, key: { home }, columns: { left: z.int() } },
  till_slips: {
    ...ofHome,
    key: { home, tag },
    columns: { number: z.int(), after: tag, count: z.int(), left: z.int() },
    unique: [['home', 'number']],
  },
} as const;

/** `after` is the tag of the previous slip, and `left` the stock after this one. */
export type Slip = { tag: string; number: number; after: string; count: number; left: number };

export const NO_SLIP: Slip = { tag: '', number: 0, after: '', count: 0, left: 0 };

const SLIPS = 'SELECT tag, number, "after", "count", "left" FROM till_slips WHERE home = ?';

export const slipsIn = (db: Database, name: string): Slip[] =>
  db.all<Slip>(`${SLIPS} ORDER BY number, tag`, [name]);

export const stockIn = (db: Database, name: string): number =>
  db.get<{ left: number }>('SELECT "left" FROM till_stock WHERE home = ?', [name])?.left ?? 0;

export const soldOut = ({ number, tag: last }: Slip, left: number): string =>
  `only ${left} left after slip ${number} (${last})`;

/** Returns the keys that the change feed must list for an update of a till. */
export function keysInTills({ operation, args, result }: Change): WrittenKey[] {
  if (!RINGS.includes(operation)) return [];
  const key = { home: String(args['home']) };
  // The key comes from the result, so that a feed without results fails.
  const slip = { ...key, tag: String((result as Slip | undefined)?.tag) };
  return [
    { table: 'till_stock', key },
    { table: 'till_slips', key: slip },
  ];
}

export function withTills(plain: Service, isNext: boolean): Service {
  const base = inputOfService(plain);
  const ring = {
    ...ofHome,
    args: RING,
    apply(given: Database, args: Ring) {
      const db = given as MergedDatabase<typeof tables>;
      const last =
        db.get<Slip>(`${SLIPS} ORDER BY number DESC, tag LIMIT 1`, [args.home]) ?? NO_SLIP;
      const stock = stockIn(db, args.home);
      const { count } = args;
      if (stock + count < 0) return refuse(soldOut(last, stock));
      const slip = {
        tag: args.tag,
        number: last.number + 1,
        after: last.tag,
        count,
        left: stock + count,
      };
      db.put('till_stock', { home: args.home, left: slip.left });
      db.put('till_slips', { home: args.home, ...slip });
      return slip;
    },
  };
  return defineService({
    ...base,
    tables: { ...base.tables, ...tables },
    updates: { ...base.updates, ringUp: ring, ...(isNext && { ringAgain: ring }) },
  });
}
