/** The office adopts edition 3 while its branches run edition 2 (rule N5). */

import { expect } from 'chai';
import { z } from 'zod';
import { SeededRandom } from '../../../src/base/random.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { BranchScene } from '../branches/branch-scene.js';
import { expectRest } from '../crowd.js';
import { forSeeds } from '../world.js';

const item = z.object({ item: z.string() });
const SEATS = 'CREATE TABLE seats (n INTEGER PRIMARY KEY, cents INTEGER) WITHOUT ROWID';

const shop = (
  edition: 2 | 3,
  { migration = '', index = '', cents = 1, hasNote = false } = {},
): Service =>
  defineService({
    ...{ name: 'shop', edition, version: edition - 1, queries: {} },
    migrations: edition === 3 ? { 2: migration } : {},
    schema: { forced: `${SEATS}; ${index}` },
    tables: {
      totals: {
        key: item.shape,
        columns: hasNote ? { note: z.string().default('') } : {},
        counters: ['sold'],
      },
    },
    updates: {
      sell: {
        ordering: 'causal',
        args: item,
        apply(db, key) {
          db.ensure('totals', { ...key, ...(hasNote && { note: 'new' }) });
          db.add('totals', key, { sold: 1 });
        },
      },
      book: {
        ordering: 'forced',
        args: item,
        apply(db, key) {
          db.run('INSERT INTO seats SELECT count(*), ? FROM seats', [cents]);
          db.ensure('totals', key as never);
          db.add('totals', key, { sold: 1 });
          return null;
        },
      },
    },
  });

describe('a branch of edition 2 at an office of edition 3', function () {
  this.timeout(120_000);
  let scene: BranchScene;
  afterEach(() => scene.world.close());

  async function release(name: string, service: Service, stop: 'shutDown' | 'crash' = 'shutDown') {
    const { world } = scene;
    const host = world.replica(name);
    await world.until(host[stop]());
    host.service = service;
    await world.until(host.start());
    await world.run(5000);
  }

  async function adopt(adopted = shop(3), seed = 1, branches = 1): Promise<void> {
    scene = new BranchScene({ seed, service: shop(2), replicas: 1, branches });
    await scene.world.start();
    await send('rm-1', 'book');
    await release('rm-1', adopted);
  }

  async function send(site: string, operation: string): Promise<void> {
    const client = await scene.clientAt(site);
    await scene.world.until(client.update(operation, { item: 'tea' }));
    await scene.world.until(client.close());
  }

  const SUMS = 'SELECT (SELECT sold FROM totals) AS sold, sum(cents) AS cents FROM seats';
  const sumsAt = (site: string) => scene.world.replica(site).database?.get(SUMS);

  async function expectSums(sold: number, cents: number): Promise<void> {
    await expectRest(scene.world, 30_000);
    for (const { name } of scene.world.sites) {
      expect(sumsAt(name), name).to.deep.equal({ sold, cents });
      expect(scene.report(name), name).to.include({ failedUpdates: 0 });
    }
    expect(scene.world.halted).to.deep.equal([]);
  }

  it('gets recorded writes and sends forced updates, through kills, cuts and its upgrade', () =>
    forSeeds([1, 2], async (seed) => {
      await adopt(shop(3), seed, 2);
      const random = new SeededRandom(seed);
      const sites = ['rm-1', 'br-1', 'br-2'];
      let [sold, cents] = [1, 1];
      for (let step = 0; step < 12; step++) {
        const [site, branch] = [random.pick(sites), random.pick(sites.slice(1))];
        const isCut = random.chance(1, 3);
        if (isCut) await scene.cutOff(branch);
        const isForced = !isCut && random.chance(1, 2);
        await send(site, isForced ? 'book' : 'sell');
        [sold, cents] = [sold + 1, cents + Number(isForced)];
        if (random.chance(1, 3)) await release(branch, shop(2), 'crash');
        scene.reconnect(branch);
        await scene.world.run(isCut ? 20_000 : 100);
      }
      await expectSums(sold, cents);
      await release('br-1', shop(3), 'crash');
      await send('br-1', 'sell');
      await expectSums(sold + 1, cents);
      await scene.world.close();
    }));

  for (const [what, change, reason, cents] of [
    [
      'converts rows',
      { migration: 'UPDATE seats SET cents = 100', cents: 100 },
      'after other migrations',
      200,
    ],
    ['adds an index', { index: 'CREATE INDEX by_cents ON seats (cents)' }, 'their indexes', 2],
    ['writes a new column', { hasNote: true }, 'the column totals.note', 2],
  ] as const) {
    it(`is outdated, and still sends its sales, if the adoption ${what}`, async () => {
      await adopt(shop(3, change));
      await send('rm-1', 'book');
      await send('rm-1', 'sell');
      await scene.world.run(3000);
      expect(scene.report('br-1')['outdated']).to.include(reason);
      await send('br-1', 'sell');
      await scene.world.run(5000);
      expect(sumsAt('rm-1')).to.deep.equal({ sold: 4, cents });
      await release('br-1', shop(3, change));
      await expectSums(4, cents);
    });
  }

  it('keeps a build that cannot replay its log from starting', async () => {
    await adopt();
    await send('rm-1', 'sell');
    await expectSums(2, 1);
    const { following: _, ...ofEarlierRelease } = shop(2);
    const refusal = await release('br-1', ofEarlierRelease, 'crash').catch(String);
    expect(refusal).to.include('holds the writes of edition 3');
  });
});
