/** A shop's counter whose predicted updates number orders, book seats and create workspaces, and its offline pages. */

import { z } from 'zod';
import { refuse } from '../../src/base/refusal.js';
import { defineService } from '../../src/engine/service/define.js';
import type { Database } from '../../src/platform/ports/database.js';
import type { QueryState, QueueOptions } from '../../src/offline/api.js';
import { RowScene } from './scene.js';

const [ws, text, int] = [z.string(), z.string(), z.int()];
const [causal, forced] = [{ ordering: 'causal' }, { ordering: 'forced' }] as const;
const predicted = { ...forced, predict: true } as const;

/** Counts the runs of the updates that read. */
export const runs = { count: 0 };

function read<Row = { n: number }>(db: Database, sql: string, ...params: (string | number)[]) {
  runs.count++;
  return db.get<Row>(sql, params);
}

const isIn = (db: Database, name: unknown, user: string): boolean =>
  /^w\d*$/.test(String(name)) ||
  db.get('SELECT 1 FROM members WHERE ws = ? AND user = ?', [String(name), user]) !== undefined;

const isBooked = (db: Database, name: string, seat: number): boolean =>
  read(db, 'SELECT 1 FROM seats WHERE ws = ? AND seat = ?', name, seat) !== undefined;

type Row = Record<string, string | number>;

const all = (table: string) => ({
  args: z.object({ ws }),
  run: (db: Database, args: { ws: string }) =>
    db.all<Row>(`SELECT * FROM ${table} WHERE ws = ?`, [args.ws]),
});

/** Version 2 renames the table of orders. */
export function counterOf(version: 1 | 2) {
  const orders = (version === 1 ? 'orders' : 'bills') as 'orders';
  const lastOrder = (db: Database, name: string): number =>
    read(db, `SELECT coalesce(max(n), 0) AS n FROM ${orders} WHERE ws = ?`, name)?.n ?? 0;
  const orderTable = { key: { ws, n: int }, columns: { user: text, cents: int.default(0) } };
  const found = (db: Database, name: string): boolean =>
    read(db, 'SELECT 1 FROM members WHERE ws = ?', name) !== undefined;
  return defineService({
    name: 'counter',
    version,
    migrations: version === 1 ? {} : { 2: 'ALTER TABLE orders RENAME TO bills' },
    tables: {
      [orders]: orderTable,
      members: { ordering: 'forced', key: { ws, user: text } },
      lines: { key: { ws, n: int, id: text }, removeBy: [['ws', 'n']] },
      seats: { key: { ws, seat: int }, columns: { user: text, meal: text.default('fish') } },
      bags: { key: { ws, seat: int, id: text } },
      totals: { key: { ws, item: text }, columns: { sold: int, label: text.default('') } },
      notes: { key: { ws, id: text }, columns: { body: text } },
      owned: { key: { user: text, ws } },
      rates: { key: { currency: text }, columns: { rate: int } },
    },
    scopes: {
      ofWs: {
        by: ['ws'],
        tables: [orders, 'members', 'lines', 'seats', 'bags', 'totals', 'notes'],
        queries: ['orders', 'seats', 'notes'],
        allow: (db, key, { user }) => isIn(db, key['ws'], user),
      },
      ofUser: { by: ['user'], tables: ['owned'], queries: [], allow: () => true },
      allRates: { by: [], tables: ['rates'], queries: ['rates'], allow: () => true },
    },
    authorize: (db, { operation, args, user }) =>
      operation !== 'guardedNote' || isIn(db, args['ws'], user) ? undefined : refuse('no member'),
    queries: {
      orders: all(orders),
      seats: all('seats'),
      notes: all('notes'),
      lines: all('lines'),
      bags: all('bags'),
      totals: all('totals'),
      rates: { args: z.object({ ws }), run: (db) => db.all<Row>('SELECT * FROM rates') },
      owned: {
        args: z.object({ ws }),
        needs: (_, { user }) => [{ ofUser: { user } }],
        run: (db, _, { user }) => db.all<Row>('SELECT ws FROM owned WHERE user = ?', [user]),
      },
      both: {
        args: z.object({ ws }),
        needs: (key) => [{ ofWs: key }, { allRates: {} }],
        run: all('notes').run,
      },
    },
    updates: {
      create: {
        ...predicted,
        args: z.object({ ws }),
        creates: (key) => [{ ofWs: key }],
        apply(db, key, { user }) {
          if (found(db, key.ws)) return refuse('taken');
          db.put('owned', { ...key, user });
          return db.put('members', { ...key, user });
        },
      },
      createQuietly: {
        ...forced,
        args: z.object({ ws }),
        creates: (key) => [{ ofWs: key }],
        apply: (db, key, { user }) =>
          found(db, key.ws) ? 'taken' : db.put('members', { ...key, user }),
      },
      createWrongly: {
        ...causal,
        args: z.object({ ws }),
        // @ts-expect-error The scope has another name.
        creates: (key) => [{ ofWorkspace: key }],
        apply: () => {},
      },
      leave: {
        ...forced,
        args: z.object({ ws }),
        apply: (db, key, { user }) => db.remove('members', { ...key, user }),
      },
      open: {
        ...predicted,
        args: z.object({ ws, guests: int.default(1) }),
        apply: (db, args, { user }) =>
          db.put(orders, { ws: args.ws, user, n: lastOrder(db, args.ws) + 1 }),
      },
      price: {
        ...causal,
        args: z.object({ ws, n: int, cents: int }),
        apply: (db, { cents, ...key }) => db.patch(orders, key, { cents }),
      },
      /** Its argument has another form than the key. */
      tip: {
        ...forced,
        args: z.object({ ws, order: text }),
        apply(db, args) {
          const key = { ws: args.ws, n: Number(args.order.slice('R-'.length)) };
          const sql = `SELECT cents AS n FROM ${orders} WHERE ws = ? AND n = ?`;
          const row = read(db, sql, key.ws, key.n);
          return row ? db.patch(orders, key, { cents: row.n + 1 }) : refuse('no such order');
        },
      },
      priceLatest: {
        ...predicted,
        args: z.object({ ws, cents: int }),
        apply: (db, args) =>
          db.patch(orders, { ws: args.ws, n: lastOrder(db, args.ws) }, { cents: args.cents }),
      },
      line: {
        ...causal,
        args: z.object({ ws, n: int }),
        apply: (db, key, { id }) => db.put('lines', { ...key, id }),
      },
      clear: {
        ...causal,
        args: z.object({ ws, n: int }),
        apply: (db, key) => db.removeAll('lines', key),
      },
      book: {
        ...predicted,
        args: z.object({ ws, seat: int, guests: int.default(1), isQuiet: z.boolean().optional() }),
        apply(db, { ws: name, seat, isQuiet }, { user }) {
          if (isBooked(db, name, seat)) return isQuiet ? 'taken' : refuse('taken');
          return db.put('seats', { ws: name, seat, user });
        },
      },
      free: {
        ...causal,
        args: z.object({ ws, seat: int }),
        apply: (db, key) => db.remove('seats', key),
      },
      bag: {
        ...causal,
        args: z.object({ ws, seat: int }),
        apply: (db, key, { id }) => db.put('bags', { ...key, id }),
      },
      meals: {
        ...causal,
        args: z.object({ ws, seats: z.array(int) }),
        apply(db, args) {
          for (const seat of args.seats) db.patch('seats', { ws: args.ws, seat }, { meal: 'nuts' });
        },
      },
      sell: {
        ...predicted,
        args: z.object({ ws, item: text, seat: int }),
        apply(db, { seat, ...key }) {
          if (isBooked(db, key.ws, seat)) return refuse('taken');
          const row = read(
            db,
            'SELECT sold AS n FROM totals WHERE ws = ? AND item = ?',
            key.ws,
            key.item,
          );
          return row
            ? db.patch('totals', key, { sold: row.n + 1 })
            : db.put('totals', { ...key, sold: 1 });
        },
      },
      label: {
        ...causal,
        args: z.object({ ws, item: text }),
        apply: (db, key) => db.patch('totals', key, { label: 'new' }),
      },
      note: {
        ...causal,
        args: z.object({ ws, body: text }),
        apply: (db, row, { id }) => db.put('notes', { ...row, id }),
      },
      guardedNote: {
        ...causal,
        args: z.object({ ws, body: text }),
        apply: (db, row, { id }) => db.put('notes', { ...row, id }),
      },
      pay: {
        ...predicted,
        args: z.object({ ws }),
        apply(db, key, { id }) {
          const rate = read(db, "SELECT rate AS n FROM rates WHERE currency = 'USD'")?.n;
          db.put('notes', { ...key, id, body: `rate ${rate}` });
        },
      },
      rate: {
        ...causal,
        args: z.object({ ws, rate: int }),
        apply: (db, { rate }) => db.put('rates', { currency: 'USD', rate }),
      },
    },
  });
}

