/** A service whose amounts are converted twice. Every version is called in cents, and answers in cents. */

import { z } from 'zod';
import { defineService, type Service } from '../../../../src/engine/service/define.js';
import type { Database } from '../../../../src/platform/ports/database.js';

export const LAST_VERSION = 4;
/** From this version on, a payment has a note. */
export const NOTE_VERSION = 2;
/** What a payment without an amount costs. */
export const USUAL_CENTS = 150;

const MIGRATIONS = [
  '',
  `ALTER TABLE payments CONVERT amount FROM REAL DEFAULT 1.5 TO INTEGER USING round(amount * 100) ELSE 0`,
  `ALTER TABLE payments CONVERT amount FROM INTEGER DEFAULT 150 TO INTEGER USING amount * 10 ELSE 0;
   ALTER TABLE payments RENAME COLUMN amount TO mills`,
];

export interface Payment {
  readonly id: string;
  readonly cents: number;
  /** Absent in the first version. */
  readonly note?: string;
}

export type GuestTab = { readonly id: string; readonly guest: string };

/** The stored unit is the euro, then the cent, and then a tenth of a cent. */
const unitOf = (version: number) => ({
  column: version < LAST_VERSION ? 'amount' : 'mills',
  perEuro: version < 3 ? 1 : version < LAST_VERSION ? 100 : 1000,
});

export function paymentsIn(db: Database, version: number): Payment[] {
  const { column, perEuro } = unitOf(version);
  const note = version < NOTE_VERSION ? '' : ', note';
  return db.all<Payment>(
    `SELECT id, round(${column} * 100.0 / ${perEuro}, 3) AS cents${note} FROM payments ORDER BY id`,
  );
}

export function paymentsService(version: number): Service {
  const { column, perEuro } = unitOf(version);
  const stored = (cents: number): number => (cents * perEuro) / 100;
  const amount = (perEuro === 1 ? z.number() : z.int()).default(stored(USUAL_CENTS));
  const [id, note] = [z.string(), z.string().default('')];
  const change = z.object({ id, cents: z.int() });
  const opening = {
    ordering: 'forced',
    predict: true,
    args: z.object({ guest: z.string() }),
  } as const;
  return defineService({
    ...{ name: 'payments', version },
    migrations: Object.fromEntries(
      MIGRATIONS.slice(0, version - 1).map((sql, at) => [at + 2, sql]),
    ),
    tables: {
      payments: {
        key: { id },
        columns: { [column]: amount, ...(version >= NOTE_VERSION && { note }) } as Record<
          string,
          z.ZodOptional
        >,
      },
      tabs: { key: { id }, columns: { guest: z.string() }, indexes: [['guest']] },
      orders: { key: { tab: id, id } },
    },
    scopes: {
      all: { by: [], tables: ['payments'], queries: ['list'], allow: () => true },
      // The payments make a page translate this scope too.
      floor: {
        by: [],
        tables: ['payments', 'tabs', 'orders'],
        queries: ['tabs'],
        allow: () => true,
      },
    },
    queries: {
      list: { args: z.object({}), run: (db) => paymentsIn(db, version) },
      tabs: {
        args: z.object({}),
        run: (db) => db.all<GuestTab>('SELECT id, guest FROM tabs ORDER BY id'),
      },
    },
    updates: {
      upsertTab: {
        ...opening,
        apply: (db, { guest }, { id }) => db.upsert('tabs', { id, guest }, { by: ['guest'] }),
      },
      findOrOpenTab: {
        ...opening,
        apply(db, { guest }, { id }) {
          if (!db.get('SELECT 1 FROM tabs WHERE guest = ?', [guest])) db.put('tabs', { id, guest });
        },
      },
      order: {
        ordering: 'causal',
        args: z.object({ tab: id }),
        apply: (db, { tab }, { id }) => db.put('orders', { tab, id }),
      },
      pay: {
        ordering: 'causal',
        args: z.object({ id, cents: z.int().optional() }),
        apply: (db, { id, cents }) =>
          db.put('payments', {
            id,
            ...(cents !== undefined && { [column]: stored(cents) }),
          }),
      },
      correct: {
        ordering: 'causal',
        args: change,
        apply: (db, { id, cents }) => db.patch('payments', { id }, { [column]: stored(cents) }),
      },
      settle: {
        ordering: 'forced',
        args: change,
        apply: (db, { id, cents }) => db.patch('payments', { id }, { [column]: stored(cents) }),
      },
      annotate: {
        ordering: 'causal',
        args: z.object({ id, note: z.string() }),
        apply: (db, { id, note }) => db.patch('payments', { id }, { note }),
      },
    },
  });
}
