/**
 * Generated services: `defineService` refuses the definition, or each acknowledged update has one effect at every
 * replica, also after a replay (rules A19, A24 and A26).
 */

import { randomUUID } from 'node:crypto';
import { setImmediate as settled } from 'node:timers/promises';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import { World } from '../../../lab/sim/world.js';
import { HearsayError } from '../../../src/base/errors.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { refuse } from '../../../src/base/refusal.js';
import type { ApplyContext } from '../../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { containLeftovers } from '../../../src/engine/execution/leftovers.js';
import { guardOwnProcess } from '../../../src/engine/environment/process-guard.js';
import { expectFoundable } from '../../../src/engine/service/founding.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { REALMS } from '../../base/realms.js';

const RUNS = 32;
const REPLICAS = ['rm-1', 'rm-2', 'rm-3'];
const BARCODE = 5_012_345_678_900;
/** A timely deadline outlasts its call, and has passed when the replicas replay. */
const DEADLINE_MS = 10_000;

const SKIP = { ifMissing: 'skip' } as const;

let counter = 0;

/** As a package keeps them from its import. */
const [keptRandom, keptNow] = [Math.random.bind(Math), Date.now.bind(Date)];
const SECONDS = new Intl.DateTimeFormat('en-US', { timeStyle: 'medium', timeZone: 'UTC' });

const GENERATORS = {
  uuid: () => randomUUID(),
  counter: () => `number ${counter++}`,
  clock: () => `time ${Date.now()}`,
  chance: () => `chance ${Math.random()}`,
  keptChance: () => `kept chance ${keptRandom()}`,
};

/** Schemas of the argument `tag`. */
const TAGS = {
  default: (generate: () => string) => z.string().default(generate),
  fill: (generate: () => string) =>
    z
      .string()
      .optional()
      .transform((tag) => tag ?? generate()),
  replace: (generate: () => string) => z.string().default('').transform(generate),
};

const escape = (text: string): string => text.replaceAll('&', '&amp;');

/** Schemas of the argument or column `note`. Each turns `R&D` into `R&amp;D`, and only the last keeps that result. */
const NOTES = {
  pipe: z.string().transform(escape).pipe(z.string()),
  overwrite: z.string().overwrite(escape),
  codec: z.codec(z.string(), z.string(), { decode: escape, encode: (text) => text }),
  idempotent: z.string().overwrite((text) => text.replaceAll(/&(?!amp;)/g, '&amp;')),
};

/** Defaults of the column `made`. */
const DEFAULTS = { constant: 'constant', clock: GENERATORS.clock, uuid: GENERATORS.uuid };

/** Each statement yields the value that `apply` stores. None reads a row that another update writes. */
const STATEMENTS = {
  day: (db, { timeMs }) => db.get('SELECT ? / 86400000 AS day', [timeMs]),
  barcode: (db, { id }, table) => {
    db.run(`INSERT INTO ${table} VALUES (?, ?)`, [`${id} barcode`, BARCODE]);
    return db.all(`SELECT value FROM ${table} WHERE id = ?`, [`${id} barcode`]);
  },
  returning: (db, { id }, table) =>
    db.get(`INSERT INTO ${table} VALUES (?, 'a') RETURNING value`, [`${id} returning`]),
  returningCount: (db, { id }, table) =>
    db.run(`INSERT INTO ${table} VALUES (?, 'a'), (?, 'b') RETURNING id`, [`${id} a`, `${id} b`]),
  date: (db, { timeMs }) => db.get("SELECT date(? / 1000, 'unixepoch') AS day", [timeMs]),
  now: (db) => db.get("SELECT strftime('%f', 'now') AS seconds"),
  jsonEach: (db) => db.all('SELECT value FROM json_each(?)', ['[3, 1, 2]']),
  radians: (db, { random }) => db.get('SELECT radians(?) AS angle', [random() * 360]),
  like: (db, { id }) => db.get("SELECT ? LIKE 'CLIENT_%' AS matches", [id]),
  limit: (db, { id }, table) => {
    db.run(`INSERT INTO ${table} VALUES (?, 'z'), (?, 'y')`, [`${id} y`, `${id} z`]);
    return db.get(`SELECT value FROM ${table} WHERE id IN (?, ?) LIMIT 1`, [`${id} y`, `${id} z`]);
  },
} satisfies Record<string, (db: Database, context: ApplyContext, table: string) => unknown>;

