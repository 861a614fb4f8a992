/** Clocks that are days or years off do no lasting harm, and the floors that they moved are repaired (rules A31, A32). */

import { expect } from 'chai';
import type { Host } from '../../../lab/sim/hosts/host.js';
import type { HearsayError } from '../../../src/base/errors.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { kv } from '../../../src/services/kv/kv.js';
import { between, cut, expectRest, mend } from '../crowd.js';
import { sessionNumber } from '../raw-frontend.js';
import { World } from '../world.js';

const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;

/** Readings of clocks and heartbeats have gone round by then. */
const HEARD_MS = 4000;

/** A floor moves once a minute. */
const FLOOR_STEP_MS = 65_000;

describe('a clock that is far off', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function start(replicas: number): Promise<void> {
    world = new World({ seed: 1, service: kv, replicas, frontends: 1, trace: false });
    await world.start();
    await world.run(HEARD_MS);
  }

  /** Starts a cluster whose first floors are a year ahead, by the clocks of these replicas. */
  async function startAhead(replicas: number, names: readonly string[]): Promise<void> {
    world = new World({ seed: 1, service: kv, replicas, frontends: 1 });
    for (const name of names) world.replica(name).stepClock(YEAR_MS);
    await world.start();
    await world.run(HEARD_MS);
  }

  async function step(hosts: readonly Host[], byMs: number): Promise<void> {
    for (const host of hosts) host.stepClock(byMs);
    await world.run(HEARD_MS);
  }

  async function restart(name: string): Promise<void> {
    await world.until(world.crash(name));
    await world.until(world.startReplica(name));
    await world.run(HEARD_MS);
  }

  /** Makes an update in a new session, and returns its copies. */
  async function write(operation: 'set' | 'put'): Promise<number> {
    const client = await world.client();
    return (await world.until(client.update(operation, { key: operation, value: 1 }))).copies;
  }

  async function status(): Promise<string> {
    return statusTable('kv', await world.until((await world.client()).status()));
  }

  async function expectUnharmed(): Promise<void> {
    await expectRest(world, 10_000);
    expect(await write('set')).to.equal(Math.min(2, world.replicas.length));
    await write('put');
    expect(await status()).not.to.match(/clock/);
  }

  for (const byMs of [YEAR_MS, -YEAR_MS]) {
    const side = byMs > 0 ? 'ahead' : 'behind';
    for (const replicas of [1, 2, 3]) {
      it(`${side} at one replica of ${replicas}, running or starting: updates go on`, async () => {
        await start(replicas);
        await write('set');
        await step([world.replica('rm-1')], byMs);
        await world.run(FLOOR_STEP_MS);
        expect(await write('set')).to.equal(Math.min(2, replicas));
        await restart('rm-1');
        expect(await write('set')).to.equal(Math.min(2, replicas));
        await write('put');
        await step([world.replica('rm-1')], -byMs);
        await expectUnharmed();
        for (const other of world.replicas.slice(1)) await world.until(other.crash());
        expect(await write('set')).to.equal(1);
      });
    }

    it(`${side} on a machine that is cut off with its front end, running or starting`, async () => {
      await start(3);
      const machine = [world.replica('rm-2'), world.frontend('fe-1')];
      const links = between(['rm-2', 'fe-1'], ['rm-1', 'rm-3']);
      await write('set');
      cut(world, links, 100);
      await step(machine, byMs);
      // A clock that is ahead may be right after a long sleep.
      const outcome = byMs > 0 ? 'INVALID' : 1;
      expect(await write('set').catch(({ code }: HearsayError) => code)).to.equal(outcome);
      await restart('rm-2');
      expect(await write('set').catch(({ code }: HearsayError) => code)).to.equal(outcome);
      await step(machine, -byMs);
      expect(await write('set')).to.equal(1);
      mend(world, links);
      await world.run(2 * HEARD_MS);
      await expectUnharmed();
    });
  }

  it('ahead everywhere for minutes: an update of before is still accepted afterwards', async () => {
    await start(3);
    const all = [...world.replicas, ...world.frontends];
    await write('set');
    await step(all, YEAR_MS);
    await world.run(2 * FLOOR_STEP_MS);
    await step(all, -YEAR_MS);
    const raw = await world.rawFrontend('rm-1');
    const late = raw.update('add', { key: 'sum', amount: 1 }, { session: sessionNumber(1) });
    expect(await world.until(late)).to.include({ kind: 'acknowledged' });
    await expectUnharmed();
  });

  it('two days behind the data everywhere: new updates work, and status warns', async () => {
    await start(3);
    await write('put');
    await step([...world.replicas, ...world.frontends], -2 * DAY_MS);
    await write('put');
    expect(await write('set')).to.equal(2);
    expect(await status()).to.include('write times are 48 hours ahead of the clocks');
  });

  it('ahead at the founder: those that join with its floor repair it, durably', async () => {
    await startAhead(3, ['rm-1']);
    expect(await write('set')).to.equal(2);
    await step([world.replica('rm-1')], -YEAR_MS);
    await expectUnharmed();
    for (const name of ['rm-1', 'rm-3']) await world.until(world.crash(name));
    await restart('rm-2');
    expect(await write('set')).to.equal(1);
  });

  it('in all floors, with a member away: status warns until the member is back', async () => {
    await startAhead(3, ['rm-1', 'rm-2', 'rm-3']);
    await world.until(world.crash('rm-3'));
    await step(world.replicas, -YEAR_MS);
    expect(await status()).to.include(
      'rm-1 rejects causal updates as EXPIRED for the next 364 days',
    );
    await world.until(world.startReplica('rm-3'));
    await world.run(HEARD_MS);
    await expectUnharmed();
  });
});
