/** A release that only adds waits for no replica, and can be undone (rules N14 to N16). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { RowScene, sqlite } from '../../device/scene.js';
import { expectRest } from '../crowd.js';
import { World } from '../world.js';

const [ws, id] = [z.string(), z.int()];
const args = z.object({ ws, id });

/** Version 2 adds a column, a forced table and a forced update. It also moves a conversion from `apply` into the schema. */
function till(column?: string): Service {
  const isNew = column !== undefined;
  const cards = {
    ordering: 'forced',
    key: { ws, id },
    columns: { pin: id },
    unique: [['pin']],
  } as const;
  const amount = isNew ? z.number().transform((euros) => 100 * euros) : z.number();
  const select = (what: string) => ({
    args: z.object({ ws }),
    run: (db: Database, given: { ws: string }) =>
      db
        .all(`SELECT ${what} WHERE ws = ? ORDER BY id`, [given.ws])
        .map((row) => Object.values(row).join()),
  });
  const write = (ordering: 'causal' | 'forced', apply: (db: Writer, row: object) => void) => ({
    ordering: ordering as 'causal',
    args,
    apply: (db: unknown, row: object) => apply(db as Writer, row),
  });
  return defineService({
    ...{ name: 'till', version: isNew ? 2 : 1, migrations: isNew ? { 2: '' } : {} },
    tables: {
      sales: { key: { ws, id }, columns: isNew ? { [column]: id.default(0) } : {} },
      ...(isNew && { cards }),
    },
    scopes: {
      shop: { by: ['ws'], tables: ['sales'], queries: ['sales', 'ids'], allow: () => true },
    },
    queries: {
      sales: select('* FROM sales'),
      ids: select('id FROM sales'),
      cards: select('id FROM cards'),
    },
    updates: {
      sell: write('causal', (db, row) =>
        db.put('sales', { ...row, ...(isNew && { [column]: 20 }) }),
      ),
      pay: {
        ordering: 'forced',
        args: z.object({ amount }),
        apply: (_, given) => (isNew ? 1 : 100) * given.amount,
      },
      ...(isNew
        ? { issue: write('forced', (db, row) => db.put('cards', { ...row, pin: 7 })) }
        : ({} as object)),
    },
  });
}

type Writer = { put(table: string, row: object): void };

const [OLD, NEW] = [till(), till('vatRate')];

async function release(world: World, service: Service, names: string): Promise<void> {
  for (const name of names.split(' ')) {
    const host = name.startsWith('rm') ? world.replica(name) : world.frontend(name);
    await host.shutDown();
    host.service = service;
    await host.start();
    await world.pause(3000);
  }
}

describe('an additive release', function () {
  this.timeout(60_000);
  let world: World;
  beforeEach(async () => {
    world = new World({
      seed: 1,
      service: OLD,
      replicas: 3,
      frontends: 2,
      trace: false,
      snapshotEvery: 2,
      members: 'founded',
    });
    await world.start();
    await world.run(3000);
  });
  afterEach(() => world.close());

  const run = (service: Service, names: string) => world.until(release(world, service, names));
  const connect = (frontend = 'fe-1') => world.client([frontend], { user: 'ann' });
  const call = async (operation: string, given: Record<string, unknown>, frontend?: string) =>
    world.until(
      (await connect(frontend)).update(operation, given).catch((error: unknown) => error),
    );
  const rowsOf = async (query: string) =>
    (await world.until((await connect()).query(query, { ws: 'w' }))).value;
  const ALL = 'rm-1 rm-2 rm-3 fe-1';

  it('waits for no dead member, and loses no value on the way back and forward', async () => {
    await world.until(world.replica('rm-3').crash());
    await run(NEW, 'rm-1 rm-2 fe-1');
    for (const operation of ['sell', 'issue'])
      expect(await call(operation, { ws: 'w', id: 1 })).to.include({ result: null });
    await run(OLD, ALL);
    await call('sell', { ws: 'w', id: 2 });
    await expectRest(world, 20_000);
    expect(await rowsOf('sales')).to.deep.equal(['w,1', 'w,2']);
    const { members } = await world.until((await connect()).status());
    expect(members.map(({ spare }) => spare?.names.join())).to.deep.equal(
      Array(3).fill('cards,sales.vatrate'),
    );
    await run(NEW, ALL);
    await expectRest(world, 20_000);
    expect(await rowsOf('sales')).to.deep.equal(['w,1,20', 'w,2,0']);
    expect(await call('issue', { ws: 'w', id: 2 })).to.include({ code: 'REFUSED' });
  });

  it('gives the spare values to a replica that joins after a rollback', async () => {
    await run(NEW, ALL);
    await call('sell', { ws: 'w', id: 1 });
    await run(OLD, ALL);
    const joiner = world.addReplica();
    await world.until(joiner.start());
    await run(NEW, joiner.name);
    expect(joiner.database?.all('SELECT vatRate FROM sales')).to.deep.equal([{ vatRate: 20 }]);
  });

  it('can reuse the number of an undone version at an idle replica', async () => {
    await run(NEW, ALL);
    for (const each of [1, 2, 3]) await call('sell', { ws: 'w', id: each });
    await run(OLD, ALL);
    await run(till('tip'), ALL);
    expect(await rowsOf('sales')).to.deep.equal(['w,1,0', 'w,2,0', 'w,3,0']);
  });

  it('charges one amount, whichever builds the front end and the primary have', async () => {
    for (const name of ['fe-1', 'rm-3', 'rm-2', 'rm-1']) {
      await run(NEW, name);
      for (const frontend of ['fe-1', 'fe-2'])
        expect(await call('pay', { amount: 5 }, frontend)).to.include({ result: 500 });
    }
  });

  it('declines a new forced update while the primary lacks it', async () => {
    await run(NEW, 'rm-3 fe-1');
    expect(await call('issue', { ws: 'w', id: 1 })).to.include({ code: 'VERSION' });
    await run(NEW, 'rm-1 rm-2');
    expect(await rowsOf('cards')).to.deep.equal([]);
  });
});

