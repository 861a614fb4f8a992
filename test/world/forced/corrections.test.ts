/** A correction corrects and does nothing else, and an import that passes its dry run completes (rule N21). */

import { expect } from 'chai';
import { z } from 'zod';
import type { WorldInit } from '../../../lab/sim/world.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Client } from '../../../src/client/api.js';
import { RECENT_WRITES } from '../../../src/engine/merged/recent-writes.js';
import { defineService } from '../../../src/engine/service/define.js';
import { runningCluster } from '../../../src/imports/rows/destination.js';
import { importFiles, type Wish } from '../../imports/import-files.js';
import { BranchScene } from '../branches/branch-scene.js';
import { expectRest } from '../crowd.js';

const sku = z.string();
const cents = z.int();
const instant = z.iso.datetime({ precision: 3 });
const zoned = z.iso.datetime({ offset: true });
const GOODS = z.object({ sku, cents, note: z.string().default('') });

const service = defineService({
  name: 'shop',
  tables: {
    goods: { key: { sku }, columns: { cents, note: GOODS.shape.note }, counters: ['stock'] },
    stock: { ordering: 'forced', home: 'shop', key: { shop: z.string(), sku } },
    slots: { key: { at: instant, sku } },
    bookings: {
      ordering: 'forced',
      key: { id: z.int() },
      columns: { at: zoned, sku: sku.nullish() },
      unique: [['at']],
      references: [{ columns: ['at', 'sku'], table: 'slots', onRemove: 'refuse' }],
    },
  },
  queries: {},
  updates: {
    offer: { ordering: 'causal', args: GOODS, apply: (db, row) => db.put('goods', row) },
    reprice: {
      ordering: 'causal',
      args: z.object({ sku, cents }),
      apply: (db, { sku, cents }) => db.patch('goods', { sku }, { cents }),
    },
    sell: {
      ordering: 'causal',
      args: z.object({ sku }),
      apply: (db, key) => db.add('goods', key, { stock: -1 }),
    },
  },
});

type Flags = Omit<Wish, 'service'>;
const REPLACE = { replaces: true };

const lines = (count: number, lineOf: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => `${lineOf(at)}\n`).join('');

let scene: BranchScene;
let admin: Client;

async function start(init: Partial<WorldInit> = {}): Promise<void> {
  scene = new BranchScene({ service, replicas: 1, branches: 0, ...init });
  await scene.world.start();
  admin = await scene.clientAt('rm-1', { user: 'admin' });
}

const importing = (
  files: Record<string, string>,
  flags: Flags = {},
  client = admin,
): Promise<string> =>
  scene.world.until(importFiles(runningCluster(client, service), files, { service, ...flags }));

const goods = (text: string, flags?: Flags): Promise<string> =>
  importing({ 'goods.csv': text }, flags);

async function updateAt(
  site: string,
  ...[operation, args]: Parameters<Client['update']>
): Promise<void> {
  await scene.world.until((await scene.clientAt(site)).update(operation, args));
  await scene.world.run(1000);
}

async function expectRows(sql: string, rows: readonly (readonly unknown[])[]): Promise<void> {
  scene.world.network.mendAll();
  await expectRest(scene.world, 60_000);
  for (const { name, database } of scene.world.sites)
    expect(database?.all(sql).map(Object.values), name).to.deep.equal(rows);
}

