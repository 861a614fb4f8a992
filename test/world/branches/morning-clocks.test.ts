/** A shop that starts without a link dates its sales by its own clock, or warns that it does not (rule A31). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../../src/engine/service/define.js';
import type { ReplicaTuning } from '../../../src/replica/state.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { between, cut, mend } from '../crowd.js';
import { startWorld, type World } from '../world.js';

const HOUR_MS = 3_600_000;
const HEARD_MS = 5000;

const service = defineService({
  name: 'shop',
  version: 1,
  tables: { prices: { key: { item: z.string() }, columns: { price: z.int(), atMs: z.number() } } },
  queries: {
    price: {
      about: 'Returns the price and its time',
      args: z.object({}),
      run: (db) => db.get('SELECT price, atMs FROM prices') ?? null,
    },
  },
  updates: {
    setPrice: {
      about: 'Sets the price',
      ordering: 'causal',
      args: z.object({ price: z.int() }),
      apply: (db, { price }) => db.put('prices', { item: 'tea', price, atMs: Date.now() }),
    },
  },
});

describe('a shop without a link', () => {
  const SHOP = 'rm-3';
  const LINKS = between([SHOP], ['rm-1', 'rm-2']);
  let world: World;
  let skippedMs: number;
  afterEach(() => world.close());

  async function start(tuning: Partial<ReplicaTuning> = {}): Promise<void> {
    world = await startWorld({ service, frontends: 0, serves: true, tuning });
    skippedMs = 0;
    await setPrice(SHOP, 0);
    cut(world, LINKS, 100);
    await world.run(HEARD_MS);
  }

  function skip(hours: number): void {
    skippedMs += hours * HOUR_MS;
    for (const host of world.replicas) host.stepClock(hours * HOUR_MS);
  }

  async function closeFor(hours: number): Promise<void> {
    await world.until(world.crash(SHOP));
    skip(hours);
    await world.until(world.startReplica(SHOP));
    await world.run(HEARD_MS);
  }

  /** Returns by how many hours the update is dated too early. */
  async function setPrice(site: string, price: number): Promise<number> {
    const client = await world.client([site], { user: 'till' });
    await world.until(client.update('setPrice', { price }));
    const { value } = await world.until(client.query('price'));
    await world.until(client.close());
    const earlyMs = world.scheduler.wallMs() + skippedMs - (value as { atMs: number }).atMs;
    return Math.round(Math.abs(earlyMs) / HOUR_MS);
  }

  const status = async (): Promise<string> =>
    statusTable('shop', await world.until((await world.client([SHOP])).status()));

  const warnings = (): string[] => world.said.filter((line) => line.includes('distrusts'));

  async function priceAtOffice(): Promise<unknown> {
    const office = await world.client(['rm-1'], { user: 'till' });
    return (await world.until(office.query('price'))).value;
  }

  async function expectLaterPriceWins(): Promise<void> {
    await setPrice('rm-1', 1);
    expect(await setPrice(SHOP, 2)).to.equal(0);
    expect(warnings()).to.deep.equal([]);
    mend(world, LINKS);
    await world.run(3 * HEARD_MS);
    expect(await priceAtOffice()).to.include({ price: 2 });
  }

  it("gives each morning's update the morning's time, so its later price wins", async () => {
    await start();
    for (const hours of [14, 16, 14, 21]) {
      await closeFor(hours);
      await setPrice('rm-1', 1);
      expect(await setPrice(SHOP, 2)).to.equal(0);
    }
    await expectLaterPriceWins();
  });

  for (const [pause, hours] of [
    ['a weekend', 62],
    ['a month', 32 * 24],
  ] as const) {
    it(`dates updates rightly after ${pause}`, async () => {
      await start();
      await closeFor(hours);
      await expectLaterPriceWins();
    });

    it(`dates updates rightly after its machine has slept for ${pause}`, async () => {
      await start();
      skip(hours);
      await world.run(HEARD_MS);
      await expectLaterPriceWins();
    });
  }

  for (const [pause, pauseFor] of [
    ['closed', closeFor],
    ['slept', (hours: number) => (skip(hours), world.run(HEARD_MS))],
  ] as const) {
    it(`rejects updates after it has ${pause} for a season, with the remedy, until it hears a member`, async () => {
      await start();
      await pauseFor(90 * 24 - 1);
      const warning = /rm-3 distrusts its clock, which is 90 days ahead.* --max-downtime 91d/;
      const error = await setPrice(SHOP, 1).catch((thrown: unknown) => thrown);
      expect(error).to.include({ code: 'INVALID', definite: true });
      expect(String(error)).to.match(warning);
      expect(await status()).to.match(warning);
      expect(warnings()).to.have.length(1).and.to.match(warning);
      mend(world, LINKS);
      await world.run(3 * HEARD_MS);
      expect(await priceAtOffice()).to.include({ price: 0 });
      expect(await setPrice(SHOP, 2)).to.equal(0);
      expect(await status()).not.to.match(/clock/);
    });
  }

  it('believes a season with that remedy, but not a year', async () => {
    await start({ maxDowntimeMs: 91 * 24 * HOUR_MS });
    await closeFor(90 * 24);
    expect(await setPrice(SHOP, 1)).to.equal(0);
    world.replica(SHOP).stepClock(365 * 24 * HOUR_MS);
    await closeFor(0);
    expect(await setPrice(SHOP, 2).catch(String)).to.include('365 days ahead');
    world.replica(SHOP).stepClock(-365 * 24 * HOUR_MS);
    await world.run(HEARD_MS);
    expect(await setPrice(SHOP, 3)).to.equal(0);
  });

  for (const hours of [3, 365 * 24]) {
    it(`takes no clock for a sleep that the members have found ${hours} h ahead`, async () => {
      await start();
      mend(world, LINKS);
      world.replica(SHOP).stepClock(hours * HOUR_MS);
      await world.run(3 * HEARD_MS);
      cut(world, LINKS, 100);
      await world.run(HEARD_MS);
      expect(await setPrice(SHOP, 1)).to.equal(0);
    });
  }

  it('keeps all updates working after it has believed a date that is a week ahead', async () => {
    await start();
    world.replica(SHOP).stepClock(7 * 24 * HOUR_MS);
    await closeFor(0);
    await setPrice(SHOP, 1);
    world.replica(SHOP).stepClock(-7 * 24 * HOUR_MS);
    mend(world, LINKS);
    await world.run(3 * HEARD_MS);
    await setPrice(SHOP, 2);
    await world.run(HEARD_MS);
    await setPrice('rm-1', 3);
    expect(await priceAtOffice()).to.include({ price: 3 });
    expect(await status()).to.include('write times are 7 days ahead of the clocks');
  });
});
