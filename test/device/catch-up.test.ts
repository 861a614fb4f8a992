/** A device's copy against real engines, without a network (rules A40, A41). */

import { expect } from 'chai';
import { z } from 'zod';
import { SeededRandom } from '../../src/base/random.js';
import { putTextOf } from '../../src/wire/deflated-rows.js';
import { type RowList, rowsInList } from '../../src/base/rows/row-list.js';
import { RowSet } from '../../src/base/rows/row-set.js';
import { differenceOf } from '../../src/base/rows/row-sketch.js';
import { ROWS, type RowsAnswer, type ScopeRows } from '../../src/base/rows/rows-query.js';
import { CatchUp, type GroupHoldings } from '../../src/device/catch-up.js';
import { Copy } from '../../src/device/copy.js';
import type { Group } from '../../src/device/group.js';
import { LocalService } from '../../src/device/local-service.js';
import { SharedRuns } from '../../src/device/prediction/shared-runs.js';
import { recordWrites } from '../../src/device/prediction/prediction.js';
import { defineService } from '../../src/engine/service/define.js';
import { Engine } from '../../src/engine/engine.js';
import type {
  MergedDatabase,
  TableDefinitions,
} from '../../src/engine/contract/table-definition.js';
import type { Scope } from '../../src/engine/merged/scope.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { UpdateBody } from '../../src/log/record.js';
import { sqlite, TRACKER } from './scene.js';

const SCOPE = TRACKER.scopes?.byName.get('workspace') as Scope;
const GROUP = new LocalService(TRACKER).groupNamed('["workspace","w"]') as Group;

async function newEngine(service = TRACKER): Promise<Engine> {
  const database = await openSqlDatabase();
  service.createTables(database);
  return new Engine({ service, database });
}

let updates = 0;

const bodyOf = (operation: string, args: object, physicalMs = ++updates): UpdateBody =>
  ({
    ...{ session: 's', n: ++updates, digest: 'd', user: 'bob', operation },
    ...{ args: { ws: 'w', ...args }, stamp: { physicalMs, logical: 0 } },
  }) as unknown as UpdateBody;

function ask(engine: Engine, more: object = {}, user = 'ann'): RowsAnswer | string {
  const args = { ...GROUP.request(), ...more };
  const caller = { claims: '{}' };
  const outcome = engine.read({ operation: ROWS.name, args, user, precondition: null, caller });
  return outcome.kind === 'value' ? (outcome.value as RowsAnswer) : outcome.kind;
}

/** Asks any of the engines until the copy has the rows of an answer. Returns that engine. */
function catchUp(copy: Copy, pick: () => Engine): Engine {
  const plan = new CatchUp();
  for (let all: GroupHoldings | null = []; all !== null; all = plan.next(copy.ids)) {
    const engine = pick();
    const answer = ask(engine, all[0]) as RowsAnswer;
    plan.onAnswer(answer.kind === 'rows' ? [answer] : null);
    if (answer.kind !== 'rows') continue;
    copy.add([answer.changes]);
    if (copy.digest === answer.digest) return engine;
  }
  return catchUp(copy, pick);
}

const rowsOf = (db: Pick<Copy['db'], 'all'>): unknown[] =>
  ['issues', 'comments'].map((table) =>
    db.all(`SELECT * FROM ${table} WHERE ws = 'w' ORDER BY 1, 2, 3`),
  );

