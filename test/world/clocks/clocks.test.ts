/** Scenario 15: a wall clock is an hour off, steps back or drifts. Clocks only break ties (rule A8). */

import { expect } from 'chai';
import type { Host } from '../../../lab/sim/hosts/host.js';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import { LIMITS } from '../../../src/base/limits.js';
import { type Caller, Crowd, ended, expectRest } from '../crowd.js';
import { byOwnClock } from './own-clock.js';
import { forSeeds, inWorlds, startWorld, type World } from '../world.js';

const HOUR_MS = 3_600_000;
const REST_MS = 3000;
const FRESH = { consistency: 'fresh' } as const;

/** Under load a backup is paused for this long, so that the other processes depend on their timers. */
const PAUSE_MS = 1500;

/** The longest time for a request during that pause. */
const SERVED_MS = 900;

const CLOCK_FAULTS: readonly ((host: Host) => void)[] = [
  (host) => host.stepClock(HOUR_MS),
  (host) => host.stepClock(-HOUR_MS),
  (host) => host.setDrift(500_000),
  (host) => host.setDrift(-500_000),
];

function setRight(host: Host): void {
  host.setDrift(0);
  host.stepClock(-host.clockErrorMs);
}

describe('scenario 15: a client that stamps updates by its own clock', function () {
  this.timeout(60_000);

  it('is refused while it drifts beyond the limit, and continues once its clock is right', () =>
    withOwnClocks(async (world, caller) => {
      caller.host.stepClock(LIMITS.stampAheadMs - 2000);
      caller.host.setDrift(500_000);
      await expectAdds(world, caller, 2);
      await world.run(10_000);
      for (let attempt = 0; attempt < 3; attempt++) {
        const { code, message } = ended(await add(world, caller), 'failed');
        expect(code).to.equal('INVALID');
        expect(message).to.match(/63 s ahead of rm-\d's clock.*correct the client's clock/);
      }
      expect(await sumAt(world, caller)).to.equal(2);
      setRight(caller.host);
      await expectAdds(world, caller, 3);
      expect(await sumAt(world, caller)).to.equal(5);
    }));

  it('can make forced updates while the clock of the primary is a day behind', () =>
    withOwnClocks(async (world, caller) => {
      const put = (value: string) => world.until(caller.update('put', { key: 'cell', value }));
      ended(await put('before'), 'updated');
      world.replica('rm-1').stepClock(-24 * HOUR_MS);
      for (const value of ['one', 'two']) {
        // The stamp must be beyond the limit from the last applied stamp too.
        await world.run(LIMITS.stampAheadMs + 5000);
        ended(await put(value), 'updated');
      }
      expect(world.replica('rm-1').driver?.report(false)['role']).to.equal('primary');
      caller.host.stepClock(2 * HOUR_MS);
      expect(await put('ahead of all')).to.include({ kind: 'failed', code: 'INVALID' });
    }));

  it('overwrites what it has seen after its clock steps back', () =>
    withOwnClocks(async (world, caller, other) => {
      let value = 0;
      for (const stepMs of [0, -1, -HOUR_MS, 1000, -HOUR_MS, 30_000]) {
        caller.host.stepClock(stepMs);
        for (const writer of [caller, other, caller]) {
          ended(await set(world, writer, ++value), 'updated');
          for (const reader of [caller, other]) expect(await get(world, reader)).to.equal(value);
        }
      }
    }));

  it('can write an hour ahead only if most replicas are ahead too, and blocks no later write', () =>
    withOwnClocks(async (world, ahead, right) => {
      for (const host of [ahead.host, world.replica('rm-1')]) host.stepClock(HOUR_MS);
      await world.run(REST_MS);
      expect(await set(world, ahead, 'refused')).to.include({ kind: 'failed', code: 'INVALID' });
      world.replica('rm-2').stepClock(HOUR_MS);
      await world.run(REST_MS);
      ended(await set(world, ahead, 'ahead'), 'updated');
      for (const host of world.replicas) setRight(host);
      await world.run(REST_MS);
      expect(await get(world, right)).to.equal('ahead');
      for (const value of ['right', 'later']) {
        ended(await set(world, right, value), 'updated');
        for (const reader of [ahead, right]) expect(await get(world, reader)).to.equal(value);
      }
    }));
});

