/** An acknowledged write wins over all earlier writes, whatever the client's clock shows (rule A8). */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { type Caller, Crowd, ended } from '../crowd.js';
import { byOwnClock } from '../clocks/own-clock.js';
import { inWorlds, startWorld, type World } from '../world.js';

const SECOND_MS = 1000;
const DAY_MS = 86_400 * SECOND_MS;
const ERRORS_MS = [-40 * DAY_MS, -5 * SECOND_MS, -20, 20, LIMITS.stampAheadMs, DAY_MS];

/** Each heartbeat reports the greatest stamp to the front ends. */
const HEARTBEAT_MS = 300;

async function writes(world: World, caller: Caller, value: string): Promise<void> {
  ended(await world.until(caller.update('set', { key: 'k', value })), 'updated');
  const read = await world.until(caller.query('get', { key: 'k' }, { consistency: 'causal' }));
  expect(ended(read, 'answered').value).to.equal(value);
}

describe('an acknowledged write', function () {
  this.timeout(60_000);

  it('wins although the clock of its client is wrong or drifts', () =>
    inWorlds([1], { replicas: 4 }, async (world, seed) => {
      const crowd = new Crowd(world, seed);
      const right = await crowd.caller(['fe-2']);
      for (const errorMs of ERRORS_MS) {
        const wrong = await crowd.caller(['fe-1']);
        wrong.host.stepClock(errorMs);
        for (const round of [`${errorMs} ms`, `${errorMs} ms and a drift`]) {
          await writes(world, right, `before ${round}`);
          await writes(world, wrong, round);
          await writes(world, right, `after ${round}`);
          wrong.host.setDrift(-500_000);
          await world.run(10 * SECOND_MS);
        }
      }
      await crowd.expectPromisesKept(6);
    }));

  it('wins over a write from a clock that is ahead, a heartbeat later also at another front end', async () => {
    const world = await startWorld({
      replicas: 4,
      wrapTransport: (host, transport) => (host === 'client-1' ? byOwnClock(transport) : transport),
    });
    const crowd = new Crowd(world, 1);
    const ahead = await crowd.caller(['fe-1']);
    const [beside, elsewhere] = [await crowd.caller(['fe-1']), await crowd.caller(['fe-2'])];
    ahead.host.stepClock(LIMITS.stampAheadMs - SECOND_MS);
    await writes(world, ahead, 'ahead');
    await writes(world, beside, 'beside');
    await writes(world, ahead, 'ahead again');
    await world.run(2 * HEARTBEAT_MS);
    await writes(world, elsewhere, 'elsewhere');
    await writes(world, beside, 'beside again');
    await world.close();
  });

  it('wins over a write whose client overestimated the way to its front end', async () => {
    const world = await startWorld({ replicas: 2 });
    const crowd = new Crowd(world, 1);
    const other = await crowd.caller(['fe-2']);
    world.network.distanceMs = (from) => (from === 'client-2' ? 400 : 0);
    const delayed = await crowd.caller(['fe-1']);
    world.network.distanceMs = () => 0;
    ended(await world.until(delayed.update('set', { key: 'k', value: 'delayed' })), 'updated');
    await writes(world, other, 'later');
    await world.close();
  });
});

describe('an edit after a sleep', function () {
  this.timeout(60_000);

  /** Ann's connection dies while her machine sleeps and Bob edits. She edits as soon as she wakes. */
  async function editAfterSleep(wallMissesMs: number) {
    const world = await startWorld({ frontends: 1 });
    const crowd = new Crowd(world, 1);
    const [ann, bob] = [await crowd.caller(), await crowd.caller()];
    await writes(world, ann, 'first');
    ann.host.freeze({ isAsleep: true });
    await world.run(4 * SECOND_MS);
    await writes(world, bob, 'by Bob');
    await world.run(2 * SECOND_MS);
    ann.host.stepClock(-wallMissesMs);
    ann.host.thaw();
    const editing = ann.update('set', { key: 'k', value: 'by Ann' });
    ann.host.breakConnection();
    const outcome = await world.until(editing);
    const { value } = ended(await world.until(ann.query('get', { key: 'k' })), 'answered');
    await writes(world, ann, 'again');
    await world.close();
    return { ...outcome, value };
  }

  it('wins', async () => {
    expect(await editAfterSleep(0)).to.include({ kind: 'updated', value: 'by Ann' });
  });

  it('fails instead of losing, if the wall clock has missed the sleep too', async () => {
    const outcome = await editAfterSleep(6 * SECOND_MS);
    expect(outcome).to.include({ kind: 'unknown', code: 'UNAVAILABLE', value: 'by Bob' });
  });
});
