/** Scenarios 10 and 11: forced updates continue wherever a majority is reachable, without repeated elections. */

import { expect } from 'chai';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import { ended } from '../crowd.js';
import { FAILOVER_MS, type ForcedScene, inScenes, viewsOf } from './forced-scene.js';

/** Long enough for several needless elections. */
const STEADY_MS = 15_000;

/** Runs `test` in a new cluster. `putFor` sends forced updates, which must all succeed. */
const withWriter = (
  replicas: number,
  test: (scene: ForcedScene, putFor: (forMs: number) => Promise<void>) => Promise<void>,
): Promise<void> =>
  inScenes([replicas], { replicas }, async (scene) => {
    const { world } = scene;
    const caller = await scene.caller();
    const putFor = async (forMs: number): Promise<void> => {
      const endMs = world.scheduler.monotonicMs() + forMs;
      for (; world.scheduler.monotonicMs() < endMs; await world.run(300)) {
        const args = { key: 'cell', value: world.scheduler.monotonicMs() };
        ended(await world.until(caller.update('put', args, { timeoutMs: FAILOVER_MS })), 'updated');
      }
    };
    await putFor(1000);
    await test(scene, putFor);
    await scene.expectPromisesKept((reader) =>
      reader.query('forced', { key: 'cell' }, { consistency: 'fresh' }),
    );
  });

describe('forced updates continue', function () {
  this.timeout(60_000);

  for (const [what, role, direction] of [
    ['a primary that cannot receive', 'primary', 'receive'],
    ['a primary that cannot send', 'primary', 'send'],
    ['a backup that cannot receive', 'backup', 'receive'],
    ['a backup that cannot send', 'backup', 'send'],
  ]) {
    it(`scenario 10: with ${what}`, async () => {
      for (const replicas of [3, 5]) {
        await withWriter(replicas, async (scene, putFor) => {
          const [backup] = scene.without(scene.primary) as [ReplicaHost];
          const host = role === 'primary' ? scene.primary : backup;
          const views = viewsOf(scene);
          for (const { name } of scene.without(host)) {
            if (direction === 'receive') scene.cutOneWay(name, host.name);
            else scene.cutOneWay(host.name, name);
          }
          await putFor(FAILOVER_MS + STEADY_MS);
          expect(viewsOf(scene) - views).to.be.at.most(role === 'primary' ? 1 : 0);
        });
      }
    });
  }

  it('scenario 11: in a chain with the primary at its end, without an election', () =>
    withWriter(3, async (scene, putFor) => {
      const { primary } = scene;
      const views = viewsOf(scene);
      scene.cut([primary], scene.without(primary).slice(1));
      await putFor(STEADY_MS);
      expect(viewsOf(scene)).to.equal(views);
    }));

  it('scenario 11: in a star whose centre has missed a view', () =>
    withWriter(5, async (scene, putFor) => {
      const { primary } = scene;
      const [centre] = scene.without(primary) as [ReplicaHost];
      const leaves = scene.without(centre);
      scene.cut([centre], leaves);
      await primary.crash();
      await putFor(FAILOVER_MS);
      await scene.bringUp(primary);
      for (const leaf of leaves) scene.cut([leaf], scene.without(centre, leaf));
      await scene.waitFor('the end of the view', FAILOVER_MS, () => scene.primaries.length === 0);
      scene.mend([centre], leaves);
      await scene.waitFor('the centre to lead', 3 * FAILOVER_MS, () =>
        scene.primaries.includes(centre),
      );
      await putFor(3000);
    }));
});
