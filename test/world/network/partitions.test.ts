/** Scenarios 9 and 11: both sides of a partition serve what they can guarantee, and gossip takes detours. */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { SeededRandom } from '../../../src/base/random.js';
import { DEFAULT_TUNING } from '../../../src/replica/state.js';
import { between, type Caller, Crowd, cut, ended, expectRest, type Link, mend } from '../crowd.js';
import { inWorlds, type World } from '../world.js';

/** The seed decides when a cut connection breaks: after the ping timeout, sooner, or never. */
const breakAfterMs = (seed: number): number | null => [LIMITS.deadPeerMs, 400][seed % 3] ?? null;

const { gossipIntervalMs } = DEFAULT_TUNING;

/** A broken connection or a dial times out, the next dial waits, and two rounds of gossip follow. */
const HEAL_MS =
  Math.max(LIMITS.deadPeerMs, LIMITS.dialMs) + LIMITS.reconnectMaxMs + 2 * gossipIntervalMs;

/** A front end waits at most 2 s for a silent replica (rules H). */
const SERVED_MS = 2500;

/** A record reaches the neighbours at once, and their neighbours within two rounds of gossip. */
const TWO_HOPS_MS = 500 + 2 * gossipIntervalMs;

/** The links that a ring of five lacks. */
const CHORDS: readonly Link[] = [
  ...between(['rm-1'], ['rm-3', 'rm-4']),
  ...between(['rm-2'], ['rm-4', 'rm-5']),
  ...between(['rm-3'], ['rm-5']),
];

const FRESH = { consistency: 'fresh', timeoutMs: 2000 } as const;
const SUM = { key: 'sum' };

describe('scenario 9: a partition', function () {
  this.timeout(60_000);

  it('of two replicas leaves both serving fresh reads, and loses no update', () =>
    inWorlds([1, 3], { replicas: 2 }, (world, seed) =>
      whilePartitioned(world, seed, ['rm-2'], async (...callers) => {
        await Promise.all(callers.map((caller) => useLoneReplica(world, caller)));
        // Of two replicas, each holds every update with two copies.
        for (const caller of callers) await expectSum(caller, 5);
      }),
    ));

  it('of three replicas leaves the lone one serving causal reads only, and loses no update', () =>
    inWorlds([1, 2, 3], {}, (world, seed) =>
      whilePartitioned(world, seed, ['rm-2', 'rm-3'], async (one, two) => {
        await Promise.all([useLoneReplica(world, one), addFive(world, two, 2)]);
        await expectSum(two, 5);
        const fresh = ended(await one.query('count', SUM, FRESH), 'failed');
        expect(fresh.code).to.equal('UNAVAILABLE');
        expect(fresh.message).to.include('needs 2 members');
        for (const consistency of ['causal', 'auto'] as const) {
          const answer = await one.query('count', SUM, { consistency });
          expect(answer).to.include({ kind: 'answered', guarantee: 'causal', value: 5 });
        }
      }),
    ));
});

