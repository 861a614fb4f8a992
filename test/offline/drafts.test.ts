/** A live query shows an update within the call, before the storage has the update. */

import { expect } from 'chai';
import type { StorageStep } from '../../lab/sim/hosts/memory-log.js';
import { HearsayError } from '../../src/base/errors.js';
import { changesOf, errorOf, Scene, type Tab } from './scene.js';

const TEA = { item: 'tea' };

/** Returns the states of a query that has a cached answer, in a tab that is offline. */
async function watchOffline(scene: Scene, tab: Tab) {
  const shown = tab.watch();
  await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
  tab.goOffline();
  await scene.world.pause(100);
  return shown;
}

const soldIn = (shown: ReturnType<Tab['watch']>) =>
  changesOf(shown.flatMap(({ value }) => value?.sold ?? []));

describe('an update that is being stored', function () {
  this.timeout(60_000);

  it('shows at once, and a burst calls a listener twice', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const shown = await watchOffline(scene, tab);
      const stored = Array.from({ length: 100 }, () => tab.store.update('sell', TEA));
      expect(soldIn(shown)).to.deep.equal([0, 1]);
      expect(tab.store.query('item', TEA).get().value?.sold).to.equal(100);
      expect(tab.store.status.get().pending).to.deep.equal([]);
      await Promise.all(stored);
      expect(soldIn(shown)).to.deep.equal([0, 1, 100]);
    }));

  it('disappears if the storage fails, and leaves the later updates', () =>
    Scene.play(async (scene) => {
      const before = async ({ texts }: StorageStep): Promise<void> => {
        await scene.world.pause(10);
        if (texts.some((text) => text.includes('"count":10')))
          throw new HearsayError('TOO_LARGE', 'the disk is full');
      };
      const tab = await scene.open({ hooks: { before } });
      const shown = await watchOffline(scene, tab);
      const failed = errorOf(tab.store.update('sell', { ...TEA, count: 10 }));
      await scene.world.pause(5);
      await tab.store.update('sell', TEA);
      expect(await failed).to.equal('TOO_LARGE: the disk is full');
      expect(soldIn(shown)).to.deep.equal([0, 10, 11, 1]);
    }));

  it('disappears if it depends on a failed update', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const dependsOn = await tab.store.update('sell', { ...TEA, count: 101 });
      await scene.drained(tab);
      const shown = await watchOffline(scene, tab);
      await tab.store.update('sell', TEA, { dependsOn });
      expect(shown.at(-1)?.value?.sold).to.equal(0);
    }));

  it('gets its final id and position if another tab writes first', () =>
    Scene.play(async (scene) => {
      const other = await scene.open({ isOffline: true });
      const tab = await scene.open({
        hooks: { notify: () => {} },
        options: {
          optimistic: {
            item: { sell: (value, _, { id }) => ({ ...value, label: `${value.label} ${id}` }) },
          },
        },
      });
      const shown = await watchOffline(scene, tab);
      const ids = [await other.store.update('sell', TEA), await tab.store.update('sell', TEA)];
      expect(shown.at(-1)?.value?.label).to.equal(` ${ids.join(' ')}`);
      const next = tab.store.update('sell', TEA);
      expect(shown.at(-1)?.value?.label).to.equal(` ${[...ids, await next].join(' ')}`);
    }));

  it('undoes the update that it replaces, and does not apply the earlier updates again', () =>
    Scene.play(async (scene) => {
      let calls = 0;
      const tab = await scene.open({
        options: {
          optimistic: {
            item: {
              sell: (value, { count = 1 }) => (calls++, { ...value, sold: value.sold + count }),
            },
          },
        },
      });
      const shown = await watchOffline(scene, tab);
      await Promise.all(Array.from({ length: 100 }, () => tab.store.update('sell', TEA)));
      for (let count = 1; count <= 50; count++) {
        await tab.store.update('sell', { ...TEA, count }, { replaces: 'basket' });
        expect(shown.at(-1)?.value?.sold).to.equal(100 + count);
      }
      expect(calls).to.be.below(400);
      tab.goOnline();
      await scene.drained(tab);
      expect((await scene.item()).sold).to.equal(150);
    }));

  it('calls no listener from within a listener', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const shown = await watchOffline(scene, tab);
      let hasSold = false;
      tab.store.query('item', TEA).subscribe(() => {
        if (!hasSold) void tab.store.update('sell', TEA);
        hasSold = true;
      });
      await scene.world.pause(100);
      expect(soldIn(shown)).to.deep.equal([0, 1]);
    }));
});
