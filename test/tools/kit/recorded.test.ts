/** Both tests of a service, with recorded writes. */

import { expect } from 'chai';
import * as z from 'zod';
import type { Random } from '../../../src/base/random.js';
import { defineService, refuse, type Service } from '../../../src/index.js';
import { playService } from '../../../lab/own-service/play.js';
import { checkConvergence } from '../../../src/tools/kit/check-convergence.js';
import type { PromisesOf } from '../../../src/tools/kit/workload.js';
import { limitingCalls } from '../../../src/tools/kit/time-limit.js';

interface Build {
  readonly version?: number;
  readonly migrations?: Record<number, string>;
  readonly logs?: 'call' | 'writes';
  readonly amount?: () => number;
  readonly price?: () => number;
  readonly usesSql?: boolean;
}

const args = z.object({ item: z.string() });

const shop = ({
  amount = () => 1,
  price = () => 1,
  usesSql,
  logs = 'writes',
  ...header
}: Build = {}): Service =>
  defineService({
    name: 'shop',
    ...header,
    tables: { items: { key: args.shape, counters: ['sold'] } },
    schema: { forced: 'CREATE TABLE bills (id TEXT PRIMARY KEY, cents INTEGER) WITHOUT ROWID' },
    queries: {
      rows: {
        anonymous: true,
        args: z.object({ table: z.enum(['items', 'bills']) }),
        run: (db, { table }) => db.all(`SELECT 1 FROM ${table}`).length,
      },
    },
    updates: {
      sell: {
        ordering: 'causal',
        logs,
        args,
        apply(db, key) {
          if (usesSql) db.get('SELECT 1');
          db.ensure('items', { item: 'tea' });
          db.add('items', key, { sold: amount() });
          db.ensure('items', { item: `bag for ${key.item}` });
        },
      },
      bill: {
        ordering: 'forced',
        args,
        apply(db, { item }, { id }) {
          db.run('INSERT INTO bills VALUES (?, ?)', [id, price()]);
          return item === 'tea' ? null : refuse('unknown');
        },
      },
    },
  });

const workload = (operations = ['sell', 'sell', 'bill'], promises: PromisesOf<Service> = {}) => ({
  histories: 2,
  updates: 10,
  orders: 1,
  promises,
  makeUpdate: (random: Random) => ({
    operation: random.pick(operations),
    args: { item: random.pick(['tea', 'jam']) },
    user: 'ann',
  }),
});

const atMost = (rows: number, table: string): PromisesOf<Service> => ({
  'few rows': (ask) => Number(ask('rows', { table })) <= rows,
});

const reportOf = (test: Promise<unknown>): Promise<string> => test.then(() => 'passed', String);

const TESTS = {
  checkConvergence,
  simulate: (service: Service, load: ReturnType<typeof workload>) => playService(service, load, 1),
};

for (const [name, test] of Object.entries(TESTS)) {
  describe(`${name} with recorded writes`, () => {
    it('keeps no write of a refusal, or of an update that edits a missing row', async () => {
      await test(shop(), workload(undefined, atMost(2, 'items')));
    });

    it('reports SQL in a recorded causal apply', async () => {
      expect(await reportOf(test(shop({ usesSql: true }), workload()))).to.match(
        /apply of .* throws.*logs: 'call'/,
      );
    });

    it('reports a forced apply that throws', async () => {
      const service = shop({ price: () => expect.fail('no price') });
      expect(await reportOf(test(service, workload()))).to.match(/apply of .* throws.*no price/);
    });

    for (const [operation, table] of [
      ['sell', 'items'],
      ['bill', 'bills'],
    ] as const)
      it(`reports a promise that ${operation} breaks`, async () => {
        expect(await reportOf(test(shop(), workload([operation], atMost(0, table))))).to.contain(
          'a promise is broken: few rows',
        );
      });
  });
}

describe('recording in a test', () => {
  const upgrade = (from: Build, to: Build, operations?: string[]): Promise<string> =>
    reportOf(
      checkConvergence(shop({ version: 2, migrations: { 2: '' }, ...to }), {
        ...workload(operations),
        earlier: shop(from),
      }),
    );

  it('accepts a changed apply, and a migration that changes forced rows', async () => {
    const migrations = { 2: 'UPDATE bills SET cents = cents * 100' };
    expect(await upgrade({}, { amount: () => 2, price: () => 7, migrations })).to.equal('passed');
  });

  it('reports a changed apply of a logged call', async () => {
    expect(await upgrade({ logs: 'call' }, { amount: () => 2 }, ['sell'])).to.contain(
      'does not migrate',
    );
  });

  it('records with the new version too', async () => {
    const from = { logs: 'call', usesSql: true } as const;
    expect(await upgrade(from, { usesSql: true }, ['sell'])).to.contain("logs: 'call'");
    expect(await upgrade(from, { usesSql: true, logs: 'call' }, ['sell'])).to.equal('passed');
  });

  it('reports an apply whose retry would make other writes', async () => {
    let calls = 0;
    expect(await reportOf(checkConvergence(shop({ amount: () => ++calls }), workload()))).to.match(
      /not deterministic[^]*first difference is in apply/,
    );
  });

  it('stops an endless apply', async () => {
    const endless = shop({
      amount() {
        for (;;);
      },
    });
    const record = async ({ recording }: Service): Promise<unknown> =>
      recording.record('sell', { item: 'tea' }, { user: '', id: '', stamp: '' });
    expect(await reportOf(limitingCalls(endless, record, 50))).to.contain(
      'apply of sell does not end',
    );
  });
});
