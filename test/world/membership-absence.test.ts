/** Scenario 20: a replica is retired in its absence. It rejoins by itself, and resubmits the updates that only it held. */

import { expect } from 'chai';
import { between, cut, mend } from './crowd.js';
import { inScenes } from './membership-scene.js';
import { inWorlds } from './world.js';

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

  it('is not retired while it may hold the last copy of what another retired replica has reported', async () => {
    let refusals = 0;
    await inWorlds([1, 2, 3, 4], { replicas: 5, tuning: { gossip: 'off' } }, async (world) => {
      const primary = world.replicas.find(
        ({ driver }) => driver?.report(false)['role'] === 'primary',
      );
      const [first, second, ...rest] = world.replicas
        .filter((host) => host !== primary)
        .map(({ name }) => name) as string[];
      const near = [primary?.name, ...rest] as string[];
      const [writer, operator] = [await world.client(['fe-1']), await world.client(['fe-2'])];
      cut(world, between([first, second, 'fe-1'] as string[], [...near, 'fe-2']), 0);
      expect(await world.until(writer.update('set', { key: 'k', value: 1 }))).to.include({
        copies: 2,
      });
      await world.crash(second as string);
      const retired = operator.retire(first as string);
      await world.until(world.pause(2000));
      const waiting = operator.retire(second as string).catch((error: Error) => error.message);
      const { activations } = world.membershipCounts;
      mend(world, between([first as string], near));
      await world.until(
        world.becomes(
          'the activation',
          20_000,
          () => world.membershipCounts.activations > activations,
        ),
      );
      await world.crash(first as string);
      await world.until(retired);
      const outcome = await world.until(waiting);
      world.network.mendAll();
      // In some seeds, the members have fetched the record before the crash, and may retire both.
      if (typeof outcome === 'string') {
        refusals++;
        expect(outcome).to.match(/only absent replicas may hold.*--force/);
        await world.until(world.startReplica(second as string));
        await world.until(operator.retire(second as string));
      }
      const query = operator.query('get', { key: 'k' }, { consistency: 'fresh' });
      expect(await world.until(query)).to.include({ value: 1 });
    });
    expect(refusals).to.be.above(0);
  });
});
