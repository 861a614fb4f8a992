/** The rows with which one warehouse begins. */

import { dice, lastName } from './dice.js';
import { CUSTOMERS, DELIVERED, DISTRICTS, ITEMS, type Row } from './tables.js';

const OPENED_AT = Date.UTC(2026, 0, 1);

/** Yields each row with the name of its table. */
export function* firstRows(): Generator<readonly [string, Row]> {
  const w = 1;
  const { between, text, skewed } = dice(1);
  const address = (): Row => ({
    street1: text(10, 20),
    street2: text(10, 20),
    city: text(10, 20),
    state: text(2),
    zip: `${between(1000, 9999)}11111`,
  });
  const brand = (): string =>
    between(1, 10) === 1 ? `${text(9, 21)}ORIGINAL${text(9, 21)}` : text(26, 50);
  for (let i = 1; i <= ITEMS; i++)
    yield [
      'item',
      {
        i,
        image: between(1, 10_000),
        name: text(14, 24),
        price: between(100, 10_000),
        data: brand(),
      },
    ];
  yield [
    'warehouse',
    { w, name: text(6, 10), ...address(), tax: between(0, 2000), ytd: 30_000_000 },
  ];
  for (let i = 1; i <= ITEMS; i++) {
    const row: Row = {
      w,
      i,
      quantity: between(10, 100),
      ytd: 0,
      orders: 0,
      remote: 0,
      data: brand(),
    };
    for (let d = 1; d <= DISTRICTS; d++) row[`dist${d}`] = text(24);
    yield ['stock', row];
  }
  for (let d = 1; d <= DISTRICTS; d++) {
    yield [
      'district',
      {
        w,
        d,
        name: text(6, 10),
        ...address(),
        tax: between(0, 2000),
        ytd: 3_000_000,
        next_order: CUSTOMERS + 1,
      },
    ];
    for (let c = 1; c <= CUSTOMERS; c++)
      yield [
        'customer',
        {
          w,
          d,
          c,
          first: text(8, 16),
          middle: 'OE',
          last: lastName(c <= 1000 ? c - 1 : skewed(255, 0, 999)),
          ...address(),
          phone: text(16),
          since: OPENED_AT,
          credit: between(1, 10) === 1 ? 'BC' : 'GC',
          credit_limit: 5_000_000,
          discount: between(0, 5000),
          balance: -1000,
          ytd: 1000,
          payments: 1,
          deliveries: 0,
          data: text(300, 500),
        },
      ];
    for (let c = 1; c <= CUSTOMERS; c++)
      yield [
        'history',
        {
          id: `${w}/${d}/${c}`,
          w,
          d,
          cw: w,
          cd: d,
          c,
          at: OPENED_AT,
          amount: 1000,
          data: text(12, 24),
        },
      ];
    const sizes = Array.from({ length: CUSTOMERS + 1 }, () => between(5, 15));
    for (let o = 1; o <= CUSTOMERS; o++)
      yield [
        'orders',
        {
          w,
          d,
          o,
          c: 1 + ((o * 1103) % CUSTOMERS),
          at: OPENED_AT,
          carrier: o <= DELIVERED ? between(1, 10) : null,
          lines: sizes[o] ?? 0,
          all_local: 1,
        },
      ];
    for (let o = DELIVERED + 1; o <= CUSTOMERS; o++) yield ['new_order', { w, d, o }];
    for (let o = 1; o <= CUSTOMERS; o++)
      for (let n = 1; n <= (sizes[o] ?? 0); n++)
        yield [
          'order_line',
          {
            w,
            d,
            o,
            n,
            i: between(1, ITEMS),
            supplier: w,
            delivered: o <= DELIVERED ? OPENED_AT : null,
            quantity: 5,
            amount: o <= DELIVERED ? 0 : between(1, 999_999),
            dist: text(24),
          },
        ];
  }
}
