/** The convergence kit finds what differs between machines, and names the schema or statement. */

import { expect } from 'chai';
import { z } from 'zod';
import { SeededRandom } from '../../../src/base/random.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { refuse } from '../../../src/base/refusal.js';
import type { Update } from '../../../src/engine/contract/contract.js';
import { convergenceProperty, type RandomUpdate } from '../../../src/tools/kit/convergence/kit.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { checkConvergence } from '../../../src/testing.js';
import { ProcessEnvironment } from '../../../src/tools/kit/environment.js';
import { sourceOf } from '../../engine/support.js';

const INSERT = 'INSERT INTO sales VALUES (?, ?)';
const FIRST_SHELF = 'SELECT name FROM shelves LIMIT 1';

/** A till with the one update `sell`. */
function till(update: Partial<Update>, tables: TableDefinitions = {}): Service {
  const sell: Update = {
    ...{ about: '', anonymous: true, ordering: 'causal', logs: 'call', args: z.object({}) },
    apply: (db, args, { id }) => void db.run(INSERT, [id, JSON.stringify(args)]),
  };
  return defineService({
    ...{ name: 'till', version: 1, queries: {}, tables },
    schema: {
      causal: `CREATE TABLE sales (id TEXT PRIMARY KEY, note) WITHOUT ROWID;
        CREATE TABLE shelves (name TEXT PRIMARY KEY) WITHOUT ROWID`,
    },
    seed: (db) => void db.run("INSERT INTO shelves VALUES ('a'), ('b')"),
    updates: { sell: { ...sell, ...update } },
  });
}

/** A till that notes `value()` with each sale. */
const noting = (value: () => string | number): Service =>
  till({ apply: (db, _, { id }) => void db.run(INSERT, [id, value()]) });

const workload = (args: () => RandomUpdate['args'] = () => ({})) => ({
  ...{ histories: 2, updates: 6, source: sourceOf({}) },
  makeUpdate: () => ({ operation: 'sell', args: args() }),
});

const reportOn = (service: Service, args?: () => RandomUpdate['args']): Promise<string> =>
  checkConvergence(service, workload(args)).then(
    () => 'nothing found',
    (error: Error) => `${error.name}: ${error.message}`,
  );

const putting = (column: z.ZodType, row: () => object = () => ({})): Service =>
  till(
    {
      apply: (db, _, { id }) =>
        void Reflect.apply(Reflect.get(db, 'put') as () => void, db, ['bills', { id, ...row() }]),
    },
    { bills: { key: { id: z.string() }, columns: { code: column } } },
  );

describe('checkConvergence, on what differs between replicas', function () {
  this.timeout(60_000);
  let calls = 0;
  const faults: Record<string, readonly [service: () => Service, ...words: string[]]> = {
    'a check that depends on the order of rows': [
      () =>
        till({ check: (db) => (db.get(FIRST_SHELF)?.['name'] === 'a' ? undefined : refuse('no')) }),
      'give different results when SQLite returns',
      'the first difference is in check of #',
    ],
    'a check that throws': [
      () => till({ check: (db) => void db.get('SELECT nmae FROM shelves') }),
      'check of #',
      'no such column: nmae',
    ],
    'the time since the start of the process': [
      () => noting(() => Math.floor(performance.now() / 86_400_000)),
      'different state at a later time\n',
      `passes other values to this statement`,
      INSERT,
    ],
    'the local date': [
      () => noting(() => new Date(Date.UTC(2026, 0, 1, 11)).getDate()),
      'different state in the time zone UTC',
    ],
    "a counter in an argument's schema": [
      () =>
        till({
          args: z.object({
            n: z
              .any()
              .optional()
              .transform(() => calls++),
          }),
        }),
      'a replica rejects the arguments of #',
      'the args schema of sell generates another value for n',
    ],
    "a local date in an argument's schema": [
      () => till({ args: z.object({ day: z.int().default(() => new Date().getDate()) }) }),
      'in the time zone UTC',
      'the first difference is in the schema of argument day of sell',
    ],
    'a random id in apply': [
      () => noting(() => crypto.randomUUID()),
      'in the same order end in different states',
      'passes other values to this statement',
    ],
    "a counter in a column's schema": [
      () =>
        putting(
          z.int().overwrite((n) => (n === 7 ? calls++ : n)),
          () => ({ code: 7 }),
        ),
      'in the schema of bills.code',
    ],
  };
  for (const [fault, [service, ...words]] of Object.entries(faults)) {
    it(`finds ${fault}`, async () => {
      const report = await reportOn(service());
      for (const part of ['ConvergenceError', ...words]) expect(report).to.contain(part);
    });
  }

  it('accepts generated defaults, and the clock and Math.random in schemas and apply', async () => {
    const args = z.object({
      id: z.string().default(() => crypto.randomUUID()),
      since: z.int().refine((ms) => ms <= Date.now() && ms > Date.now() - 60_000),
      at: z.int().default(() => Date.now()),
      cents: z.number().transform((euros) => euros * 100),
    });
    const service = till({
      args,
      apply(db, given, { id }) {
        expect(given['cents']).to.equal(200);
        db.run(INSERT, [id, JSON.stringify([given, new Date(), Math.random()])]);
      },
    });
    const report = await reportOn(service, () => ({ since: Date.now(), cents: 2 }));
    expect(report).to.equal('nothing found');
  });

  it('accepts a check that reads the clock, and leaves the clock and the time zone as they were', async () => {
    const state = (): unknown[] => [
      Date,
      Date.now,
      Reflect.get(performance, 'now'),
      process.env['TZ'],
      new Date(0).getHours(),
    ];
    const [before, untilMs] = [state(), Date.now() + 3_600_000];
    const service = till({ check: () => (Date.now() < untilMs ? undefined : refuse('closed')) });
    expect(await reportOn(service)).to.equal('nothing found');
    expect(state()).to.deep.equal(before);
  });

  it('rejects a seed that writes after an await, as a replica does', async () => {
    const seed: (db: Database) => unknown = async (db) =>
      db.run('INSERT INTO shelves VALUES (?)', [await Promise.resolve('a')]);
    const service = defineService({ ...inputOfService(till({})), seed });
    expect(await reportOn(service)).to.match(/seed of the service till failed.*remove async/);
  });

  const ENDLESS =
    'WITH RECURSIVE c (i) AS (SELECT 1 UNION ALL SELECT i FROM c) SELECT count(*) FROM c';
  const endless: Record<string, Partial<Update>> = {
    check: { check: (db) => void db.get(ENDLESS) },
    apply: {
      apply() {
        for (;;);
      },
    },
  };
  for (const [stage, update] of Object.entries(endless)) {
    it(`names an endless ${stage}`, async () => {
      const [service, RealDate] = [till(update), Date];
      const environment = await ProcessEnvironment.open([service], 400);
      const database = environment.databaseFor(service);
      expect(() =>
        convergenceProperty(service, {
          ...workload(),
          database,
          environment,
          random: new SeededRandom(1),
        }),
      ).to.throw(`till: ${stage} of #1 does not end\n  #1 sell {}`);
      environment.close();
      expect(Date).to.equal(RealDate);
    });
  }
});
