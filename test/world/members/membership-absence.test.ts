/** Scenario 20: a replica is retired in its absence. It rejoins by itself, and resubmits the updates that only it held. */

import { expect } from 'chai';
import { between, cut, mend } from '../crowd.js';
import { inScenes } from './membership-scene.js';
import { inWorlds, type World } from '../world.js';

interface LastCopy {
  world: World;
  first: string;
  second: string;
  activate: () => Promise<void>;
  retire: (name: string, force?: boolean) => Promise<unknown>;
}

describe('an absent replica', function () {
  this.timeout(120_000);

  it('scenario 20: is retired at the limit of the log, and rejoins', () =>
    inScenes(
      [1, 2],
      3,
      { tuning: { logLimit: 60, keepsBacklog: false }, snapshotEvery: 20 },
      async (scene, seed) => {
        const { world, crowd } = scene;
        const host = world.replica(`rm-${seed}`);
        await world.until(crowd.work(300));
        await world.until(host.crash());
        await world.until(crowd.work(3000));
        await world.until(scene.becomes('the retirement', () => world.membershipCounts.left === 1));
        await world.until(crowd.work(500));
        await world.until(Promise.all([crowd.work(1000), scene.rejoin(host)]));
      },
    ));

  it('that an operator has retired rejoins, and resubmits the update that only it held', () =>
    inScenes([1, 2], 3, {}, async (scene) => {
      const { world, crowd } = scene;
      const host = world.replica('rm-3');
      await world.until(crowd.work(500));
      cut(world, between(['rm-1', 'rm-2'], ['rm-3', 'fe-1', 'fe-2']), 0);
      const caller = await crowd.caller();
      const updating = caller.update('set', { key: 'alone', value: 1 });
      expect(await world.until(updating)).to.include({ copies: 1 });
      await world.until(host.crash());
      world.network.mendAll();
      await world.until(scene.retire(host));
      await world.until(scene.rejoin(host));
      await world.until(crowd.work(500));
      const query = caller.query('get', { key: 'alone' }, { consistency: 'fresh' });
      expect(await world.until(query)).to.include({ kind: 'answered', value: 1 });
    }));

  /**
   * Only the replicas `first` and `second` hold an update, and `second` is dead. `first` reports the update as it retires.
   * `retireBoth` runs `activate`, and returns the outcome of its request to retire `second`.
   */
  async function keepsLastCopy(retireBoth: (scene: LastCopy) => Promise<unknown>): Promise<void> {
    let refusals = 0;
    await inWorlds([1, 2, 3, 4], { replicas: 5, tuning: { gossip: 'off' } }, async (world) => {
      const primary = world.replicas.find(
        ({ driver }) => driver?.report(false)['role'] === 'primary',
      );
      const [first, second, ...rest] = world.replicas
        .filter((host) => host !== primary)
        .map(({ name }): string => name) as [string, string, ...string[]];
      const near = [primary?.name, ...rest] as string[];
      const [writer, operator] = [await world.client(['fe-1']), await world.client(['fe-2'])];
      cut(world, between([first, second, 'fe-1'], [...near, 'fe-2']), 0);
      expect(await world.until(writer.update('set', { key: 'k', value: 1 }))).to.include({
        copies: 2,
      });
      await world.crash(second);
      const retired = operator.retire(first);
      await world.until(world.pause(2000));
      const activate = (): Promise<void> => {
        const { activations } = world.membershipCounts;
        mend(world, between([first], near));
        const isActivated = (): boolean => world.membershipCounts.activations > activations;
        return world.becomes('the activation', 20_000, isActivated);
      };
      const retire = (name: string, force = false): Promise<unknown> =>
        operator.retire(name, { force }).catch((error: Error) => error.message);
      const outcome = await world.until(retireBoth({ world, first, second, activate, retire }));
      await world.until(retired);
      world.network.mendAll();
      // In some seeds, the members have fetched the record before the crash, and may retire both.
      if (typeof outcome === 'string') {
        refusals++;
        expect(outcome).to.match(/only absent replicas may hold.*--force/);
        await world.until(world.startReplica(second));
        await world.until(operator.retire(second));
      }
      const query = operator.query('get', { key: 'k' }, { consistency: 'fresh' });
      expect(await world.until(query)).to.include({ value: 1 });
    });
    expect(refusals).to.be.above(0);
  }

  it('is not retired while it may hold the last copy of what another retired replica has reported', () =>
    keepsLastCopy(async ({ world, first, second, activate, retire }) => {
      const waiting = retire(second);
      await activate();
      await world.crash(first);
      return waiting;
    }));

  it('is not given up because of a completed request with force, whose answer still waits', () =>
    keepsLastCopy(async ({ world, first, second, activate, retire }) => {
      await activate();
      world.replica(first).freeze();
      const forced = retire(first, true);
      await world.pause(200);
      const waiting = retire(second);
      await forced;
      await world.crash(first);
      return waiting;
    }));
});
