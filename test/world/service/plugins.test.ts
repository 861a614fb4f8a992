/** A rule's verdict counts only once the undeclared plugins of its statements have left their rows unchanged. */

import { expect } from 'chai';
import type { KyselyPlugin, UnknownRow } from 'kysely';
import { z } from 'zod';
import type { HearsayError } from '../../../src/base/errors.js';
import { refuse } from '../../../src/base/refusal.js';
import { ROWS } from '../../../src/base/rows/rows-query.js';
import { defineService } from '../../../src/engine/service/define.js';
import { keepsRows, withKysely } from '../../../src/kysely.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { checkConvergence } from '../../../src/testing.js';
import { startWorld, type World } from '../world.js';

const [about, id] = ['A test', z.string()];
const { tables, kysely, get } = withKysely({
  tables: { people: { key: { id } }, notes: { key: { id } } },
});

/** Treats the rows by the name of their first person. */
const plugin: KyselyPlugin = {
  transformQuery: ({ node }) => node,
  async transformResult({ result }) {
    const name = await Promise.resolve(result.rows[0]?.['id']);
    if (name === 'hanging') await new Promise(() => {});
    if (name === 'throwing') throw new Error('the audit log is down');
    if (name === 'reordered') return { rows: result.rows.toReversed() };
    return name === 'barred' ? { rows: [] } : result;
  },
};

const UNFIT = ['barred', 'hanging', 'reordered', 'throwing'];

function verdictOn(db: Database, name: string) {
  // A wrapper hides which function is running.
  const wrapper: Database = { all: db.all.bind(db), get: db.get.bind(db), run: db.run.bind(db) };
  const people = kysely.withPlugin(plugin).selectFrom('people').select('id');
  return get(wrapper, people.where('id', '>=', name).orderBy('id')) ? undefined : refuse('unknown');
}

const service = defineService({
  ...{ name: 'notes', version: 1, edition: 2, tables },
  authorize: (db, { user, operation }) => (operation === 'enrol' ? undefined : verdictOn(db, user)),
  scopes: {
    all: { by: [], tables: ['notes'], queries: [], allow: (db) => !verdictOn(db, 'barred') },
  },
  queries: {
    list: {
      about,
      sameForAllUsers: true,
      args: z.object({}),
      run: (db) => db.all('SELECT id FROM notes'),
    },
  },
  updates: {
    enrol: {
      about,
      ordering: 'causal',
      args: z.object({ id }),
      apply: (db, row) => db.put('people', row),
    },
    note: {
      ...{ about, ordering: 'causal', args: z.object({ id }) },
      check: (db, args) => verdictOn(db, args.id),
      apply: (db, row) => db.put('notes', row),
    },
  },
});

const endOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    ({ code }: HearsayError) => code,
  );

describe('an undeclared plugin in a rule or check', function () {
  this.timeout(30_000);
  let world: World;
  before(async () => {
    world = await startWorld({ service, replicas: 2, frontends: 1 });
    const ann = await clientOf('ann');
    for (const name of ['ann', ...UNFIT]) await world.until(ann.update('enrol', { id: name }));
  });
  after(() => world.close());
  const clientOf = (user: string) => world.client([], { user, timeoutMs: 60_000 });

  for (const user of UNFIT)
    it(`fails only the queries of the user ${user}, alone, in a group and in a shared run`, async () => {
      const [unfit, ann] = [await clientOf(user), await clientOf('ann')];
      expect(await world.until(endOf(unfit.query('list', {})))).to.equal('INVALID');
      const clients = [unfit, ann, unfit, ann];
      const ends = Promise.all(clients.map((client) => endOf(client.query('list', {}))));
      expect(await world.until(ends)).to.deep.equal(['INVALID', 'ok', 'INVALID', 'ok']);
      const [failed, answered] = await world.until(
        Promise.all([
          endOf(unfit.watchQuery('list', {}).next()),
          ann.watchQuery('list', {}).next(),
        ]),
      );
      expect(failed).to.equal('INVALID');
      expect(answered).to.have.deep.nested.property('value.value', []);
    });

  it('fails an update within a burst', async () => {
    const ann = await clientOf('ann');
    const ends = ['a', 'aa', 'ab', 'barred'].map((name) => endOf(ann.update('note', { id: name })));
    expect(await world.until(Promise.all(ends))).to.deep.equal(['ok', 'ok', 'ok', 'INVALID']);
    expect((await world.until(ann.query('list', {}))).value).to.have.length(3);
  });

  it('gives a device no rows', async () => {
    const asked = (await clientOf('ann')).query(ROWS.name, {
      scope: 'all',
      prefix: [],
      layouts: {},
    });
    expect(await world.until(asked.catch(String))).to.include('a plugin changes the rows');
  });

  it('passes the test of convergence', () =>
    checkConvergence(service, {
      histories: 3,
      makeUpdate: (random) => ({
        operation: random.below(2) === 0 ? 'enrol' : 'note',
        args: { id: 'ann' },
        user: random.below(2) === 0 ? 'al' : 'ann',
      }),
    }));
});

