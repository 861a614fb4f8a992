/** A shop's stock and receipts, with or without homes. */

import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';

const text = z.string();
const ITEM = z.object({ shop: text, item: text });
const ofShop = { ordering: 'forced', home: 'shop' } as const;

export const till = defineService({
  name: 'till',
  tables: {
    prices: { key: { item: text }, columns: { cents: z.int() } },
    vouchers: { ordering: 'forced', key: { code: text } },
    stock: { ...ofShop, key: ITEM.shape, columns: { left: z.int() }, removeBy: [[]] },
    receipts: {
      ...ofShop,
      key: { shop: text, id: text },
      columns: { number: z.int() },
      unique: [['shop', 'number']],
    },
  },
  scopes: {
    shop: { by: ['shop'], tables: ['stock', 'receipts'], queries: ['numbers'], allow: () => true },
  },
  queries: {
    numbers: {
      args: z.object({ shop: text }),
      run: (db, { shop }) =>
        db
          .all<{ number: number }>(
            'SELECT number FROM receipts WHERE shop = ? ORDER BY number, id',
            [shop],
          )
          .map(({ number }) => number),
    },
  },
  updates: {
    receive: {
      ...ofShop,
      args: ITEM.extend({ left: z.int() }),
      apply: (db, row) => db.put('stock', row),
    },
    sell: {
      ...ofShop,
      predict: true,
      args: ITEM,
      apply(db, { shop, item }, { id }) {
        const stock = 'SELECT "left" FROM stock WHERE shop = ? AND item = ?';
        const left = db.get<{ left: number }>(stock, [shop, item])?.left ?? 0;
        if (left < 1) return refuse('sold out');
        const last = 'SELECT max(number) AS last FROM receipts WHERE shop = ?';
        const number = (db.get<{ last: number | null }>(last, [shop])?.last ?? 0) + 1;
        db.patch('stock', { shop, item }, { left: left - 1 });
        db.put('receipts', { shop, id, number });
        return number;
      },
    },
    issue: {
      ordering: 'forced',
      args: z.object({ code: text }),
      apply: (db, key) => db.put('vouchers', key),
    },
  },
});

type Definition = ReturnType<typeof inputOfService>;

/** Returns another build of the till. */
export const tillWith = (change: (base: Definition) => Partial<Definition>): Service =>
  defineService({ ...inputOfService(till), ...change(inputOfService(till)) });

export const withoutHome = <Declared extends object>(declared: Declared | undefined): Declared =>
  Object.fromEntries(Object.entries(declared ?? {}).filter(([key]) => key !== 'home')) as Declared;
