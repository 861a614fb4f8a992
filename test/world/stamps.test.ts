/**
 * What a session is told is done, it sees, whatever its clock says (docs/rules.md, A8): its write wins
 * over all that was done before it was sent, by sessions that it never heard of.
 */

import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import { kv } from '../../src/service/kv/kv.js';
import type { RecordingClient } from '../../lab/sim/recorder.js';
import { Crowd, ended } from './crowd.js';
import { byOwnClock } from './own-clock.js';
import { World } from './world.js';

const SECOND_MS = 1000;
const DAY_MS = 86_400 * SECOND_MS;
const ERRORS_MS = [-40 * DAY_MS, -5 * SECOND_MS, -20, 20, LIMITS.stampAheadMs, DAY_MS];

/** Front ends hear of the greatest stamp with each heartbeat. */
const HEARTBEAT_MS = 300;

/** The first client gives stamps by its own clock. */
async function worldWithEarlierClient(seed: number): Promise<World> {
  const world = new World({
    members: 'fixed',
    seed,
    service: kv,
    replicas: 4,
    frontends: 2,
    wrapTransport: (host, transport) => (host === 'client-1' ? byOwnClock(transport) : transport),
  });
  await world.start();
  return world;
}

async function writes(world: World, caller: RecordingClient, value: string): Promise<void> {
  ended(await world.until(caller.update('set', { key: 'k', value })), 'updated');
  const read = await world.until(caller.query('get', { key: 'k' }, { consistency: 'causal' }));
  expect(ended(read, 'answered').value).to.equal(value);
}

describe('a write that is done', function () {
  this.timeout(60_000);

  it('shows, though the clock of its client is wrong, also after a while in which others wrote', async () => {
    for (const [index, errorMs] of ERRORS_MS.entries()) {
      const world = new World({
        members: 'fixed',
        seed: index + 1,
        service: kv,
        replicas: 4,
        frontends: 2,
      });
      await world.start();
      const crowd = new Crowd(world, index + 1);
      const [wrong, right] = [await crowd.caller(['fe-1']), await crowd.caller(['fe-2'])];
      wrong.host.stepClock(errorMs);
      for (const round of ['first', 'second']) {
        await writes(world, right, `${round} of the right one`);
        await writes(world, wrong, `${round} of ${errorMs} ms`);
        await writes(world, right, `${round} again`);
        wrong.host.setDrift(-500_000);
        await world.run(10 * SECOND_MS);
      }
      await crowd.expectPromisesKept(`${errorMs} ms`, 6);
      await world.close();
    }
  });

  it('shows after one from a clock that is ahead, also through another front end, a heartbeat later', async () => {
    const world = await worldWithEarlierClient(1);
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

  it('is still refused where a client insists on a clock that is further ahead', async () => {
    const world = await worldWithEarlierClient(1);
    const crowd = new Crowd(world, 1);
    const ahead = await crowd.caller(['fe-1']);
    ahead.host.stepClock(2 * LIMITS.stampAheadMs);
    const refused = await world.until(ahead.update('set', { key: 'k', value: 1 }));
    expect(refused).to.include({ kind: 'failed', code: 'INVALID' });
    await world.close();
  });
});

describe('an edit after a sleep', function () {
  this.timeout(60_000);

  /** Ann's connection dies while her machine sleeps and Bob edits. She edits as soon as she wakes. */
  async function editAfterSleep(wallMissesMs: number) {
    const world = new World({ seed: 1, service: kv, replicas: 3, frontends: 1 });
    await world.start();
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
