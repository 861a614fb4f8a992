/** TPC-C as a service: forced tables, three forced updates and two queries, beside a manager's report. */

import { type Database, defineService, refuse } from 'hearsay';
import { z } from 'zod';
import { firstRows } from './first-rows.js';
import { REPORT } from './statements.js';
import { type Column, type Row, TABLES } from './tables.js';
import { MISSING_ITEM } from './terminal.js';

const int = z.int();
const who = { c: int.optional(), last: z.string().optional() };

const ARGS = {
  newOrder: z.object({
    w: int,
    d: int,
    c: int,
    lines: z.array(z.object({ i: int, supplier: int, quantity: int })),
  }),
  payment: z.object({ w: int, d: int, cw: int, cd: int, ...who, amount: int }),
  delivery: z.object({ w: int, carrier: int }),
  orderStatus: z.object({ w: int, d: int, ...who }),
  stockLevel: z.object({ w: int, d: int, threshold: int }),
};

type Args<Name extends keyof typeof ARGS> = z.output<(typeof ARGS)[Name]>;
type Named = Pick<Args<'payment'>, 'c' | 'last'>;
type Context = { readonly id: string; readonly timeMs: number };
type Reader = Pick<Database, 'all' | 'get'>;

/** The tables come from a list that PostgreSQL shares, so their rows have no types of their own. */
interface Writer extends Reader {
  put(table: string, row: Row): void;
  patch(table: string, key: Row, changes: Row): void;
  remove(table: string, key: Row): void;
}

/** The columns that the transactions read. A row has only those of its statement. */
type Found = Record<
  | 'c'
  | 'o'
  | 'n'
  | 'tax'
  | 'next_order'
  | 'discount'
  | 'price'
  | 'quantity'
  | 'ytd'
  | 'orders'
  | 'remote'
  | 'balance'
  | 'payments'
  | 'deliveries'
  | 'amount',
  number
> &
  Record<'first' | 'last' | 'credit' | 'name' | 'data' | 'dist', string>;

const one = (db: Reader, sql: string, params: readonly number[]): Found =>
  db.get<Found>(sql, params) as Found;

/** A search by name takes the middle customer, in the order of first names. */
function customerOf(db: Reader, w: number, d: number, { c, last = '' }: Named): Found {
  const named =
    c === undefined
      ? db.all<Found>(
          'SELECT c FROM customer WHERE w = ? AND d = ? AND last = ? ORDER BY first, c',
          [w, d, last],
        )
      : [];
  return one(db, 'SELECT * FROM customer WHERE w = ? AND d = ? AND c = ?', [
    w,
    d,
    c ?? named[(named.length - 1) >> 1]?.c ?? 0,
  ]);
}

function newOrder(db: Writer, { w, d, c, lines }: Args<'newOrder'>, { timeMs }: Context) {
  const warehouse = one(db, 'SELECT tax FROM warehouse WHERE w = ?', [w]);
  const { tax, next_order: o } = one(
    db,
    'SELECT tax, next_order FROM district WHERE w = ? AND d = ?',
    [w, d],
  );
  const { discount, last, credit } = one(
    db,
    'SELECT discount, last, credit FROM customer WHERE w = ? AND d = ? AND c = ?',
    [w, d, c],
  );
  db.patch('district', { w, d }, { next_order: o + 1 });
  db.put('orders', {
    w,
    d,
    o,
    c,
    at: timeMs,
    carrier: null,
    lines: lines.length,
    all_local: Number(lines.every(({ supplier }) => supplier === w)),
  });
  db.put('new_order', { w, d, o });
  const shown: { name: string; left: number; isBrand: boolean; amount: number }[] = [];
  for (const [at, { i, supplier, quantity }] of lines.entries()) {
    const item = db.get<Found>('SELECT price, name, data FROM item WHERE i = ?', [i]);
    if (!item) return refuse(MISSING_ITEM);
    const stock = one(
      db,
      `SELECT quantity, dist${d} AS dist, ytd, orders, remote, data FROM stock WHERE w = ? AND i = ?`,
      [supplier, i],
    );
    const left = stock.quantity - quantity + (stock.quantity - quantity < 10 ? 91 : 0);
    db.patch(
      'stock',
      { w: supplier, i },
      {
        quantity: left,
        ytd: stock.ytd + quantity,
        orders: stock.orders + 1,
        remote: stock.remote + (supplier === w ? 0 : 1),
      },
    );
    db.put('order_line', {
      w,
      d,
      o,
      n: at + 1,
      i,
      supplier,
      delivered: null,
      quantity,
      amount: quantity * item.price,
      dist: stock.dist,
    });
    shown.push({
      name: item.name,
      left,
      isBrand: item.data.includes('ORIGINAL') && stock.data.includes('ORIGINAL'),
      amount: quantity * item.price,
    });
  }
  const cents = shown.reduce((sum, { amount }) => sum + amount, 0);
  return {
    o,
    last,
    credit,
    lines: shown,
    total: Math.round(cents * (1 - discount / 1e4) * (1 + (warehouse.tax + tax) / 1e4)),
  };
}

