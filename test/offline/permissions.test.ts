/** A store of a service with claims and a rule (rules A9, A29). */

import { expect } from 'chai';
import { z } from 'zod';
import type { Claims } from '../../src/base/claims.js';
import { refuse } from '../../src/base/refusal.js';
import { defineService, inputOfService } from '../../src/engine/service/define.js';
import { changesOf, Scene, type Tab } from './scene.js';
import { SHOP } from './shop.js';

const base = inputOfService(SHOP);

const service = defineService({
  ...base,
  claims: z.object({ branch: z.string() }),
  authorize: (_db, { args }) => (args['item'] === 'gold' ? refuse('no gold') : undefined),
  queries: {
    item: {
      about: "An item, with the caller's branch as its label",
      args: z.object({ item: z.string() }),
      run: (db, { item }, { claims }) => ({
        label: claims.branch,
        sold: db.get<{ sold: number }>('SELECT sold FROM items WHERE item = ?', [item])?.sold ?? 0,
        tickets: 0,
      }),
    },
  },
});

function openWith(scene: Scene, claims: Claims, isOffline = false): Promise<Tab> {
  const tab = scene.newTab();
  scene.world.tokens.set(tab.name, { user: 'ann', claims });
  return scene.open({ isOffline }, tab);
}

async function answered(scene: Scene, tab: Tab, item: string) {
  const shown = tab.watch(item);
  await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
  return shown;
}

const play = (test: (scene: Scene) => Promise<void>) => () => Scene.play(test, { service });

describe('a store of a service with permissions', function () {
  this.timeout(60_000);

  it(
    'fails only the update and the query that the rule denies',
    play(async (scene) => {
      const tab = await openWith(scene, { branch: 'north' }, true);
      for (const item of ['tea', 'gold', 'tea']) await tab.store.update('sell', { item });
      const gold = tab.watch('gold');
      tab.goOnline();
      await scene.drained(tab);
      const tea = await answered(scene, tab, 'tea');
      expect(tab.failed).to.deep.equal(['sell refused UNAUTHORIZED']);
      // The front end returns the follower of the denied update.
      expect(tab.sentUpdates.map(({ n, follows }) => [n, follows])).to.deep.equal([
        [1, undefined],
        [2, 1],
        [3, 2],
        [3, undefined],
      ]);
      expect(tea.at(-1)?.value).to.include({ sold: 2 });
      expect(gold.at(-1)?.error).to.include({ code: 'UNAUTHORIZED', message: 'no gold' });
      expect(tab.store.status.get()).to.include({ connection: 'connected', error: null });
    }),
  );

  it(
    "drops all cached answers once the user's declared claims have changed",
    play(async (scene) => {
      const cachedLabels = async (): Promise<unknown[]> => {
        const tab = await openWith(scene, {}, true);
        return ['tea', 'rice'].map((item) => tab.store.query('item', { item }).get().value?.label);
      };
      const visit = async (claims: Claims, ...items: string[]): Promise<void> => {
        const tab = await openWith(scene, claims);
        await Promise.all(items.map((item) => answered(scene, tab, item)));
        await tab.store.close();
      };
      await visit({ branch: 'north' }, 'tea', 'rice');
      await visit({ branch: 'north', jti: 'another' }, 'tea');
      expect(await cachedLabels()).to.deep.equal(['north', 'north']);
      await visit({ branch: 'south' }, 'tea');
      expect(await cachedLabels()).to.deep.equal(['south', undefined]);
      await visit({ branch: 'north' }, 'tea', 'rice');
      expect(await cachedLabels()).to.deep.equal(['north', 'north']);
    }),
  );

  it(
    'shows each tab the answers for its own claims',
    play(async (scene) => {
      const tabs: Tab[] = [];
      const watches: ReturnType<Tab['watch']>[] = [];
      for (const branch of ['north', 'south']) {
        const tab = await openWith(scene, { branch });
        tabs.push(tab);
        watches.push(await answered(scene, tab, 'tea'));
      }
      for (const tab of tabs) {
        await tab.store.update('sell', { item: 'tea' });
        await scene.world.pause(20_000);
      }
      const live = watches.map((shown) => shown.filter(({ guarantee }) => guarantee === 'fresh'));
      expect(live.map((shown) => changesOf(shown.map(({ value }) => value?.label)))).to.deep.equal([
        ['north'],
        ['south'],
      ]);
      for (const shown of live)
        expect(changesOf(shown.map(({ value }) => value?.sold))).to.deep.equal([0, 1, 2]);
    }),
  );
});
