/** A service whose orders schedule their own work. The rows alone say which work must have had an effect. */

import { z } from 'zod';
import type { Scheduling } from '../../../../src/engine/contract/job-definition.js';
import { defineService, type Service } from '../../../../src/engine/service/define.js';
import type { Database } from '../../../../src/platform/ports/database.js';
import type { ApplyContext } from '../../../../src/engine/contract/contract.js';
import type { MergedDatabase } from '../../../../src/engine/contract/table-definition.js';

export const KINDS = ['mail', 'settle', 'cancel'] as const;

export interface Order {
  readonly id: string;
  readonly key: string;
  readonly kind: (typeof KINDS)[number];
  readonly user: string;
  readonly settledBy: string;
  readonly effects: number;
}

const text = z.string();
const ofOrder = z.object({ id: text });
const order = z.object({ key: text, kind: z.enum(KINDS), afterMs: z.int() });

const tables = {
  orders: {
    key: { id: text },
    columns: { key: text, kind: text, user: text, settledBy: text.default('') },
    counters: ['effects'],
  },
  latest: { key: { key: text }, columns: { id: text } },
  ticks: { key: { atMs: z.int() }, counters: ['effects'] },
} as const;

type Db = MergedDatabase<typeof tables> & Scheduling<Record<string, typeof ofOrder>>;

/** Build 1 has no jobs, build 2 adds them, and build 3 renames the job. */
export function ordersService(build: 1 | 2 | 3): Service {
  if (build === 1) return defineService({ name: 'orders', tables, queries: {}, updates: {} });
  const mail = build === 2 ? 'mail' : 'letter';
  const apply = (
    given: unknown,
    { key, kind, afterMs }: z.output<typeof order>,
    context: ApplyContext,
  ): void => {
    const { id, user } = context;
    const db = given as Db;
    db.put('orders', { id, key, kind, user });
    db.put('latest', { key, id });
    if (kind === 'cancel') db.unschedule(key);
    else db.schedule(kind === 'mail' ? mail : kind, { id }, { key, afterMs });
  };
  return defineService({
    name: 'orders',
    version: 2,
    migrations: { 2: '' },
    tables,
    jobs: {
      [mail as 'mail']: { args: ofOrder, concurrency: 4, formerNames: build === 3 ? ['mail'] : [] },
      ping: { args: z.object({}) },
    },
    schedules: { minutely: { cron: '* * * * *', run: 'ping' } },
    queries: {},
    updates: {
      place: { ordering: 'causal', args: order, apply },
      placeForced: { ordering: 'forced', args: order, apply },
      settle: {
        internal: true,
        ordering: 'forced',
        args: ofOrder,
        apply(db, key, { user }) {
          db.patch('orders', key, { settledBy: user });
          db.add('orders', key, { effects: 1 });
        },
      },
      tick: {
        internal: true,
        ordering: 'forced',
        args: z.object({ atMs: z.int() }),
        apply(db, key) {
          db.ensure('ticks', key);
          db.add('ticks', key, { effects: 1 });
        },
      },
    },
  });
}

/** Lists the orders with the wrong number of effects. `keysOf` returns the idempotency keys of an order's mails. */
export function wrongEffectsIn(
  db: Database,
  keysOf: (id: string) => ReadonlySet<string>,
): string[] {
  const orders = db.all<Order>('SELECT * FROM orders');
  const latest = new Set(db.all<{ id: string }>('SELECT id FROM latest').map(({ id }) => id));
  const wrong = orders.flatMap((each) => {
    const { id, kind, effects, user, settledBy } = each;
    const keys = keysOf(id).size;
    if (effects > 1) return `TWICE: ${kind} ${id} has taken effect ${effects} times`;
    if (effects === 0 && kind !== 'cancel' && latest.has(id))
      return `LOST: ${kind} ${id} has not taken effect`;
    if (effects === 1 && settledBy !== user) return `USER: ${id} of ${user} ran as ${settledBy}`;
    const isRight = kind === 'mail' && effects === 1 ? keys === 1 : keys <= 1;
    return isRight ? [] : `KEYS: the mails of ${id} have ${keys} idempotency keys`;
  });
  const ticks = db.all<{ effects: number }>('SELECT effects FROM ticks');
  if (ticks.length === 0) wrong.push('LOST: the schedule has never run');
  if (ticks.some(({ effects }) => effects !== 1))
    wrong.push('TWICE: a run of the schedule counts twice');
  return wrong;
}