describe('scenario 15: a wrong clock', function () {
  this.timeout(60_000);

  for (const stepMs of [HOUR_MS, -HOUR_MS]) {
    it(`does not repeat an update if all clocks step by ${stepMs} ms before its retry`, async () => {
      let answers = 0;
      const world: World = await startWorld({
        wrapTransport: (host, transport) => {
          if (host !== 'client-1') return transport;
          const tapped = new TappedTransport(transport, {
            onReceive: (messages) => {
              if (!messages.some(({ kind }) => kind === 'updated') || ++answers !== 2) return true;
              const { replicas, frontends, clients } = world;
              for (const each of [...replicas, ...frontends, ...clients]) each.stepClock(stepMs);
              tapped.closeAll();
              return false;
            },
          });
          return tapped;
        },
      });
      const crowd = new Crowd(world, 1);
      const caller = await crowd.caller();
      await expectAdds(world, caller, 2);
      expect(answers).to.equal(3);
      await expectRest(world, REST_MS);
      expect(await sumAt(world, caller)).to.equal(2);
      await crowd.expectPromisesKept(2);
      await world.close();
    });
  }

  it('at a client fails or delays no request', () => underLoad((_, worker) => worker));

  it('at a front end fails or delays no request', () =>
    underLoad((world) => world.frontend('fe-1')));

  it('at a replica fails or delays no request', () => underLoad((world) => world.replica('rm-1')));
});

const withOwnClocks = (test: (world: World, one: Caller, two: Caller) => Promise<void>) =>
  inWorlds(
    [1, 2],
    { wrapTransport: (host, inner) => (host.startsWith('client') ? byOwnClock(inner) : inner) },
    async (world, seed) => {
      const crowd = new Crowd(world, seed);
      await test(world, await crowd.caller(['fe-1']), await crowd.caller(['fe-2']));
      await expectRest(world, REST_MS);
      await crowd.expectPromisesKept(3);
    },
  );

const add = (world: World, caller: Caller) =>
  world.until(caller.update('add', { key: 'sum', amount: 1 }));

const set = (world: World, caller: Caller, value: string | number) =>
  world.until(caller.update('set', { key: 'k', value }));

const get = async (world: World, caller: Caller): Promise<unknown> =>
  ended(await world.until(caller.query('get', { key: 'k' }, FRESH)), 'answered').value;

const sumAt = async (world: World, caller: Caller): Promise<unknown> =>
  ended(await world.until(caller.query('count', { key: 'sum' }, FRESH)), 'answered').value;

async function expectAdds(world: World, caller: Caller, times: number): Promise<void> {
  for (let n = 0; n < times; n++) {
    expect(ended(await add(world, caller), 'updated').copies).to.equal(2);
  }
}

/** Applies each clock fault to the chosen host, with a seed of its own. */
const underLoad = (choose: (world: World, worker: Host) => Host): Promise<void> =>
  forSeeds([1, 2, 3, 4], async (seed) => {
    const world = await startWorld({ seed, replicas: 4 });
    const crowd = new Crowd(world, seed, { workers: 1 });
    const host = choose(world, crowd.add());
    const working = crowd.work(PAUSE_MS + 900);
    await world.run(300);
    CLOCK_FAULTS[seed - 1]?.(host);
    world.replica('rm-4').freeze();
    await world.run(PAUSE_MS);
    expect(Math.abs(host.clockErrorMs)).to.be.above(500);
    world.replica('rm-4').thaw();
    setRight(host);
    await world.until(working);
    for (const operation of crowd.operations(0)) {
      const { calledMs, returnedMs, outcome } = operation;
      expect(outcome.kind, JSON.stringify(operation)).to.be.oneOf(['updated', 'answered']);
      expect((returnedMs ?? 0) - calledMs, JSON.stringify(operation)).to.be.at.most(SERVED_MS);
    }
    await expectRest(world, REST_MS);
    await crowd.expectPromisesKept(15);
    await world.close();
  });
