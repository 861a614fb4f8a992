/** Recorded writes, on one engine at a time (rules N). */

import { expect } from 'chai';
import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { Engine } from '../../../src/engine/engine.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import { expectFitting, recordCall } from '../../../src/engine/execution/record-call.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { UpdateBody } from '../../../src/log/record.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { bodyFrom } from '../../../src/wire/digest.js';

const key = { id: z.string() };
const note = z.string().default('');
const TABLES = { totals: { key, columns: { note }, counters: ['cents'], removeBy: [[]] } } as const;

type Apply = (db: MergedDatabase<typeof TABLES>, args: Record<string, unknown>) => unknown;

const build = (apply: Apply, more: object = {}): Service =>
  defineService({
    ...{ name: 'till', version: 1, tables: TABLES, queries: {} },
    updates: { sell: { about: '', ordering: 'causal', args: z.object({}), apply } },
    ...more,
  });

const selling =
  (id: string, cents: number): Apply =>
  (db) => {
    db.ensure('totals', { id });
    db.add('totals', { id }, { cents });
  };

const never: Apply = () => expect.fail('a replica has run apply');

const callOf = (n: number, physicalMs = n) => ({
  ...{ session: 'session-1' as SessionId, n, operation: 'sell', user: 'ann' },
  stamp: { physicalMs, logical: 0 },
});

const recorded = (service: Service, call = callOf(5), args = {}): UpdateBody =>
  bodyFrom(call, args, recordCall(service.recording, call, args).writes);

const ordersOf = <Item>(items: readonly Item[]): Item[][] =>
  items.length === 0
    ? [[]]
    : items.flatMap((item, at) => ordersOf(items.toSpliced(at, 1)).map((rest) => [item, ...rest]));

