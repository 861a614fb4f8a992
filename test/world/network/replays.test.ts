/** Scenario 19: messages between replicas arrive twice, out of order, or hours late. No update executes twice. */

import { expect } from 'chai';
import { SeededRandom } from '../../../src/base/random.js';
import { DEFAULT_TUNING } from '../../../src/replica/state.js';
import { Crowd, ended, expectRest } from '../crowd.js';
import { ReplayingNetwork } from './replaying-network.js';
import { forSeeds, startWorld, type World } from '../world.js';

const REST_MS = 3 * DEFAULT_TUNING.gossipIntervalMs;
const ADDS = 20;

interface Scene {
  readonly world: World;
  /** Runs the workers for a second, and expects no timestamp of a replica to shrink. */
  readonly work: () => Promise<unknown>;
  /** Delivers all frames between replicas twice more, in random order, within a second. */
  readonly replay: () => Promise<void>;
}

describe('scenario 19: repeated gossip', function () {
  this.timeout(60_000);

  it('is harmless if half of all frames are doubled or reordered', () =>
    inScenes(async ({ world, work }) => {
      const { conditions, statistics } = world.network;
      Object.assign(conditions, { duplicatePerMille: 500, reorderPerMille: 500 });
      for (let second = 0; second < 3; second++) await world.until(work());
      Object.assign(conditions, world.normalConditions);
      expect(Math.min(statistics.duplicated, statistics.reordered)).to.be.above(200);
    }));

  it('changes nothing three hours later, and delays no new update', () =>
    inScenes(async ({ world, work, replay }) => {
      await expectRest(world, REST_MS);
      await sleepThreeHours(world);
      await expectRest(world, REST_MS);
      const before = reportsOf(world);
      await world.until(replay());
      await expectRest(world, REST_MS);
      expect(reportsOf(world)).to.deep.equal(before);
      await world.until(Promise.all([work(), replay()]));
    }));

  it('is harmless for later starts of all replicas', () =>
    inScenes(async ({ world, work, replay }) => {
      await expectRest(world, REST_MS);
      for (const host of world.replicas) await host.crash();
      await sleepThreeHours(world);
      for (const host of world.replicas) await world.until(host.start());
      // A replay needs the connections between the replicas.
      await world.run(500);
      await world.until(Promise.all([work(), replay()]));
    }));
});

/** Runs `test` after a second of load, and then checks a counter and the history. */
const inScenes = (test: (scene: Scene) => Promise<void>): Promise<void> =>
  forSeeds([1, 2], async (seed) => {
    const network = new ReplayingNetwork();
    const world = await startWorld({
      seed,
      wrapTransport: (host, transport) =>
        host.startsWith('rm-') ? network.listening(host, transport) : transport,
    });
    // The frames of a join are invalid between members, and would close their connection.
    network.frames.length = 0;
    const crowd = new Crowd(world, seed, { workers: 3 });
    const caller = await crowd.caller();
    const add = async (): Promise<void> => {
      for (let n = 0; n < ADDS; n++) {
        ended(await caller.update('add', { key: 'sum', amount: 1 }), 'updated');
      }
    };
    const seen = new Map<string, number>();
    const work = () => Promise.all([crowd.work(1000), expectGrowingTimestamps(world, seen)]);
    await world.until(Promise.all([work(), add()]));
    await test({ world, work, replay: () => replayAll(world, network, seed) });
    await expectRest(world, REST_MS);
    const sum = await world.until(caller.query('count', { key: 'sum' }, { consistency: 'fresh' }));
    expect(ended(sum, 'answered').value).to.equal(ADDS);
    await crowd.expectPromisesKept(35);
    await world.close();
  });

/** Pauses all machines meanwhile, so that the hours cost no events. */
async function sleepThreeHours(world: World): Promise<void> {
  const machines = [...world.replicas, ...world.frontends, ...world.clients];
  for (const machine of machines) machine.freeze();
  await world.run(3 * 3_600_000);
  for (const machine of machines) machine.thaw();
  await world.run(1000);
}

async function replayAll(world: World, network: ReplayingNetwork, seed: number): Promise<void> {
  const random = new SeededRandom(seed).child('replay');
  const frames = [...network.frames, ...network.frames]
    .map((frame) => ({ frame, position: random.below(2 ** 30) }))
    .sort((one, other) => one.position - other.position);
  let replayed = 0;
  for (const [index, { frame }] of frames.entries()) {
    if (network.replay(frame)) replayed++;
    if (index % Math.ceil(frames.length / 200) === 0) await world.pause(5);
  }
  expect(replayed, 'frames that found a connection').to.be.above(0.9 * frames.length);
}

const reportsOf = (world: World): unknown =>
  world.replicas.map(({ driver }) => {
    // An old heartbeat has an old time and an old view, which may cause a harmless election.
    const { clockAheadMs: _, role: _role, view: _view, ...rest } = driver?.report(true) ?? {};
    return { ...rest, executed: driver?.figures.updatesExecuted };
  });

/** Samples the timestamps for a second. An origin may leave a timestamp (rule D9), but its count never falls. */
async function expectGrowingTimestamps(world: World, seen: Map<string, number>): Promise<void> {
  for (let sample = 0; sample < 50; sample++) {
    for (const { name, driver } of world.replicas) {
      const report = driver?.report(false);
      for (const kind of ['replicaTS', 'valueTS'] as const) {
        for (const [origin, count] of Object.entries(report?.[kind] ?? {})) {
          const key = `${name} ${kind} ${origin}`;
          expect(count, key).to.be.at.least(seen.get(key) ?? 0);
          seen.set(key, count);
        }
      }
    }
    await world.pause(20);
  }
}
