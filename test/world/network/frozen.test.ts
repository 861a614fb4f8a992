/** Scenario 8: a replica is paused, and resumes with outdated knowledge. test/integration sends a real SIGSTOP. */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { DEFAULT_TUNING } from '../../../src/replica/state.js';
import { between, type Caller, Crowd, cut, ended, expectRest, mend } from '../crowd.js';
import { inWorlds, type World } from '../world.js';

/** Each seed pauses the replica with its number. rm-1 is the primary. */
const SEEDS = [1, 3];

/** Connections survive the first pause, and break during the second. */
const PAUSES_MS = [4000, 30_000];

/** The pause before the next dial, and two rounds of gossip. */
const CATCH_UP_MS = LIMITS.reconnectMaxMs + 2 * DEFAULT_TUNING.gossipIntervalMs;

const KEY = { key: 'k' };

describe('scenario 8: a paused replica', function () {
  this.timeout(60_000);

  it('delays requests no longer with each further pause', () =>
    inWorlds([1], {}, async (world, seed) => {
      const crowd = new Crowd(world, seed, { workers: 4 });
      for (let times = 1; times <= 6; times++) {
        const fromMs = world.scheduler.monotonicMs();
        world.replica('rm-1').freeze();
        await world.until(crowd.work(1500));
        world.replica('rm-1').thaw();
        expectServed(crowd, fromMs, 500);
        await world.until(crowd.work(500));
      }
    }));

  for (const forMs of PAUSES_MS) {
    it(`delays no request for long, and catches up after ${forMs / 1000} s`, () =>
      inWorlds(SEEDS, {}, async (world, seed) => {
        const crowd = new Crowd(world, seed, { workers: 3 });
        const victim = world.replica(`rm-${seed}`);
        const working = crowd.work(2000);
        await world.run(1000);
        const fromMs = world.scheduler.monotonicMs();
        victim.freeze();
        await world.until(working);
        await world.run(forMs - 2000);
        const workingAgain = crowd.work(2000);
        await world.run(1000);
        victim.thaw();
        await world.until(workingAgain);
        await expectRest(world, CATCH_UP_MS);
        expectServed(crowd, fromMs, 1000);
        await crowd.expectPromisesKept(40);
      }));

    it(`gives no fresh answer alone after ${forMs / 1000} s`, () =>
      inWorlds(SEEDS, {}, async (world, seed) => {
        const crowd = new Crowd(world, seed);
        const [writer, reader] = [await crowd.caller(['fe-1']), await crowd.caller(['fe-2'])];
        await write(world, writer, 'old');
        await expectRest(world, CATCH_UP_MS);
        // The reader reaches only rm-3, and the new value must not wait in that replica's sockets.
        const links = between([reader.host.name, 'fe-2', 'rm-3'], ['fe-1', 'rm-1', 'rm-2']);
        world.replica('rm-3').freeze();
        cut(world, links, forMs / 2);
        await write(world, writer, 'new');
        await world.run(forMs);

        world.replica('rm-3').thaw();
        const read = (consistency: 'fresh' | 'auto') =>
          reader.query('get', KEY, { consistency, timeoutMs: 3000 });
        const [fresh, auto] = await world.until(Promise.all([read('fresh'), read('auto')]));
        expect(fresh).to.include({ kind: 'failed', code: 'UNAVAILABLE' });
        expect(auto).to.include({ kind: 'answered', guarantee: 'causal', value: 'old' });

        mend(world, links);
        await expectRest(world, LIMITS.dialMs + CATCH_UP_MS);
        expect(await world.until(read('fresh'))).to.include({ kind: 'answered', value: 'new' });
        await crowd.expectPromisesKept(2);
      }));

    it(`hides no update from fresh queries at the instant when it resumes after ${forMs / 1000} s`, () =>
      inWorlds(SEEDS, {}, async (world, seed) => {
        const crowd = new Crowd(world, seed);
        const writer = await crowd.caller(['fe-1']);
        const readers = [];
        for (let n = 0; n < 10; n++) readers.push(await crowd.caller(['fe-2']));
        await write(world, writer, 'old');
        await expectRest(world, CATCH_UP_MS);
        const victim = world.replica(`rm-${seed}`);
        // Only the readers' front end still reaches the victim.
        const others = world.replicas.filter((host) => host !== victim).map(({ name }) => name);
        const links = between([victim.name], ['fe-1', ...others]);
        victim.freeze();
        cut(world, links, LIMITS.deadPeerMs);
        await write(world, writer, 'new');
        await world.run(forMs);
        const answers = readers.map(async (reader, index) => {
          await world.pause(index);
          return reader.query('get', KEY, { consistency: 'fresh' });
        });
        await world.run(3);
        victim.thaw();
        for (const answer of await world.until(Promise.all(answers))) {
          expect(answer).to.include({ kind: 'answered', guarantee: 'fresh', value: 'new' });
        }
        mend(world, links);
        await expectRest(world, LIMITS.deadPeerMs + CATCH_UP_MS);
        await crowd.expectPromisesKept(2);
      }));
  }
});

async function write(world: World, writer: Caller, value: string): Promise<void> {
  const outcome = await world.until(writer.update('set', { ...KEY, value }));
  expect(ended(outcome, 'updated').copies).to.equal(2);
}

function expectServed(crowd: Crowd, fromMs: number, withinMs: number): void {
  const requests = crowd.operations(fromMs);
  expect(requests.length).to.be.above(10);
  for (const { calledMs, returnedMs, outcome, operation } of requests) {
    expect(outcome.kind, operation).to.be.oneOf(['updated', 'answered']);
    expect((returnedMs ?? 0) - calledMs, operation).to.be.at.most(withinMs);
  }
}