/** Further values that `apply` stores. */
const READINGS = { keptRandom, keptNow, formatter: () => SECONDS.format() };

function fail(): never {
  throw new Error('the mail server is down');
}

const sendMail = (): Promise<never> => Promise.resolve().then(fail);

/** Each leaves work behind that fails, if need be by its use of `db`. */
const LEFTOVERS = {
  promise: () => void sendMail(),
  timer: () => void setImmediate(() => void sendMail()),
  handler() {
    const target = new EventTarget();
    target.addEventListener('sent', fail);
    target.dispatchEvent(new Event('sent'));
  },
  keptDb: (db, table) => void setImmediate(() => db?.run(`DELETE FROM ${table}`) ?? fail()),
} satisfies Record<string, (db: Database | null, table: string) => void>;

const keysOf = <Key extends string>(record: Record<Key, unknown>) => Object.keys(record) as Key[];
const rarely = fc.constantFrom(false, false, false, false, true);

const aPlan = fc.record({
  hasRowid: rarely,
  tag: fc.constantFrom('default', 'default', 'fill', 'fill', 'replace'),
  generator: fc.constantFrom(...keysOf(GENERATORS)),
  refined: fc.subarray(['argument', 'column']),
  columnDefault: fc.constantFrom('constant', 'constant', 'clock', 'clock', 'clock', 'uuid'),
  writes: fc.shuffledSubarray(['put', 'ensure', 'patch', 'add', 'removeAll']),
  note: fc.constantFrom(...keysOf(NOTES)),
  transformed: fc.constantFrom('argument', 'argument', 'column', 'column', 'both'),
  causal: fc.shuffledSubarray(keysOf(STATEMENTS), { maxLength: 3 }),
  forced: fc.shuffledSubarray(keysOf(STATEMENTS), { maxLength: 3 }),
  readings: fc.shuffledSubarray(keysOf(READINGS)),
  leftover: fc.constantFrom(null, ...keysOf(LEFTOVERS)),
  leftBy: fc.constantFrom('apply', 'apply', 'check', 'schema'),
  hasCheck: fc.boolean(),
  slowAt: fc.constantFrom(null, null, ...REPLICAS),
});

const aCall = fc.record({
  ordering: fc.constantFrom('causal', 'forced'),
  key: fc.constantFrom('a', 'ab', 'b'),
  tag: fc.constantFrom(undefined, undefined, 'given'),
  note: fc.constantFrom(undefined, 'R&D', 'other note'),
  isLate: rarely,
  isUnwanted: rarely,
  realm: fc.constantFrom(...keysOf(REALMS)),
});

type ValueOf<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never;
type Plan = ValueOf<typeof aPlan>;
type Call = ValueOf<typeof aCall>;