function payment(
  db: Writer,
  { w, d, cw, cd, amount, ...named }: Args<'payment'>,
  { id, timeMs }: Context,
) {
  const warehouse = one(db, 'SELECT * FROM warehouse WHERE w = ?', [w]);
  const district = one(db, 'SELECT * FROM district WHERE w = ? AND d = ?', [w, d]);
  const { c, first, last, balance, ytd, payments, credit, data } = customerOf(db, cw, cd, named);
  db.patch('warehouse', { w }, { ytd: warehouse.ytd + amount });
  db.patch('district', { w, d }, { ytd: district.ytd + amount });
  const note =
    credit === 'BC' ? `${c} ${cd} ${cw} ${d} ${w} ${amount} ${data}`.slice(0, 500) : undefined;
  db.patch(
    'customer',
    { w: cw, d: cd, c },
    {
      balance: balance - amount,
      ytd: ytd + amount,
      payments: payments + 1,
      ...(note !== undefined && { data: note }),
    },
  );
  db.put('history', {
    id,
    w,
    d,
    cw,
    cd,
    c,
    at: timeMs,
    amount,
    data: `${warehouse.name}    ${district.name}`,
  });
  return { c, first, last, credit, balance: balance - amount };
}

function delivery(db: Writer, { w, carrier }: Args<'delivery'>, { timeMs }: Context) {
  const delivered: number[] = [];
  for (let d = 1; d <= 10; d++) {
    const o =
      db.get<{ o: number | null }>('SELECT min(o) AS o FROM new_order WHERE w = ? AND d = ?', [
        w,
        d,
      ])?.o ?? null;
    if (o === null) continue;
    const { c } = one(db, 'SELECT c FROM orders WHERE w = ? AND d = ? AND o = ?', [w, d, o]);
    const lines = db.all<Found>(
      'SELECT n, amount FROM order_line WHERE w = ? AND d = ? AND o = ? ORDER BY n',
      [w, d, o],
    );
    const { balance, deliveries } = one(
      db,
      'SELECT balance, deliveries FROM customer WHERE w = ? AND d = ? AND c = ?',
      [w, d, c],
    );
    db.remove('new_order', { w, d, o });
    db.patch('orders', { w, d, o }, { carrier });
    for (const { n } of lines) db.patch('order_line', { w, d, o, n }, { delivered: timeMs });
    db.patch(
      'customer',
      { w, d, c },
      {
        balance: lines.reduce((sum, { amount }) => sum + amount, balance),
        deliveries: deliveries + 1,
      },
    );
    delivered.push(o);
  }
  return delivered;
}

function orderStatus(db: Reader, { w, d, ...named }: Args<'orderStatus'>) {
  const { c, first, last, balance } = customerOf(db, w, d, named);
  const order = db.get<Found>(
    'SELECT o, at, carrier FROM orders WHERE w = ? AND d = ? AND c = ? ORDER BY o DESC LIMIT 1',
    [w, d, c],
  );
  const lines = db.all<Found>(
    'SELECT i, supplier, quantity, amount, delivered FROM order_line WHERE w = ? AND d = ? AND o = ? ORDER BY n',
    [w, d, order?.o ?? 0],
  );
  return { c, first, last, balance, ...order, lines };
}

function stockLevel(db: Reader, { w, d, threshold }: Args<'stockLevel'>) {
  const next = one(db, 'SELECT next_order FROM district WHERE w = ? AND d = ?', [w, d]).next_order;
  return one(
    db,
    `SELECT count(DISTINCT s.i) AS n FROM order_line l CROSS JOIN stock s
    WHERE l.w = ? AND l.d = ? AND l.o >= ? AND l.o < ? AND s.w = l.w AND s.i = l.i AND s.quantity < ?`,
    [w, d, next - 20, next, threshold],
  ).n;
}

const shapeOf = (columns: readonly Column[]) =>
  Object.fromEntries(
    columns.map(({ name, isText, isNullable }) => [
      name,
      isText ? z.string() : isNullable ? int.nullable() : int,
    ]),
  );

export const tpcc = defineService({
  name: 'tpcc',
  tables: Object.fromEntries(
    Object.entries(TABLES).map(([name, { key, columns, indexes }]) => [
      name,
      { ordering: 'forced', key: shapeOf(key), columns: shapeOf(columns), indexes },
    ]),
  ) as never,
  seed(db) {
    for (const [name, row] of firstRows()) (db as unknown as Writer).put(name, row);
  },
  queries: {
    orderStatus: { args: ARGS.orderStatus, run: orderStatus },
    stockLevel: { args: ARGS.stockLevel, run: stockLevel },
    report: { args: z.object({}), limits: { queryMs: 120_000 }, run: (db) => db.all<Row>(REPORT) },
  },
  updates: {
    newOrder: {
      ordering: 'forced',
      args: ARGS.newOrder,
      apply: (db, args, context) => newOrder(db as unknown as Writer, args, context),
    },
    payment: {
      ordering: 'forced',
      args: ARGS.payment,
      apply: (db, args, context) => payment(db as unknown as Writer, args, context),
    },
    delivery: {
      ordering: 'forced',
      args: ARGS.delivery,
      apply: (db, args, context) => delivery(db as unknown as Writer, args, context),
    },
  },
});