describe('scenario 11: replicas converge', function () {
  this.timeout(60_000);

  it('in a ring of five', () =>
    inWorlds([1, 2], { replicas: 5, frontends: 3 }, async (world, seed) => {
      const crowd = new Crowd(world, seed, { workers: 3 });
      await convergeWhileCut(world, crowd, CHORDS, breakAfterMs(seed));
      await crowd.expectPromisesKept(30);
    }));

  it('in a ring of five whose front ends reach one replica each', () =>
    inWorlds([1], { replicas: 5, frontends: 5 }, async (world, seed) => {
      const crowd = new Crowd(world, seed);
      const links = world.frontends.flatMap(({ name }, index) => {
        crowd.add([name]);
        const others = world.replicas.toSpliced(index, 1).map((host) => host.name);
        return between([name], others);
      });
      await convergeWhileCut(world, crowd, [...CHORDS, ...links], 400);
      // The final fresh reads need four members.
      world.network.mendAll();
      await world.run(HEAL_MS);
      await crowd.expectPromisesKept(5);
    }));

  it('through a third replica', () =>
    inWorlds([2, 3], {}, async (world, seed) => {
      const crowd = new Crowd(world, seed, { workers: 3 });
      await convergeWhileCut(world, crowd, between(['rm-1'], ['rm-3']), breakAfterMs(seed));
      await crowd.expectPromisesKept(30);
    }));

  it('after their links have flapped', () =>
    inWorlds([1, 2], {}, async (world, seed) => {
      const crowd = new Crowd(world, seed, { workers: 6 });
      const random = new SeededRandom(seed).child('flaps');
      const flap = async (link: Link): Promise<void> => {
        const links = between([link[0]], [link[1]]);
        for (let times = 0; times < 15; times++) {
          cut(world, links, random.pick([20, 300, null]));
          await world.pause(random.below(400));
          mend(world, links);
          await world.pause(random.below(300));
        }
      };
      const flapping = [flap(['rm-1', 'rm-2']), flap(['rm-2', 'rm-3']), flap(['rm-1', 'rm-3'])];
      await world.until(Promise.all([crowd.work(5000), flap(['fe-1', 'rm-1']), ...flapping]));
      expect(world.network.statistics.broken).to.be.above(10);
      await expectRest(world, HEAL_MS);
      await crowd.expectPromisesKept(20);
    }));
});

/** Separates rm-1 from `others` under load. Each side has a front end, a worker and one of the callers. */
async function whilePartitioned(
  world: World,
  seed: number,
  others: readonly string[],
  use: (one: Caller, two: Caller) => Promise<void>,
): Promise<void> {
  const crowd = new Crowd(world, seed);
  const [one, two] = [await crowd.caller(['fe-1']), await crowd.caller(['fe-2'])];
  const links = between(
    ['rm-1', 'fe-1', one.host.name, crowd.add(['fe-1']).name],
    [...others, 'fe-2', two.host.name, crowd.add(['fe-2']).name],
  );
  await world.until(crowd.work(500));
  cut(world, links, breakAfterMs(seed));
  await world.until(Promise.all([use(one, two), crowd.work(4000)]));
  mend(world, links);
  const healed = world.pause(HEAL_MS);
  await expectRest(world, HEAL_MS);
  // The replicas may agree before the front ends have redialled them.
  await world.until(healed);
  for (const caller of [one, two]) await world.until(expectSum(caller, 10));
  await crowd.expectPromisesKept(15);
}

async function convergeWhileCut(
  world: World,
  crowd: Crowd,
  links: readonly Link[],
  breaksMs: number | null,
): Promise<void> {
  cut(world, links, breaksMs);
  await world.until(crowd.work(2500));
  expect(world.network.statistics.lost, 'frames lost on cut links').to.be.above(0);
  await expectRest(world, TWO_HOPS_MS);
}

/** Expects updates to succeed with one copy, and an error for an update that requires two. */
async function useLoneReplica(world: World, caller: Caller): Promise<void> {
  await addFive(world, caller, 1);
  const args = { key: caller.session, value: 1 };
  const doubtful = await caller.update('set', args, { minCopies: 2, timeoutMs: 2500 });
  expect(doubtful).to.include({ kind: 'unknown', code: 'UNAVAILABLE' });
  expect(doubtful).to.have.property('message').that.includes('durable at 1 replica, 2 were asked');
}

async function addFive(world: World, caller: Caller, copies: number): Promise<void> {
  for (let n = 1; n <= 5; n++) {
    const sentMs = world.scheduler.monotonicMs();
    const added = await caller.update('add', { ...SUM, amount: 1 });
    expect(ended(added, 'updated').copies).to.equal(copies);
    expect(world.scheduler.monotonicMs() - sentMs).to.be.at.most(SERVED_MS);
    expect(await caller.query('count', SUM, { consistency: 'causal' })).to.include({ value: n });
  }
}

async function expectSum(caller: Caller, value: number): Promise<void> {
  const answer = ended(await caller.query('count', SUM, FRESH), 'answered');
  expect(answer).to.include({ guarantee: 'fresh', value });
}
