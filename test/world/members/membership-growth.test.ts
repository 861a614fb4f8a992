/** A cluster grows and shrinks under load. */

import { expect } from 'chai';
import { inScenes } from './membership-scene.js';

describe('a cluster', function () {
  this.timeout(60_000);

  it('grows from 1 replica to 7 and shrinks to 2, and no request fails', () =>
    inScenes([1, 2], 1, { isCareful: false }, async (scene) => {
      const { world, crowd } = scene;
      const progress = { twoSinceMs: 0, isOver: false };
      const change = async (): Promise<void> => {
        await scene.grow();
        progress.twoSinceMs = world.scheduler.monotonicMs();
        while (world.replicas.length < 7) await scene.grow();
        for (const host of world.replicas.slice(0, 5)) {
          await scene.retire(host);
          await scene.becomes(`${host.name} to leave`, () => !host.isUp);
        }
      };
      const changing = change().finally(() => {
        progress.isOver = true;
      });
      while (!progress.isOver) await world.until(crowd.work(500));
      await changing;
      expect(world.membershipCounts).to.include({ joined: 6, left: 5, replaced: 0 });
      // A single member rejects the requests for two copies.
      const outcomes = crowd.operations(progress.twoSinceMs).map(({ outcome }) => outcome);
      expect(outcomes.filter((outcome) => 'code' in outcome)).to.deep.equal([]);
    }));

  it('completes a join although all replicas restart during it', () =>
    inScenes([1, 2, 3, 4], 3, {}, async (scene, seed) => {
      const { world, crowd } = scene;
      await world.until(world.addReplica().start());
      await world.until(crowd.work(50 * seed));
      for (const host of world.replicas) await world.until(host.crash());
      for (const host of world.replicas) await world.until(host.start());
      const haveJoined = (): boolean => world.replicas.every(({ isMember }) => isMember);
      await world.until(scene.becomes('four members', haveJoined));
      await world.until(crowd.work(1000));
    }));
});
