/** Scenarios 5 and 6: a replica with a lost or restored disk becomes a new member, and a clone stops. */

import { expect } from 'chai';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import { inScenes } from './membership-scene.js';

function copyOf(host: ReplicaHost) {
  const copy = host.copyDisk();
  if (copy === null) throw new Error(`${host.name} has no disk`);
  return copy;
}

describe('identities', function () {
  this.timeout(60_000);

  it('scenario 5: change, and no update with two copies is lost, if all three disks are lost in turn', () =>
    inScenes([1, 2], 3, {}, async (scene) => {
      const { world, crowd } = scene;
      const before = world.replicas.map(({ memberId }) => memberId);
      const lose = async (): Promise<void> => {
        for (const host of world.replicas) {
          await world.pause(300);
          crowd.lostDisks.add(host.memberId);
          await host.crash();
          host.loseDisk();
          await scene.rejoin(host);
        }
      };
      await world.until(Promise.all([lose(), crowd.work(4000)]));
      for (const { memberId } of world.replicas) expect(before).not.to.include(memberId);
      expect(world.membershipCounts.replaced).to.equal(3);
    }));

  it('scenario 6: change if a disk is restored from an older copy', () =>
    inScenes([1, 2], 3, {}, async (scene, seed) => {
      const { world, crowd } = scene;
      const host = world.replica(`rm-${seed}`);
      await world.until(crowd.work(500));
      const copy = copyOf(host);
      // Peers store within a second what they know of the replica.
      await world.until(crowd.work(1500));
      crowd.lostDisks.add(host.memberId);
      await world.until(host.crash());
      await world.run(1500);
      host.putBack(copy);
      await world.until(Promise.all([crowd.work(1000), scene.rejoin(host)]));
    }));

  it('stay with the original if a clone of its directory starts', () =>
    inScenes([1, 2], 3, {}, async (scene, seed) => {
      const { world, crowd } = scene;
      const halts: string[] = [];
      world.expectsHalt = ({ name }) => halts.push(name) > 0;
      const host = world.replica(`rm-${seed}`);
      const clone = world.clone(host, copyOf(host));
      await world.until(clone.start());
      await world.until(crowd.work(2000));
      await world.until(scene.becomes('the clone to stop', () => !clone.isUp));
      await world.until(crowd.work(500));
      expect(halts).to.deep.equal([clone.name]);
      expect(host.isMember).to.equal(true);
      world.forget(clone);
    }));
});
