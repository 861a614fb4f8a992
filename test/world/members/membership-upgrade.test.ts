/** Replicas are upgraded one at a time, under load (rules I). */

import { expect } from 'chai';
import { CLUSTER_VERSIONS } from '../../../src/compat/release.js';
import { inScenes } from './membership-scene.js';

const [OLDEST, NEWEST] = CLUSTER_VERSIONS;

describe('a rolling upgrade', function () {
  this.timeout(60_000);

  it('raises the cluster version only once all members can run it', () =>
    inScenes([1], 3, { isCareful: false }, async (scene) => {
      const { world, crowd } = scene;
      const allRun = (version: number): boolean =>
        world.replicas.every(({ driver }) => driver?.report(false)['clusterVersion'] === version);
      for (const host of world.replicas) {
        expect(allRun(NEWEST), `before ${host.name}`).to.equal(true);
        host.versions = [OLDEST, NEWEST + 1];
        await world.until(host.shutDown());
        await world.until(host.start());
        await world.until(scene.becomes('its catch-up', () => host.driver?.isCounted === true));
        await world.until(crowd.work(500));
      }
      await world.until(scene.becomes('the next version', () => allRun(NEWEST + 1)));
    }));

  it('admits no replica that cannot run the cluster version', () =>
    inScenes([2], 2, { isCareful: false }, async (scene) => {
      const { world, crowd } = scene;
      const old = world.addReplica();
      world.expectsHalt = (host) => host === old;
      old.versions = [1, NEWEST - 1];
      await world.until(old.start());
      await world.run(5000);
      expect(old.isUp).to.equal(false);
      old.versions = CLUSTER_VERSIONS;
      await world.until(old.start());
      await world.until(
        Promise.all([crowd.work(1000), scene.becomes('the join', () => old.isMember)]),
      );
    }));
});