function serviceOf(plan: Plan): Service {
  const leave = (part: Plan['leftBy'], db: Database | null, ordering = 'causal'): true => {
    if (plan.leftover !== null && plan.leftBy === part)
      LEFTOVERS[plan.leftover](db, `${ordering}_counts`);
    return true;
  };
  const deadline = (place: string) =>
    plan.refined.includes(place) ? z.number().refine((ms) => ms > Date.now()) : z.number();
  const args = z.object({
    call: z.int(),
    key: z.string(),
    tag: TAGS[plan.tag](GENERATORS[plan.generator]),
    note: (plan.transformed === 'column' ? z.string() : NOTES[plan.note]).optional(),
    due: deadline('argument'),
    isUnwanted:
      plan.leftBy === 'schema' ? z.boolean().refine(() => leave('schema', null)) : z.boolean(),
  });
  type Args = z.output<typeof args>;

  const suffix = plan.hasRowid ? '' : 'WITHOUT ROWID';
  const schemaOf = (ordering: string) => `
    CREATE TABLE ${ordering}_counts (call INTEGER PRIMARY KEY, n INTEGER) WITHOUT ROWID;
    CREATE TABLE ${ordering}_values (id TEXT PRIMARY KEY, value TEXT) ${suffix}`;

  function runSql(ordering: Call['ordering'], db: Database, given: Args, context: ApplyContext) {
    db.run(`INSERT INTO ${ordering}_counts VALUES (?, 1) ON CONFLICT DO UPDATE SET n = n + 1`, [
      given.call,
    ]);
    const table = `${ordering}_values`;
    const values = plan[ordering].map((name) => STATEMENTS[name](db, context, table));
    const readings = plan.readings.map((name) => READINGS[name]());
    const stored = JSON.stringify([given, values, readings]);
    db.run(`INSERT INTO ${table} VALUES (?, ?)`, [context.id, stored]);
    leave('apply', db, ordering);
    spend((replica) => (replica === plan.slowAt ? 5 * LIMITS.applyMs : 0));
    return null;
  }

  const check = (db: Database, { isUnwanted }: Args) =>
    leave('check', db) && isUnwanted ? refuse('unwanted') : undefined;
  const common = { about: 'Writes', args, ...(plan.hasCheck ? { check } : {}) };
  const made = DEFAULTS[plan.columnDefault];

  return defineService({
    name: 'generated',
    version: 1,
    schema: { causal: schemaOf('causal'), forced: schemaOf('forced') },
    tables: {
      items: {
        key: { group: z.string(), key: z.string() },
        removeBy: [['group']],
        columns: {
          tag: z.string(),
          note: (plan.transformed === 'argument' ? z.string() : NOTES[plan.note]).optional(),
          due: deadline('column'),
          made: z.string().default(made as string),
        },
        counters: ['hits'],
      },
    },
    queries: {},
    updates: {
      causal: {
        ...common,
        ordering: 'causal',
        logs: 'call',
        apply(db, given, context) {
          const { key, tag, note, due } = given;
          const group = key.charAt(0);
          runSql('causal', db, given, context);
          for (const write of plan.writes) {
            if (write === 'put') db.put('items', { group, key, tag, note, due });
            else if (write === 'add') db.add('items', { group, key }, { hits: 1 }, SKIP);
            else if (write === 'patch') db.patch('items', { group, key }, { tag, note, due }, SKIP);
            else if (write === 'removeAll') db.removeAll('items', { group });
            else db.ensure('items', { group, key, tag, note, due });
          }
        },
      },
      forced: {
        ...common,
        ordering: 'forced',
        apply: (db, given, context) => runSql('forced', db, given, context),
      },
    },
  });
}

/** Returns null if `defineService` or a new cluster refuses the plan, which needs a documented reason. */
function definedBy(plan: Plan): Service | null {
  const writesNote = plan.writes.some((write) => ['put', 'ensure', 'patch'].includes(write));
  const reasons = [
    ...(plan.columnDefault === 'uuid' ? ['made'] : []),
    ...(plan.hasRowid ? ['WITHOUT ROWID'] : []),
    ...(writesNote && plan.transformed === 'both' && plan.note !== 'idempotent'
      ? ['items.note']
      : []),
  ];
  const foundable = (): Service => {
    const service = serviceOf(plan);
    expectFoundable(service);
    return service;
  };
  if (reasons.length === 0) return foundable();
  expect(foundable).to.throw(new RegExp(reasons.join('|')));
  return null;
}

/** Whether the manual gives a reason to refuse the call. */
function mayRefuse(plan: Plan, { ordering, isLate, isUnwanted }: Call): boolean {
  return (
    plan[ordering].includes('now') ||
    (isLate && plan.refined.length > 0) ||
    (isUnwanted && plan.hasCheck) ||
    (plan.tag === 'replace' && ['uuid', 'counter', 'keptChance'].includes(plan.generator))
  );
}