describe('a new index of a forced table', () => {
  const indexed = (index: string, hint = index && `INDEXED BY ${index}`): Service =>
    defineService({
      ...{ name: 'seats' },
      schema: {
        forced: `CREATE TABLE seats (id INT PRIMARY KEY, n INT) WITHOUT ROWID; ${index && `CREATE INDEX ${index} ON seats (n)`}`,
      },
      queries: {
        taken: {
          args: z.object({}),
          run: (db) => db.all(`SELECT * FROM (SELECT n FROM seats ${hint} WHERE n = 1)`),
        },
      },
      updates: {
        take: {
          ordering: 'forced',
          args: z.object({}),
          apply(db) {
            db.run('INSERT INTO seats VALUES (1, 0)');
            return db.run(`UPDATE seats ${hint} SET n = 1 WHERE n = 0`);
          },
        },
      },
    });

  it('may be named by statements before the log has created it', async () => {
    const world = new World({
      seed: 1,
      service: indexed(''),
      replicas: 1,
      frontends: 1,
      trace: false,
      members: 'founded',
    });
    await world.start();
    await world.run(3000);
    const client = await world.client(['fe-1'], { user: 'ann' });
    const replica = world.replica('rm-1');
    await world.until(replica.shutDown());
    replica.service = indexed('"By_n"');
    await world.until(replica.start());
    expect(await world.until(client.update('take'))).to.include({ result: 1 });
    expect((await world.until(client.query('taken'))).value).to.deep.equal([{ n: 1 }]);
    expect(replica.database?.all("SELECT 1 FROM sqlite_schema WHERE name = 'By_n'")).to.deep.equal(
      [],
    );
    await world.close();
  });
});