describe('a correction', function () {
  this.timeout(60_000);
  afterEach(() => scene.world.close());

  for (const [site, init] of Object.entries({
    'br-1': { branches: 1 },
    'rm-3': { replicas: 3, minCopies: 1 },
  }))
    it(`wins over the earlier edits and rows of ${site}, which is cut off, and over no later edit`, async () => {
      await start(init);
      await goods('sku,cents\njam,3\noil,3\ntea,3');
      await expectRest(scene.world, 60_000);
      await scene.cutOff(
        site,
        scene.world.replicas.flatMap(({ name }) => (name === site ? [] : name)),
      );
      await scene.world.run(15_000);
      for (const sku of ['jam', 'tea']) await updateAt(site, 'reprice', { sku, cents: 1 });
      await updateAt(site, 'offer', { sku: 'rye', cents: 1, note: 'own' });
      expect(await goods('sku,cents,note\njam,3,new\noil,3,\ntea,3,', REPLACE)).to.equal(
        'goods: added 0 rows, changed 1 row, skipped 2 equal rows',
      );
      await goods('sku,cents\nrye,4', REPLACE);
      await scene.world.run(1000);
      await updateAt(site, 'reprice', { sku: 'oil', cents: 9 });
      await expectRows('SELECT sku, cents, note FROM goods', [
        ['jam', 3, 'new'],
        ['oil', 9, ''],
        ['rye', 4, 'own'],
        ['tea', 3, ''],
      ]);
    });

  it('writes no equal row if the cluster has seen every edit', async () => {
    await start();
    await scene.world.run(3000);
    for (const flags of [{}, REPLACE]) await goods('sku,cents\ntea,3', flags);
    await expectRows(`SELECT 1 FROM ${RECENT_WRITES} WHERE table_name = 'goods'`, []);
  });

  it('writes nothing if the primary would drop the equal values', async () => {
    await start({ branches: 1 });
    const earlier = Object.assign(Object.create(null) as Client, {
      service: admin.service,
      query: admin.query.bind(admin),
      status: admin.status.bind(admin),
      update: (name: string, args: object) =>
        admin.update(name, { ...args, overwrites: undefined }),
    });
    expect(await importing({ 'goods.csv': 'sku,cents\ntea,3' }, REPLACE, earlier)).to.match(
      /^VERSION: .* upgrade all members and front ends first$/,
    );
    await expectRows('SELECT * FROM goods', []);
  });

  for (const branches of [0, 1])
    it(`changes a counter only on request, with ${branches} branches`, async () => {
      await start({ branches });
      await goods('sku,cents,stock\njam,3,10\ntea,3,10');
      for (const sku of ['jam', 'tea']) await updateAt('rm-1', 'sell', { sku });
      const list = 'sku,cents,stock\njam,3,\nrye,1,7\ntea,4,10';
      expect(await goods(list, REPLACE))
        .to.include('the counter goods.stock differs in 2 rows')
        .and.include('added 1 row, changed 1 row, skipped 1 equal row');
      await expectRows('SELECT cents, stock FROM goods', [
        [3, 9],
        [1, 7],
        [4, 9],
      ]);
      await goods(list, { ...REPLACE, setsCounters: true });
      await expectRows('SELECT stock FROM goods', [[0], [7], [10]]);
    });

  it('refuses the codes that a spreadsheet has changed, unless the file has both or the user insists', async () => {
    await start();
    await goods('sku,cents,note\n0017,1,01234\n90.750,1,\n2026-03-01,1,\n007,1,');
    const saved = 'sku,cents\n17,2\n90.75,2\n01.03.2026,2\n007,2\n7,2\n18,2';
    const faults = (await goods(saved, REPLACE)).match(
      /line \d: no row has this key, but the cluster has sku "[^"]+"/g,
    );
    expect(faults?.map((fault) => fault.replace(/:.* /, ' '))).to.have.members([
      'line 2 "0017"',
      'line 3 "90.750"',
      'line 4 "2026-03-01"',
    ]);
    expect(await goods('sku,note\n0017,1234', REPLACE)).to.include(
      'note is "1234", and the cluster has "01234"',
    );
    await expectRows('SELECT count(*), max(cents), max(note) FROM goods', [[4, 1, '01234']]);
    expect(await goods(saved, { ...REPLACE, hasNewCodes: true })).to.include('added 5 rows');
  });

  it('finds a changed code beyond the first page of keys', async () => {
    await start();
    const at = '2026-03-01T10:00:00.000Z';
    const slots = (text: string, flags?: Flags) =>
      importing({ 'slots.csv': `at,sku\n${text}` }, flags);
    await slots(`${lines(2600, (id) => `${at},${"'".repeat(200)}${id}`)}${at},0017`);
    expect(await slots(`${at},17`, REPLACE)).to.include('sku "0017"');
  });
});

describe('the checks of an import', function () {
  this.timeout(60_000);
  afterEach(() => scene.world.close());

  /** The goods fill a whole update, and come first. */
  async function expectRefused(
    files: Record<string, string>,
    cause: string,
    client = admin,
  ): Promise<void> {
    const all = {
      'all goods.csv': `sku,cents\n${lines(LIMITS.importRows, (id) => `g${id},1`)}`,
      ...files,
    };
    const renames = [{ from: 'all goods', to: 'goods' }];
    for (const isDryRun of [true, false])
      expect(await importing(all, { isDryRun, renames }, client)).to.include(cause);
    await expectRows('SELECT count(*) FROM goods', [[0]]);
  }

  const stockOf = (shop: string) => ({
    'stock.csv': `shop,sku\n${lines(600, (id) => `a${id},tea`)}${shop},tea`,
  });

  it("refuse a branch's home, a slip of its name, and a name that no update can have", async () => {
    await start({ branches: 1 });
    await expectRefused(stockOf('br-1'), 'only the branch br-1 may write the rows of its home');
    await expectRefused(stockOf('BR-1'), 'did you mean br-1?');
    await expectRefused(
      stockOf('x'.repeat(LIMITS.homeLength + 1)),
      `${LIMITS.homeLength} are allowed`,
    );
    await expectRefused(stockOf(''), 'must be a name');
    expect(await importing(stockOf('BR-1'), { newHomes: ['BR-1'] })).to.include('added 601 rows');
    expect(await importing({ 'stock.csv': 'shop,sku\nBR-1,jam' })).to.include('added 1 row');
  });

  it("refuse a branch's front end", async () => {
    await start({ branches: 1 });
    await expectRefused({}, 'branch', await scene.clientAt('br-1', { user: 'admin' }));
  });

  it('compare unique times by their instant, and the keys of parents by their text', async () => {
    await start();
    const bookings = (text: string) => ({ 'bookings.csv': `id,at,sku\n${text}` });
    await importing({
      ...bookings('1,2026-03-01T09:00:00Z,'),
      'slots.csv': 'at,sku\n2026-03-02 09:00Z,tea',
    });
    await expectRefused(
      bookings('2,2026-03-01T08:00:00Z,\n3,2026-03-01T08:00:00.000Z,'),
      'but line 2 also has',
    );
    await expectRefused(bookings('2,2026-03-01 10:00+01,'), 'another row in the cluster has');
    await expectRefused(bookings('2,2026-03-02T09:00:00Z,tea'), 'refers to no row of slots');
    expect(await importing(bookings('2,2026-03-02T09:00:00.000Z,tea'))).to.include('added 1 row');
  });
});
