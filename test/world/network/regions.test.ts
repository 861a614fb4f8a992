/** Latency across regions in virtual time, and the choice of copies (rules A20, A21). */

import { expect } from 'chai';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { HearsayError } from '../../../src/base/errors.js';
import type { Client } from '../../../src/client/api.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { movies } from '../../../src/services/movies/movies.js';
import { Regions, ROUND_TRIP_MS } from './regions.js';

const PAIRS = [1, 1, 2, 2, 3, 3];
const SINGLES = [1, 2, 3];

/** A tenth of the two round trips that consensus needs away from its leader. */
const LOCAL_MS = 0.2 * ROUND_TRIP_MS;

const percentile = (times: readonly number[], part: number): number =>
  times.toSorted((one, other) => one - other)[Math.floor(times.length * part)] ?? Number.NaN;

describe('a cluster across regions', function () {
  this.timeout(120_000);
  let world: Regions;

  async function start(layout: readonly number[], init: Partial<WorldInit> = {}): Promise<void> {
    world = new Regions(layout, init);
    await world.start();
    await world.run(2000);
  }
  afterEach(() => world.close());

  const timeMs = (request: () => Promise<unknown>) => world.until(world.timeMs(request));
  const errorOf = (request: Promise<unknown>): Promise<HearsayError> =>
    world.until(
      request.then(
        () => expect.fail('the request succeeded'),
        (error: HearsayError) => error,
      ),
    );

  async function writeEverywhere(): Promise<() => Promise<unknown>> {
    const stops: (() => Promise<void>)[] = [];
    for (const region of world.numbers) {
      for (const operation of ['set', 'put']) {
        const client = await world.clientIn(region);
        stops.push(world.repeat(() => client.update(operation, world.entry()), 10 + region));
      }
    }
    return () => world.until(Promise.all(stops.map((stop) => stop())));
  }

  /** Each session mixes all kinds of requests, so each request depends on what the previous one has seen. */
  async function expectGoals(
    region: number,
    clients: readonly Client[],
    isBusy = false,
  ): Promise<void> {
    const times: Record<'update' | 'causal' | 'fresh' | 'forced', number[]> = {
      update: [],
      causal: [],
      fresh: [],
      forced: [],
    };
    for (const client of [...clients, ...clients, ...clients]) {
      const { key, value } = world.entry();
      const read = (consistency: 'causal' | 'fresh') => async () =>
        expect(await client.query('get', { key }, { consistency })).to.include({ value });
      const update = () => client.update('set', { key, value }, { minCopies: 2 });
      times.update.push(await world.timeMs(update));
      times.causal.push(await world.timeMs(read('causal')));
      times.fresh.push(await world.timeMs(read('fresh')));
      times.update.push(await world.timeMs(update));
      times.forced.push(await world.timeMs(() => client.update('put', { key, value })));
    }
    const seen = `region ${region}: ${JSON.stringify(times)}`;
    expect(percentile(times.update, 0.9), seen).to.be.at.most(LOCAL_MS);
    expect(percentile(times.causal, 0.9), seen).to.be.at.most(LOCAL_MS);
    expect(percentile(times.fresh, 0.5), seen).to.be.at.most(1.1 * ROUND_TRIP_MS);
    expect(percentile(times.fresh, 0.9), seen).to.be.at.most(ROUND_TRIP_MS + LOCAL_MS);
    // A busy primary begins a trial only after the commit of the last one (rule N6).
    const consensusMs = ((region === 1 ? 1 : 2) + Number(isBusy)) * ROUND_TRIP_MS;
    expect(percentile(times.forced, 0.5), seen).to.be.at.most(consensusMs + LOCAL_MS);
  }

  async function sessionsIn(region: number): Promise<Client[]> {
    const clients: Client[] = [];
    while (clients.length < 4) clients.push(await world.clientIn(region));
    return clients;
  }

  it('serves causal requests locally and fresh reads in one round trip, when idle', async () => {
    await start(PAIRS);
    for (const region of world.numbers)
      await world.until(expectGoals(region, await sessionsIn(region)));
  });

  it('adds a round trip only to forced updates while all regions write', async () => {
    await start(PAIRS);
    const sessions = [await sessionsIn(1), await sessionsIn(2), await sessionsIn(3)];
    const stop = await writeEverywhere();
    await world.until(
      Promise.all(sessions.map((clients, index) => expectGoals(index + 1, clients, true))),
    );
    await stop();
  });

  for (const seed of [1, 2, 3]) {
    it(`does not pause the updates of a region that is cut off, seed ${seed}`, async () => {
      await start(PAIRS, { seed });
      const far = await world.clientIn(1);
      const stopFar = world.repeat(() => far.update('set', world.entry()), 1);
      const times: number[] = [];
      const stops = (await sessionsIn(3)).map((client, index) =>
        world.repeat(async () => {
          await client.query('get', { key: 'k' }, { consistency: index < 2 ? 'causal' : 'auto' });
          times.push(
            await world.timeMs(() => client.update('set', world.entry(), { minCopies: 2 })),
          );
        }, 20),
      );
      await world.run(300);
      world.cutOff(3);
      await world.until(stopFar());
      await world.run(2500);
      await world.until(Promise.all(stops.map((stop) => stop())));
      expect(times.length).to.be.above(100);
      expect(Math.max(...times)).to.be.below(ROUND_TRIP_MS / 2);
    });
  }

  it('fetches from a near peer what the distant creator cannot deliver', async () => {
    await start(PAIRS);
    const [far, near] = [await world.clientIn(1), await world.clientIn(3)];
    for (const name of ['rm-1', 'rm-2', 'rm-3', 'rm-4'])
      world.network.cut(name, 'rm-6', { breakAfterMs: null });
    await world.until(far.update('set', { key: 'k', value: 1 }));
    expect(await world.until(near.query('get', { key: 'k' }))).to.include({ value: 1 });
    expect(await timeMs(() => near.update('set', world.entry()))).to.be.below(ROUND_TRIP_MS / 2);
  });

  it('lets a later update in a remote region win', async () => {
    await start([1, 1, 1, 2, 2]);
    const [central, remote] = [await world.clientIn(1), await world.clientIn(2)];
    await world.until(central.update('set', { key: 'k', value: 'earlier' }));
    await world.run(5);
    await world.until(remote.update('set', { key: 'k', value: 'later' }));
    expect(await world.until(central.query('get', { key: 'k' }))).to.include({ value: 'later' });
  });

  it('runs a causal check locally, and any other check as a fresh read', async () => {
    await start(SINGLES, { service: movies });
    const client = await world.clientIn(2, { user: '1' });
    const refusal = (operation: string) => () =>
      client
        .update(operation, { movieId: 1, rating: 3 })
        .catch((error: HearsayError) => expect(error.code).to.equal('REFUSED'));
    expect(await timeMs(refusal('rate'))).to.be.below(LOCAL_MS);
    expect(await timeMs(refusal('create'))).to.be.at.least(ROUND_TRIP_MS);
  });

  it('shows zones and round trips in the status', async () => {
    await start(SINGLES);
    const status = await world.until((await world.clientIn(2)).status());
    const table = statusTable('kv', status);
    expect(table).to.match(/from rm-1 +region-1 +- +8\d ms +8\d ms/);
    expect(table).to.match(/from fe-2 +region-2 +8\d ms +\d\.0 ms +8\d ms/);
    expect(table).to.match(/from fe-3 +region-3 +- +- +-/);
  });

  describe('with one replica in each', () => {
    it('waits for a second copy by default, and not at all with copies: 1', async () => {
      await start(SINGLES);
      const stop = await writeEverywhere();
      const [usual, quick] = [await world.clientIn(2), await world.clientIn(2, { copies: 1 })];
      expect(await timeMs(() => usual.update('set', world.entry()))).to.be.at.least(ROUND_TRIP_MS);
      const freshMs = (client: Client) => timeMs(() => client.query('get', { key: 'k' }));
      const usualMs: number[] = [];
      for (const value of [1, 2, 3]) {
        const bothMs = await timeMs(async () => {
          expect(await quick.update('set', { key: 'k', value })).to.include({ copies: 1 });
          expect(await quick.query('get', { key: 'k' }, { consistency: 'causal' })).to.include({
            value,
          });
        });
        expect(bothMs).to.be.below(LOCAL_MS);
        expect(await freshMs(quick)).to.be.within(ROUND_TRIP_MS, ROUND_TRIP_MS + LOCAL_MS);
        usualMs.push(await freshMs(usual));
      }
      expect(percentile(usualMs, 0.5)).to.be.within(ROUND_TRIP_MS, ROUND_TRIP_MS + LOCAL_MS);
      // The local answer of a second round may show a new update, and then waits for a distant holder.
      expect(Math.max(...usualMs)).to.be.at.most(2 * ROUND_TRIP_MS + LOCAL_MS);
      expect(await world.until(quick.update('set', world.entry(), { minCopies: 2 }))).to.include({
        copies: 2,
      });
      await stop();
      world.cutOff(2);
      expect(await timeMs(() => quick.update('set', world.entry()))).to.be.below(LOCAL_MS);
    });
  });

  describe('with minZones: 2', () => {
    it('keeps an update whose region is lost right after the answer', async () => {
      await start(PAIRS, { tuning: { gossip: 'off' } });
      const client = await world.clientIn(3, { minZones: 2 });
      expect(await timeMs(() => client.update('set', { key: 'k', value: 1 }))).to.be.below(
        ROUND_TRIP_MS + LOCAL_MS,
      );
      for (const name of ['rm-5', 'rm-6']) await world.until(world.crash(name));
      expect(await world.until(client.query('get', { key: 'k' }))).to.include({ value: 1 });
    });

    it('turns to a third zone if the second is silent', async () => {
      await start(PAIRS);
      const clients = await sessionsIn(3);
      world.cutOff(2);
      const updates = clients.map((client) => client.update('set', world.entry(), { minZones: 2 }));
      expect(await timeMs(() => Promise.all(updates))).to.be.below(1000);
    });

    for (const [operation, title] of [
      ['set', 'fails a causal update in one zone'],
      ['put', 'fails a forced update in one zone'],
    ] as const) {
      it(`${title}, if the front end requires two`, async () => {
        await start([1, 1, 2], { minZones: 2 });
        const client = await world.clientIn(1, { copies: 1, timeoutMs: 2500 });
        const timesMs: number[] = [];
        for (const _ of [1, 2, 3, 4, 5])
          timesMs.push(await timeMs(() => client.update(operation, world.entry())));
        // If the other zone answers before its disk has the entry, the front end asks again.
        expect(Math.min(...timesMs)).to.be.within(ROUND_TRIP_MS, ROUND_TRIP_MS + 2 * LOCAL_MS);
        expect(Math.max(...timesMs)).to.be.below(5 * ROUND_TRIP_MS);
        world.cutOff(2);
        const error = await errorOf(client.update(operation, world.entry()));
        expect(error).to.include({ code: 'UNAVAILABLE', definite: false });
        expect(error.message).to.match(/zone.*rm-3/);
      });
    }

    it('rejects an update at once if the cluster has one zone', async () => {
      await start([1, 1]);
      const client = await world.clientIn(1, { minZones: 2 });
      const error = await errorOf(client.update('set', world.entry()));
      expect(error).to.include({ code: 'INVALID', definite: true });
      expect(error.message).to.contain('--zone');
    });
  });

  describe('a client', () => {
    it('moves to the nearest of its front ends amid updates, and stays there', async () => {
      await start(SINGLES);
      const client = await world.clientIn(3, {}, ['fe-1', 'fe-2', 'fe-3']);
      const moves: string[] = [];
      client.on('moved', ({ frontend }) => moves.push(frontend));
      const stop = world.repeat(() => client.update('set', world.entry()), 0);
      await world.run(2000);
      await world.until(stop());
      await world.run(35_000);
      expect(moves).to.deep.equal([world.frontend('fe-3').address]);
    });

    it('returns home after a failover, but keeps a distant front end that it has chosen', async () => {
      await start(SINGLES);
      const [local, guest] = [await world.clientIn(3), await world.clientIn(3, {}, ['fe-1'])];
      world.crashFrontend('fe-3');
      await world.until(local.update('set', world.entry()));
      await world.until(world.startFrontend('fe-3'));
      await world.run(35_000);
      expect(local.frontend).to.equal(world.frontend('fe-3').address);
      expect(guest.frontend).to.equal(world.frontend('fe-1').address);
    });
  });
});