describe('recorded writes', () => {
  let database: StateDatabase;
  let empty: Uint8Array;
  before(async () => {
    database = await openSqlDatabase();
    empty = database.export();
  });
  after(() => database.close());

  /** Restarts from a snapshot before each body. */
  function stateAfter(service: Service, bodies: readonly UpdateBody[]): unknown {
    database.load(empty);
    service.createTables(database);
    for (const body of bodies) {
      database.load(database.export());
      new Engine({ service, database }).apply(body);
    }
    return service.visibleState(database)[0];
  }

  it('keep the values of each call, whether or not the calls share a shape', () => {
    for (const count of [2, 20]) {
      const rowsOf = (note: string) =>
        Array.from({ length: count }, (_, at) => ({ id: `${note}\n${10 + at}`, note }));
      const service = build((db, { note }) =>
        rowsOf(String(note)).forEach((row) => db.put('totals', row)),
      );
      const bodies = ['a', 'b'].map((note, at) => recorded(service, callOf(at + 1), { note }));
      const firstLines = new Set(bodies.map(({ writes }) => writes?.split('\n')[0]));
      expect(firstLines.size).to.equal(count === 2 ? 1 : 2);
      expect(stateAfter(build(never), bodies)).to.deep.equal(
        ['a', 'b'].flatMap(rowsOf).map((row) => ({ ...row, cents: 0 })),
      );
    }
  });

  it('have a fixed text, which refers to arguments and omits defaults', () => {
    const service = build((db, args) => {
      db.put('totals', { id: 'a' });
      db.patch('totals', { id: 'a' }, { note: (args['notes'] as string[]).pop() });
      db.add('totals', { id: 'a' }, { cents: 3 });
    });
    const body = recorded(service, callOf(1), { id: 'a', notes: ['x'.repeat(100_000)] });
    expect(body.writes).to.equal(
      '[1,[0,"totals",[["id"]],{}],[2,"totals",[["id"]],{"note":[]}],[3,"totals",[["id"]],{"cents":[]}]]\n[["notes",0],3]',
    );
    expect(stateAfter(build(never), [body])).to.deep.equal([
      { id: 'a', note: 'x'.repeat(100_000), cents: 3 },
    ]);
  });

  it('count one body of a call, in every order and beside removals', () => {
    const rivals = [selling('a', 100), selling('a', 120), selling('b', 150)].map((apply) =>
      recorded(build(apply)),
    );
    const others: [Apply, number, number[]][] = [
      [selling('a', 1), 6, [101, 121, 151]],
      [(db) => db.remove('totals', { id: 'a' }), 4, [100, 120, 150]],
      [(db) => db.remove('totals', { id: 'a' }), 6, [0, 150]],
      [(db) => db.remove('totals', { id: 'b' }), 6, [0, 100, 120]],
      [(db) => db.removeAll('totals', {}), 6, [0]],
    ];
    const replica = build(never);
    for (const [apply, n, sums] of others) {
      const states = ordersOf([...rivals, recorded(build(apply), callOf(n))]).map((bodies) =>
        JSON.stringify(stateAfter(replica, bodies)),
      );
      expect([...new Set(states)]).to.have.length(1);
      expect(database.get('SELECT total(cents) AS sum FROM totals')?.['sum']).to.be.oneOf(sums);
    }
  });

  it('count once beside the same call without writes', () => {
    const service = build(selling('a', 100));
    for (const bodies of ordersOf([recorded(service), bodyFrom(callOf(5), {})]))
      expect(stateAfter(service, bodies)).to.deep.equal([{ id: 'a', note: '', cents: 100 }]);
  });

  it('count two calls that share only an id', () => {
    const service = build(selling('a', 100));
    const bodies = [callOf(5, 5), callOf(5, 6)].map((call) => recorded(service, call));
    expect(stateAfter(service, bodies)).to.deep.equal([{ id: 'a', note: '', cents: 200 }]);
  });

  const third = {
    version: 3,
    tables: { sums: { key, columns: { note }, counters: ['pence'], removeBy: [[]] } },
    migrations: {
      2: 'ALTER TABLE totals RENAME TO sums; ALTER TABLE sums DROP COLUMN note',
      3: 'ALTER TABLE sums RENAME COLUMN cents TO pence',
    },
  };

  it('follow renames in both directions, and skip a dropped column whose name is used again', () => {
    const first = build((db) => {
      db.put('totals', { id: 'a', note: 'dropped' });
      db.add('totals', { id: 'a' }, { cents: 1 });
    });
    const later = build(
      (db) => db.add('sums' as 'totals', { id: 'a' }, { pence: 2 } as object),
      third,
    );
    const bodies = [recorded(first), recorded(later, callOf(6))];
    expect(stateAfter(later, bodies)).to.deep.equal([{ id: 'a', note: '', pence: 3 }]);
    expect(stateAfter(first, bodies)).to.deep.equal([{ id: 'a', note: 'dropped', cents: 3 }]);
  });

  for (const [title, later] of [
    ['no default', z.int().nullable()],
    [
      'a computed default',
      z
        .int()
        .nullable()
        .default(() => Date.now()),
    ],
  ] as const) {
    it(`keep their null in a column that now has ${title}`, () => {
      const withColumn = (due: z.ZodType, apply: Apply): Service =>
        build(apply, { tables: { totals: { key, columns: { due } } } });
      const earlier = (apply: Apply, n: number): UpdateBody =>
        recorded(withColumn(z.int().optional(), apply), callOf(n));
      const bodies = [
        earlier((db) => db.put('totals', { id: 'a' }), 1),
        earlier((db) => db.remove('totals', { id: 'b' }), 2),
        earlier((db) => db.ensure('totals', { id: 'b' }), 3),
      ];
      for (const order of ordersOf(bodies))
        expect(stateAfter(withColumn(later, never), order)).to.deep.equal([
          { id: 'a', due: null },
          { id: 'b', due: null },
        ]);
    });
  }

  it('keep a service from starting that has lost a rename', () => {
    stateAfter(build(never, third), []);
    const pruned = build(never, { ...third, migrations: { 3: third.migrations[3] } });
    expect(() => pruned.bringForward(database)).to.throw('migration 2 renames totals to sums');
  });

  it('fail as a whole, and stop no replica, if one is malformed', () => {
    const service = build(never);
    for (const wrong of [
      '{',
      '7',
      '[9,"totals",["a"],{}]',
      '[0,"hearsay_writes",["a"],{}]',
      '[0,"constructor",["a"],{}]',
      '[0,"totals",[1],{}]',
      '[0,"totals",[],{}]',
      '[5,"totals",["a"],{}]',
      '[0,"totals",["a"],{"note":null}]',
      '[0,"totals",["a"],{"note":["absent"]}]',
      '[0,"totals",["a"],{"__proto__":"x"}]',
      '[2,"totals",["a"],{"cents":1}]',
      '[3,"totals",["a"],{"cents":0.5}]',
    ]) {
      const body = bodyFrom(callOf(1), {}, `[1,[0,"totals",["b"],{}],${wrong}]`);
      expect(stateAfter(service, [body]), wrong).to.deep.equal([]);
      expect(new Engine({ service, database }).failed.count).to.equal(1);
    }
  });

  it('are not made by an apply that refuses, or that uses SQL', () => {
    expect(() => recorded(build(() => refuse('closed')))).to.throw('closed');
    const hiding: Apply = (db) => expect(() => db.run('DELETE FROM days')).to.throw();
    expect(() => recorded(build(hiding))).to.throw("declare `logs: 'call'`");
  });

  it('hold thousands of rows, but not more than a message', () => {
    const fit = (rows: number) => {
      const service = build((db) => {
        for (let row = 0; row < rows; row++)
          db.put('totals', { id: `row-${row}`, note: 'imported' });
      });
      expectFitting('sell', {}, recorded(service).writes ?? '');
    };
    fit(9000);
    expect(() => fit(11_000))
      .to.throw('write fewer rows')
      .with.property('code', 'TOO_LARGE');
  });

  it('are refused with the cause if they fit only while they reset unknown columns', () => {
    const { recording } = build((db) => {
      for (let row = 0; row < 9000; row++) db.put('totals', { id: `row-${row}`, note: 'imported' });
    });
    const call = {
      session: 's'.repeat(20),
      n: 1,
      stamp: { physicalMs: 1, logical: 0 },
      operation: 'sell',
      user: '',
    };
    const { writes } = recordCall(recording, call as never, {}, ['totals']);
    expect(() => expectFitting('sell', {}, writes)).to.throw('during a release or a cut');
  });
});
