/** The write times at a branch whose clock is wrong (rule K10). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../../src/engine/service/define.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { BranchScene } from './branch-scene.js';
import type { World } from '../world.js';

const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
const NIGHT_HOURS = 14;
const HEARD_MS = 5000;

const service = defineService({
  name: 'shop',
  version: 1,
  tables: { sales: { key: { id: z.int() }, columns: { atMs: z.number() } } },
  queries: {
    times: {
      about: 'Lists the times of the sales',
      args: z.object({}),
      run: (db) =>
        db.all<{ atMs: number }>('SELECT atMs FROM sales ORDER BY id').map(({ atMs }) => atMs),
    },
  },
  updates: {
    sell: {
      about: 'Records a sale',
      ordering: 'causal',
      args: z.object({ id: z.int() }),
      apply: (db, { id }) => db.put('sales', { id, atMs: Date.now() }),
    },
  },
});

describe('a branch', function () {
  this.timeout(60_000);
  let scene: BranchScene;
  let world: World;
  let times: number[];
  afterEach(() => world.close());

  async function start(replicas = 1): Promise<void> {
    scene = new BranchScene({ service, replicas, branches: 1 });
    ({ world } = scene);
    times = [];
    await world.start();
    await sell();
    await world.run(HEARD_MS);
  }

  /** All sites are off for a night, and the branch's clock moves by a further `errorMs`. */
  async function night(errorMs: number): Promise<void> {
    for (const site of world.sites) await world.until(site.shutDown());
    await world.run(NIGHT_HOURS * HOUR_MS);
    world.replica('br-1').stepClock(errorMs);
    for (const site of world.sites) await world.until(site.start());
    await world.run(HEARD_MS);
  }

  /** Returns by how many hours the sale is dated too early. */
  async function sell(tillAheadMs = 0): Promise<number> {
    const till = await scene.clientAt('br-1', {}, tillAheadMs);
    await world.until(till.update('sell', { id: times.length }));
    times = (await world.until(till.query('times'))).value as number[];
    await world.until(till.close());
    return Math.round(Math.abs(world.scheduler.wallMs() - (times.at(-1) ?? 0)) / HOUR_MS);
  }

  const status = async (): Promise<string> =>
    statusTable('shop', await world.until((await scene.clientAt('br-1')).status()));

  it("uses the members' time after its clock has stood still for a night", async () => {
    await start();
    await night(-NIGHT_HOURS * HOUR_MS);
    expect(await sell()).to.equal(0);
  });

  it('dates a sale rightly if it starts without its link after a month', async () => {
    await start();
    await scene.cutOff('br-1');
    for (const site of world.sites) await world.until(site.shutDown());
    await world.run(32 * 24 * HOUR_MS);
    for (const site of world.sites) await world.until(site.start());
    await world.run(HEARD_MS);
    expect(await sell()).to.equal(0);
    expect(await status()).not.to.match(/clock/);
  });

  it('sells with a clock that is years ahead, but only with its link', async () => {
    await start();
    await night(8 * YEAR_MS);
    expect(await sell()).to.equal(0);
    await scene.cutOff('br-1');
    await night(0);
    expect(await sell().catch(String)).to.include('br-1 distrusts its clock');
    scene.reconnect('br-1');
    await world.run(3 * HEARD_MS);
    expect(await sell()).to.equal(0);
    expect(await status()).not.to.include('distrusts');
  });

  it("continues from its data while its link is down, and its own and its till's clock are years behind", async () => {
    const doubt = /br-1 dates updates \d+ days after its clock/;
    await start();
    await night(-8 * YEAR_MS);
    expect(await sell()).to.equal(0);
    await scene.cutOff('br-1');
    await night(0);
    expect(await sell(-YEAR_MS)).to.equal(NIGHT_HOURS);
    await world.run(60_000);
    await sell(-YEAR_MS);
    expect((times.at(-1) ?? 0) - (times.at(-2) ?? 0)).to.be.within(60_000, 70_000);
    expect(await status()).to.match(doubt);
    scene.reconnect('br-1');
    await world.run(3 * HEARD_MS);
    expect(await sell()).to.equal(0);
    expect(await status()).not.to.match(doubt);
    const office = await scene.clientAt('rm-1');
    expect((await world.until(office.query('times'))).value).to.deep.equal(times);
  });

  async function morningWithoutLink(errorMs: number): Promise<void> {
    await start();
    await scene.cutOff('br-1');
    await night(errorMs);
  }

  for (const [what, errorMs] of [
    ['years', 8 * YEAR_MS],
    ['a day', 24 * HOUR_MS],
  ] as const) {
    it(`takes the time from its first till without the link, if its clock is ${what} behind`, async () => {
      await morningWithoutLink(-errorMs);
      expect([await sell(), await sell(5 * HOUR_MS)]).to.deep.equal([0, 0]);
      await world.run(1.1 * HOUR_MS);
      expect(await sell(-YEAR_MS)).to.equal(0);
      scene.reconnect('br-1');
      await world.run(3 * HEARD_MS);
      const office = await scene.clientAt('rm-1');
      expect((await world.until(office.query('times'))).value).to.deep.equal(times);
    });
  }

  it('takes the time from a till that has waited for its start', async () => {
    await morningWithoutLink(-8 * YEAR_MS);
    const till = await scene.clientAt('br-1');
    await world.until(world.crash('br-1'));
    await world.run(300_000);
    const sale = till.update('sell', { id: 1 }, { timeoutMs: 60_000 });
    await world.until(Promise.all([world.startReplica('br-1'), sale]));
    const [, atMs = 0] = (await world.until(till.query('times'))).value as number[];
    expect(world.scheduler.wallMs() - atMs).to.be.within(0, 60_000);
  });

  it('believes no till that is a year ahead', async () => {
    await morningWithoutLink(-8 * YEAR_MS);
    expect([await sell(YEAR_MS), await sell()]).to.deep.equal([NIGHT_HOURS, 0]);
  });

  it('prefers its own plausible clock to that of a till', async () => {
    await morningWithoutLink(0);
    expect(await sell(5 * HOUR_MS)).to.equal(0);
  });

  it("uses the members' time while it waits to rejoin", async () => {
    await start(3);
    const shop = world.replica('br-1');
    const image = shop.copyDisk() ?? expect.fail('no disk');
    await scene.restart('br-1');
    await world.run(HEARD_MS);
    for (const site of world.sites) await world.until(site.shutDown());
    await world.run(72 * HOUR_MS);
    shop.putBack(image);
    // The primary replaces a branch only while all members answer.
    for (const name of ['rm-1', 'rm-2', 'br-1']) await world.until(world.replica(name).start());
    await world.run(3 * HEARD_MS);
    expect(await sell()).to.equal(0);
    expect(scene.report('br-1')['standsIn']).to.equal(true);
  });

  it('is not misled by the clock of the only member that it reaches', async () => {
    await start(3);
    await scene.cutOff('br-1', ['rm-2', 'rm-3']);
    world.replica('rm-1').stepClock(YEAR_MS);
    await world.run(30_000);
    expect(await sell()).to.equal(0);
  });

  it('is like a voting member, whose front end ignores a clock that is years behind', async () => {
    await start(3);
    world.replica('rm-1').stepClock(-8 * YEAR_MS);
    await night(0);
    const till = await scene.clientAt('rm-1');
    await world.until(till.update('sell', { id: 1 }));
    const [, atMs] = (await world.until(till.query('times'))).value as number[];
    expect(atMs).to.be.closeTo(world.scheduler.wallMs(), 10_000);
  });
});
