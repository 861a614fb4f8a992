/** Scenario 20: a replica is retired in its absence. It rejoins by itself, and resubmits the updates that only it held. */

import { expect } from 'chai';
import { between, cut } from './crowd.js';
import { inScenes } from './membership-scene.js';

describe('an absent replica', function () {
  this.timeout(60_000);

  it('scenario 20: is retired at the limit of the log, and rejoins', () =>
    inScenes([1, 2], 3, { tuning: { logLimit: 60 }, snapshotEvery: 20 }, async (scene, seed) => {
      const { world, crowd } = scene;
      const host = world.replica(`rm-${seed}`);
      await world.until(crowd.work(300));
      await world.until(host.crash());
      await world.until(crowd.work(3000));
      await world.until(scene.becomes('the retirement', () => world.membershipCounts.left === 1));
      await world.until(crowd.work(500));
      await world.until(Promise.all([crowd.work(1000), scene.rejoin(host)]));
    }));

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
});
