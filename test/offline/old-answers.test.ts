/** What becomes of the answers of earlier visits: a store refreshes, hides or keeps them (rule A29). */

import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import { Scene } from './scene.js';

const TEA = { item: 'tea' };

type TabInit = Parameters<Scene['open']>[0];

async function visit(scene: Scene, init?: TabInit): Promise<void> {
  const tab = await scene.open(init);
  const shown = tab.watch();
  await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
  await tab.store.close();
}

async function soldOffline(scene: Scene, init?: TabInit): Promise<number | undefined> {
  const { store } = await scene.open({ ...init, isOffline: true });
  const { value } = store.query('item', TEA).get();
  await store.close();
  return value?.sold;
}

describe('an answer of an earlier visit', function () {
  this.timeout(60_000);

  it('is refreshed once if the page has only read it, even if the page closes the store at once', () =>
    Scene.play(async (scene) => {
      await visit(scene);
      await (await scene.client()).update('sell', TEA);
      const tab = await scene.open();
      expect(tab.store.query('item', TEA).get().value?.sold).to.equal(0);
      await tab.store.close({ refresh: true });
      expect(tab.sent.filter(({ kind }) => kind === 'client-query')).to.have.length(1);
      expect(await soldOffline(scene)).to.equal(1);
    }));

  it('does not delay the close of a store that is offline', () =>
    Scene.play(async (scene) => {
      await visit(scene);
      const { store } = await scene.open({ isOffline: true });
      store.query('item', TEA).get();
      await scene.becomes('a failed attempt', () => store.status.get().offlineReason !== null);
      void store.close({ refresh: true });
      expect(store.status.get().connection).to.equal('closed');
    }));

  it('does not show with another cacheVersion, while pending updates stay', () =>
    Scene.play(async (scene) => {
      const next = { options: { cacheVersion: 2 } };
      await visit(scene);
      const { store } = await scene.open({ isOffline: true });
      await store.update('sell', TEA);
      expect([await soldOffline(scene), await soldOffline(scene, next)]).to.deep.equal([
        1,
        undefined,
      ]);
      await visit(scene, next);
      expect(await soldOffline(scene, next)).to.equal(1);
    }));

  for (const [cacheVersion, sold] of [
    [1, 0],
    [2, undefined],
  ] as const) {
    it(`${sold === 0 ? 'outlasts' : 'leaves'} a full cache if it is kept in ${sold === 0 ? 'this' : 'another'} version`, () =>
      Scene.play(async (scene) => {
        const kept = { options: { cacheVersion: 1, keep: ['item'] } } as const;
        await visit(scene, kept);
        const tab = await scene.open({ options: { cacheVersion } });
        const all = Array.from({ length: LIMITS.cachedAnswers }, (_, index) =>
          tab.watch(`${index}`),
        );
        await scene.becomes('all answers', () => all.every((shown) => shown.at(-1)?.value));
        await tab.store.close();
        expect(await soldOffline(scene, kept)).to.equal(sold);
      }));
  }

  it('shows in another cacheVersion through convert, until the service refuses the query', () =>
    Scene.play(async (scene) => {
      const first = await scene.open({ options: { cacheVersion: 1 } });
      const answers = first.watch();
      await scene.becomes('an answer', () => answers.at(-1)?.guarantee === 'fresh');
      await first.store.close();
      const openWith = (item: (value: unknown, context: { cacheVersion: unknown }) => unknown) =>
        scene.open({ isOffline: true, options: { cacheVersion: 2, convert: { item } as never } });
      const faulty = await openWith(() => JSON.parse('{'));
      expect(faulty.watch()[0]?.error?.message).to.contain('convert.item failed');
      const tab = await openWith((value, { cacheVersion }) => ({
        ...(value as object),
        label: cacheVersion,
      }));
      const sender = await scene.open({ options: { cacheVersion: 2 } });
      await sender.store.outcome(await sender.store.update('sell', { item: 'tea' }));
      await sender.store.close();
      await tab.store.update('sell', { item: 'tea' });
      const shown = tab.watch();
      expect(shown[0]).to.deep.include({
        value: { label: 1, sold: 2, tickets: 0 },
        guarantee: 'cached',
      });
      await (await scene.client()).update('label', { item: 'tea', label: 'secret' });
      tab.goOnline();
      await scene.becomes('the refusal', () => shown.at(-1)?.error?.code === 'REFUSED');
      expect(shown.at(-1)?.value).to.equal(undefined);
    }));

  it('reports a kept query that the service lacks', () =>
    Scene.play(async (scene) => {
      const { store } = await scene.open({ options: { keep: ['sell' as 'item'] } });
      await scene.becomes('the error', () =>
        /no query "sell".* keep/.test(String(store.status.get().error)),
      );
    }));
});