describe('an undeclared plugin that has not touched its rows', function () {
  this.timeout(30_000);

  for (const [what, change, end] of [
    ['counts', (rows: UnknownRow[]) => rows, 'ok'],
    ['reorders', (rows: UnknownRow[]) => rows.toReversed(), 'INVALID'],
  ] as const) {
    it(`lets a check read one row, until it ${what} the rows`, async () => {
      let isAwake = false;
      let wholeReads = 0;
      const sleeper: KyselyPlugin = {
        transformQuery: ({ node }) => node,
        async transformResult({ result }) {
          await Promise.resolve();
          if (isAwake) Object.assign(result, { rows: change(result.rows) });
          return result;
        },
      };
      function check(db: Database): undefined {
        const all: Database['all'] = (...statement) => (wholeReads++, db.all(...statement));
        const counting = { all, get: db.get.bind(db), run: db.run.bind(db) };
        get(counting, kysely.withPlugin(sleeper).selectFrom('notes').select('id').orderBy('id'));
      }
      const notes = defineService({
        ...{ name: 'notes', version: 1, edition: 2, tables, queries: {} },
        updates: {
          note: {
            ordering: 'causal',
            args: z.object({ id }),
            check,
            apply: (db, row) => db.put('notes', row),
          },
        },
      });
      const world = await startWorld({ service: notes, replicas: 1, frontends: 1 });
      const ann = await world.client([], { user: 'ann' });
      for (const name of 'abc') await world.until(ann.update('note', { id: name }));
      expect(wholeReads).to.equal(1);
      isAwake = true;
      expect(await world.until(endOf(ann.update('note', { id: 'd' })))).to.equal(end);
      expect(wholeReads).to.equal(2);
      await world.close();
    });
  }
});

describe('typed statements in edition 3', function () {
  this.timeout(30_000);

  it('accept only a declared plugin, and mean the same in apply as in a query', async () => {
    const typed = withKysely({
      schema: { forced: 'CREATE TABLE seats (id TEXT PRIMARY KEY) WITHOUT ROWID' },
    });
    const seats = typed.kysely
      .selectFrom('seats')
      .select('id')
      .where('id', 'in', [1 as never]);
    const bookWith = (used: KyselyPlugin) => ({
      ...({ about, ordering: 'forced', args: z.object({}) } as const),
      check: (db: Database) => void typed.all(db, seats.withPlugin(used)),
      apply(db: Database) {
        db.run("INSERT INTO seats VALUES ('1')");
        return typed.all(db, seats);
      },
    });
    const updates = { undeclared: bookWith(plugin), declared: bookWith(keepsRows({ ...plugin })) };
    const booking = defineService({
      name: 'seats',
      version: 1,
      edition: 3,
      schema: typed.schema,
      queries: {},
      updates,
    });
    const world = await startWorld({ service: booking, replicas: 1, frontends: 1 });
    const ann = await world.client([], { user: 'ann' });
    expect(await world.until(ann.update('undeclared', {}).catch(String))).to.include('keepsRows');
    expect((await world.until(ann.update('declared', {}))).result).to.deep.equal([{ id: '1' }]);
    await world.close();
  });
});