/** Sends the calls concurrently, each from its own client. Returns the indexes of the acknowledged calls. */
async function send(world: World, plan: Plan, calls: readonly Call[]): Promise<number[]> {
  const clients = calls.map(() => world.newClient([], { user: 'ann', timeoutMs: 60_000 }).client);
  await world.until(Promise.all(clients.map((client) => client.ready())));
  const outcomes = calls.map(async (each, call) => {
    const { ordering, isLate, realm, ...given } = each;
    const due = world.scheduler.wallMs() + (isLate ? -DEADLINE_MS : DEADLINE_MS);
    try {
      await clients[call]?.update(ordering, REALMS[realm]({ ...given, call, due }));
      return [call];
    } catch (error) {
      // A refusal is not definite if an operator can retry the update, or a replica was silent. Neither adds an effect.
      const isRefused =
        error instanceof HearsayError && ['INVALID', 'REFUSED'].includes(error.code);
      if (isRefused && mayRefuse(plan, each)) return [];
      // The check of a logged call and the trial of a forced update run `apply` at one replica.
      if (plan.slowAt !== null && /ran longer|exceeded the limit/.test(String(error))) return [];
      throw error;
    }
  });
  return (await world.until(Promise.all(outcomes))).flat();
}

/** Expects one effect of each acknowledged call and no other effect. Returns the rows, equal at all replicas. */
function commonRows(world: World, service: Service, acknowledged: readonly number[]): unknown {
  expect(world.halted).to.deep.equal([]);
  const [first, ...others] = world.replicas.map(({ name, database }) => {
    expect(
      database?.all('SELECT * FROM causal_counts UNION ALL SELECT * FROM forced_counts ORDER BY 1'),
      `effects at ${name}`,
    ).to.deep.equal(acknowledged.map((call) => ({ call, n: 1 })));
    for (const { note } of database?.all('SELECT note FROM items') ?? [])
      expect(note, `a note at ${name}`).to.be.oneOf([null, 'R&amp;D', 'other note']);
    return database && service.visibleState(database);
  });
  expect(others, 'rows of rm-2 and rm-3').to.deep.equal([first, first]);
  return first;
}

/** Returns the number of acknowledged calls. */
async function exercise(service: Service, plan: Plan, calls: readonly Call[], seed: number) {
  const world = new World(
    { seed, service, replicas: REPLICAS.length, frontends: 2 },
    { openDatabase: () => openSqlDatabase(), settled },
  );
  // Lookups and checks read the machine's clock, which must agree with the simulated one.
  const { now } = Date;
  Date.now = () => world.scheduler.wallMs();
  try {
    await world.start();
    const acknowledged = await send(world, plan, calls);
    await world.run(DEADLINE_MS);
    const rows = commonRows(world, service, acknowledged);
    for (const name of REPLICAS) await world.until(world.crash(name));
    for (const name of REPLICAS) await world.until(world.startReplica(name));
    await world.run(5000);
    expect(commonRows(world, service, acknowledged), 'rows after the replay').to.deep.equal(rows);
    return acknowledged.length;
  } finally {
    Date.now = now;
    await world.close();
  }
}

describe('a generated service', () => {
  let unguard: () => void;
  before(() => void (unguard = guardOwnProcess()));
  after(() => unguard());

  it('is refused, or gives each acknowledged update one effect everywhere, also in a replay', async () => {
    let [runsWithEffect, lateFailures] = [0, 0];
    const listener = { onLeft: () => {}, onUncaught: () => void lateFailures++ };
    const someCalls = fc.array(aCall, { minLength: 3, maxLength: 6 });
    await fc.assert(
      fc.property(aPlan, someCalls, fc.noShrink(fc.nat()), async (plan, calls, seed) => {
        const defined = definedBy(plan);
        if (defined === null) return;
        const service = containLeftovers(defined, listener);
        if ((await exercise(service, plan, calls, seed)) > 0) runsWithEffect++;
      }),
      { numRuns: RUNS },
    );
    expect(runsWithEffect).to.be.at.least(RUNS / 4);
    expect(lateFailures).to.be.at.least(RUNS);
  });
});