export const COUNTER = counterOf(1);

export const playCounter = (test: (rows: RowScene) => Promise<void>) => (): Promise<void> =>
  RowScene.playIn({ service: COUNTER }, async (rows) => {
    await rows.update('rate', { rate: 2 });
    await test(rows);
  });

type PageInit = Parameters<RowScene['open']>[0] & { readonly ws?: string };

/** Opens Ann's tab, waits for the answers of these queries, and goes offline. */
export async function openCounter(rows: RowScene, queries: string[], init: PageInit = {}) {
  const { ws: name = 'w' } = init;
  const page = await rows.open(init);
  const shown = queries.map((query) => page.watch(query, { ws: name }));
  for (const states of shown) await rows.answered(states);
  page.tab.goOffline();
  const status = () => page.store.status.get();
  return {
    ...page,
    states: (at = 0) => shown[at] as QueryState[],
    value: (at = 0) => shown[at]?.at(-1)?.value as Record<string, unknown>[],
    call: (operation: string, args = {}, options?: QueueOptions) =>
      page.store.update(operation, { ws: name, ...args }, options),
    failed: () => status().failed,
    /** Goes online, and returns the operations of the failed updates once none is pending. */
    async send() {
      page.tab.goOnline();
      await rows.scene.becomes('an empty outbox', () => status().pending.length === 0, 600_000);
      return status().failed.map(({ operation }) => operation);
    },
  };
}

/** Returns one column of the cluster's answer. */
export const columnOf = async (rows: RowScene, query: string, column: string, args = {}) =>
  ((await rows.query(query, args)) as Record<string, unknown>[]).map((row) => row[column]);