describe('catching up with a scope', function () {
  this.timeout(30_000);

  it('ends with the rows of a replica, whatever the replicas have executed or undone', async () => {
    const random = new SeededRandom(1);
    const engines = [await newEngine(), await newEngine()];
    const copy = new Copy(sqlite, GROUP, null);
    const late: UpdateBody[] = [];
    for (let round = 0; round < 80; round++) {
      const id = `i${random.below(60)}`;
      const [operation, args] = random.pick([
        ['fill', { from: random.below(50), count: random.pick([1, 1, 40]) }],
        ['fill', { ws: 'other', from: 0, count: 1 }],
        ['edit', { id, body: 'x'.repeat(random.pick([1, 100_000])) }],
        ['vote', { id, votes: 1 }],
        ['remove', { id }],
        random.chance(1, 5) ? ['wipe', random.pick([{}, { ws: undefined }])] : ['remove', { id }],
      ] as const);
      const body = bodyOf(operation, args, 10 * round + random.below(100));
      engines[0]?.apply(body);
      engines[1]?.growthBy(body);
      late.push(body);
      if (random.chance(1, 4)) for (const each of late.splice(0).reverse()) engines[1]?.apply(each);
      if (random.chance(1, 2)) continue;
      const engine = catchUp(copy, () => random.pick(engines));
      expect(rowsOf(copy.db), `round ${round}`).to.deep.equal(rowsOf(engine.database));
    }
    expect(copy.db.all("SELECT 1 FROM issues WHERE ws <> 'w'")).to.deep.equal([]);
  });

  it('predicts `ensure` only for a missing row', async () => {
    const engine = await newEngine();
    engine.apply(bodyOf('create', { title: 'Old' }));
    const copy = new Copy(sqlite, GROUP, null);
    catchUp(copy, () => engine);
    const tables = new Map(SCOPE.tables.map(({ table }) => [table.name, table]));
    const ensure = (id: unknown) =>
      recordWrites(tables, 'writes', (db) =>
        (db as MergedDatabase<TableDefinitions>).ensure('issues', {
          ws: 'w',
          id: String(id),
          title: 'New',
        }),
      ).writes;
    const runs = new SharedRuns(
      { get: () => undefined, all: () => [] },
      () => {},
      () => {},
    );
    copy.predict([ensure(copy.db.get('SELECT id FROM issues')?.['id']), ensure('other')], runs);
    expect(copy.db.arrays('SELECT title FROM issues ORDER BY 1', [])).to.deep.equal([
      ['New'],
      ['Old'],
    ]);
  });

  it('computes the same ids and sketches in every release', async () => {
    const engine = await newEngine();
    engine.apply(bodyOf('fill', { from: 0, count: 1 }));
    const held = { after: '', through: 'g', ids: '' };
    const { digest, changes } = ask(engine, { held }) as ScopeRows;
    const ids = new RowSet();
    for (const [id] of rowsInList(JSON.parse(putTextOf(changes)) as RowList)) ids.set(id, id);
    expect(digest).to.equal('3c99f5e02fb8cb624da47ed950e8899d');
    expect([...ids.sketch(3)]).to.deep.equal([
      3087858251, 1136256370, 4186285375, 39615767, 2630720691, 2974437980, 3074224351, 960123669,
      3610106092,
    ]);
  });

  it('finds a difference of 200 ids with 384 cells, and reports a sketch that is too small', () => {
    const random = new SeededRandom(2);
    const idOf = (): string =>
      Array.from({ length: 16 }, () => random.below(16).toString(16)).join('');
    const [one, other] = [new RowSet(), new RowSet()];
    const differing: string[] = [];
    for (let n = 0; n < 2000; n++) {
      const ids = [idOf(), idOf()] as const;
      one.set(`${n}`, ids[0]);
      other.set(`${n}`, ids[n < 100 ? 1 : 0]);
      if (n < 100) differing.push(...ids);
    }
    expect(differenceOf(one.sketch(24), other.sketch(24))).to.equal(null);
    expect(differenceOf(one.sketch(384), other.sketch(384))).to.have.members(differing);
  });

  it('judges the exact prefix, and rejects malformed requests', async () => {
    const engine = await newEngine();
    engine.apply(bodyOf('ban', { user: 'eve' }));
    expect(ask(engine, {}, 'eve')).to.equal('denied');
    expect(ask(engine, { scope: 'salaries' })).to.deep.equal({ kind: 'foreign' });
    for (const prefix of [[], [1], ['w', 'i1'], [null], [['w']]])
      expect(() => ask(engine, { prefix })).to.throw('the scope workspace needs ws as text');
    for (const more of [{ sketch: [1] }, { sketch: [-1, 0, 0] }, { held: { after: 'x' } }])
      expect(() => ask(engine, more)).to.throw('!rows has a malformed');
  });
});

describe('the declaration of a scope', () => {
  const key = { team: z.string(), id: z.string() };
  const list = { about: '', args: z.object({ team: z.string() }), run: () => null };
  const allow = (): boolean => true;
  const define = (scope: object, more: object = {}) =>
    defineService({
      ...{ name: 'own', version: 1, queries: { list }, updates: {} },
      tables: { tasks: { key }, counts: { key: { team: z.int() } }, tags: { key: { id: key.id } } },
      schema: { forced: 'CREATE TABLE members (team TEXT PRIMARY KEY) WITHOUT ROWID' },
      scopes: { team: { by: ['team'], tables: ['tasks'], queries: ['list'], allow, ...scope } },
      ...more,
    });

  for (const [scope, more, message] of [
    [{ tables: ['members'] }, {}, 'lists "members", which is no merged table'],
    [{ tables: ['tags'] }, {}, 'is by team, but tags has no such column'],
    [{ tables: ['tasks', 'counts'] }, {}, 'must have the same types'],
    [{ tables: [] }, {}, 'with at least one table'],
    [{ queries: ['lists'] }, {}, 'lists "lists", which is no query'],
    [{ queries: ['list', 'list'] }, {}, 'listed twice'],
    [{ by: ['team', 'id'] }, {}, 'the query list needs the argument id'],
    [{ table: [] }, {}, 'has no field "table"'],
    [{ allow: undefined }, { authorize: () => {} }, 'so it needs `allow`'],
    [{ allow: true }, {}, 'return true for the callers who may hold them'],
    [{}, { queries: { list, team: list } }, 'both a scope and an operation'],
  ] as const)
    it(`fails with: ${message}`, () => void expect(() => define(scope, more)).to.throw(message));

  it('fails with a `needs` that is no function', () => {
    const queries = { list: { ...list, needs: [{ team: {} }] } };
    expect(() => define({}, { queries })).to.throw('`needs` of list must be a function');
  });

  it('fails with `scopes` of another form', () => {
    for (const scopes of [['read', 'write'], { read: 'May read' }, null])
      expect(() => define({}, { scopes })).to.throw(/scope/);
  });

  it('fails a rule that changes the prefix, instead of serving rows that it has not judged', async () => {
    const authorize = (_: unknown, { args }: { args: object }) =>
      void Object.assign(args, { team: 'own' });
    const engine = await newEngine(define({}, { authorize }));
    expect(() => ask(engine, { scope: 'team' })).to.throw(
      'changes the arguments of the scope team',
    );
  });
});