describe('a page that is ahead of its replicas', function () {
  this.timeout(60_000);

  it('shows no default in place of a spare value', () =>
    RowScene.playIn({ service: OLD }, async (rows) => {
      const { world } = rows.scene;
      await rows.update('sell', { id: 1 });
      await release(world, NEW, world.officeFrontends.join(' '));
      const { watch } = await rows.open({ service: NEW });
      const [sales, ids] = [watch('sales'), watch('ids')];
      expect((await rows.answered(sales)).value).to.deep.equal(['w,1,0']);
      // This changes no value that the replicas declare.
      await rows.update('sell', { id: 1 });
      await rows.scene.becomes('an error', () => sales.at(-1)?.error?.code === 'VERSION', 2000);
      await rows.update('sell', { id: 2 });
      await rows.agrees(ids, 'ids');
      await rows.release(NEW);
      await rows.agrees(sales, 'sales');
      expect(sales.at(-1)?.value).to.deep.equal(['w,1,20', 'w,2,20']);
      expect(sales.flatMap(({ value }) => value)).not.to.include('w,2,0');
      expect(world.said.join()).not.to.include('hearsay_spare');
    }));

  it('shows its own updates on its earlier rows, also beside a tab of the earlier build', () =>
    RowScene.playIn({ service: OLD }, async (rows) => {
      const { world } = rows.scene;
      await rows.update('sell', { id: 1 });
      await release(world, NEW, world.officeFrontends.join(' '));
      const ofOldTab = (await rows.open({ service: OLD })).watch('sales');
      const { watch, store, tab } = await rows.open({ service: NEW });
      const sales = watch('sales');
      await rows.answered(sales);
      tab.goOffline();
      await rows.update('sell', { id: 2 });
      await rows.agrees(ofOldTab, 'sales');
      await rows.becomes(sales, 'an error', ({ error }) => error?.code === 'VERSION');
      await store.update('sell', { ws: 'w', id: 3 });
      const expected = { value: ['w,1,0', 'w,3,20'], guarantee: 'cached' };
      expect(sales.at(-1)).to.deep.include(expected);
      tab.goOnline();
      await rows.drained(store);
      await rows.agrees(ofOldTab, 'sales');
      expect(sales.at(-1)).to.deep.include(expected);
      await rows.release(NEW);
      await rows.agrees(sales, 'sales');
      expect(sales.flatMap(({ value }) => value)).not.to.include('w,2,0');
    }));

  for (const isOpen of [true, false])
    it(`keeps its earlier rows through a reload, if the spare values arrive ${isOpen ? 'in an open tab' : 'while SQLite loads'}`, () =>
      RowScene.playIn({ service: OLD }, async (rows) => {
        const { world } = rows.scene;
        await rows.update('sell', { id: 1 });
        await release(world, NEW, world.officeFrontends.join(' '));
        const first = await rows.open({ service: NEW });
        const shown = first.watch('sales');
        await rows.answered(shown);
        if (!isOpen) first.tab.crash();
        await rows.update('sell', { id: 2 });
        const load = () => world.pause(1000).then(() => sqlite);
        const second = isOpen ? first : await rows.open({ service: NEW, load });
        await rows.becomes(
          second.watch('sales'),
          'an error',
          ({ error }) => error?.code === 'VERSION',
        );
        await second.store.update('sell', { ws: 'w', id: 3 });
        await rows.drained(second.store);
        second.tab.crash();
        const { watch, tab } = await rows.open({ service: NEW, isOffline: true });
        const sales = watch('sales');
        const { value, error } = await rows.answered(sales);
        expect([value, error?.code]).to.deep.equal([['w,1,0', 'w,3,20'], 'VERSION']);
        expect(rows.holds('"era"')).to.equal(true);
        tab.goOnline();
        await rows.release(NEW);
        await rows.agrees(sales, 'sales');
        await rows.scene.becomes('no earlier rows', () => !rows.holds('"era"'));
      }));

  it('names the upgrade of its branch as the remedy', () =>
    RowScene.playIn(
      { service: OLD, replicas: 1, branches: 1, frontends: 0, serves: true },
      async (rows) => {
        const { world } = rows.scene;
        await release(world, NEW, 'rm-1');
        const { watch, store } = await rows.open({ service: NEW, site: 'br-1' });
        const sales = watch('sales');
        await rows.answered(sales);
        await world.newClient(['rm-1'], { user: 'bob' }).client.update('sell', { ws: 'w', id: 1 });
        const { error } = await rows.becomes(sales, 'an error', (state) => state.error !== null);
        for (const each of [error, store.status.get().error])
          expect(each?.message).to.include('upgrade the branch').and.not.include('reload');
      },
    ));

  it('is disturbed only by the spare values of its own scope', () =>
    RowScene.playIn({ service: OLD }, async (rows) => {
      const { world } = rows.scene;
      await rows.update('sell', { id: 1 });
      await release(world, NEW, world.officeFrontends.join(' '));
      await rows.update('sell', { ws: 'w2', id: 1 });
      const sales = (await rows.open({ service: NEW })).watch('sales');
      expect(await rows.answered(sales)).to.deep.include({ value: ['w,1,0'], error: null });
      await rows.update('sell', { id: 1 });
      await rows.scene.becomes('an error', () => sales.at(-1)?.error?.code === 'VERSION', 2000);
    }));

  for (const canary of ['rm-1', 'rm-2', 'rm-3'])
    it(`gets its rows from the only upgraded member, ${canary}, while that member runs`, () =>
      RowScene.playIn({ service: OLD, replicas: 3 }, async (rows) => {
        const { world } = rows.scene;
        await release(world, NEW, [canary, ...world.officeFrontends].join(' '));
        const { watch } = await rows.open({ service: NEW });
        const [sales, ids] = [watch('sales'), watch('ids')];
        for (const sold of [1, 2, 3]) {
          await rows.update('sell', { id: sold });
          const isShown = () => String(sales.at(-1)?.value).includes(`w,${sold},20`);
          await rows.scene.becomes('the sale', isShown, 900);
        }
        expect(sales.at(-1)?.guarantee).to.equal('fresh');
        expect(sales.flatMap(({ error }) => error ?? [])).to.deep.equal([]);
        world.replica(canary).freeze({ isAsleep: false });
        await rows.update('sell', { id: 4 });
        await rows.agrees(ids, 'ids');
        expect(ids.flatMap(({ error }) => error ?? [])).to.deep.equal([]);
        world.replica(canary).thaw();
      }));
});
