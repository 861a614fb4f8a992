/** A long queue costs a bounded amount of work for each update, however many rows the tabs watch. */

import { expect } from 'chai';
import type { Optimistic } from '../../src/offline/api.js';
import { POLL_MS } from '../../src/offline/watch.js';
import { Scene, type Tab } from './scene.js';
import type { Shop } from './shop.js';

const TEA = { item: 'tea' };

const DISTANT = { network: { minDelayMs: 10, maxDelayMs: 20 } };

const queue = ({ store }: Tab, count: number): Promise<unknown> =>
  Promise.all(Array.from({ length: count }, () => store.update('sell', TEA)));

describe('a backlog of updates', function () {
  this.timeout(60_000);

  it('causes few queries and few calls of optimistic functions', () =>
    Scene.play(async (scene) => {
      const UPDATES = 2000;
      let calls = 0;
      const optimistic: Optimistic<Shop> = {
        item: {
          sell(value) {
            calls++;
            return { ...value, sold: value.sold + 1 };
          },
        },
      };
      const open = () => scene.open({ options: { optimistic } });
      const tabs = [await open(), await open(), await open()] as const;
      const screens = tabs.map((tab) => tab.watch());
      const areLive = (sold: number) => () =>
        screens.every((shown) => {
          const { value, guarantee, isOptimistic } = shown.at(-1) ?? {};
          return value?.sold === sold && guarantee === 'fresh' && isOptimistic === false;
        });
      await scene.becomes('answers', areLive(0));
      for (const tab of tabs) tab.goOffline();
      await queue(tabs[0], UPDATES);
      for (const tab of tabs) tab.goOnline();
      await scene.becomes('the last answers', areLive(UPDATES));
      const queries = tabs
        .flatMap(({ sent }) => sent)
        .filter(({ kind }) => kind === 'client-query');
      expect(queries.length / tabs.length).to.be.below(10);
      expect(calls / UPDATES / tabs.length).to.be.below(8);
    }, DISTANT));

  it("delays another user's change by a few seconds at most", () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const shown = tab.watch();
      await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
      await queue(tab, 100);
      await scene.becomes('a claim', () => tab.sentUpdates.length > 0);
      // The batch stays under way.
      tab.loses = ['updated'];
      await (await scene.client()).update('label', { ...TEA, label: 'green' });
      const isShown = (): boolean => shown.at(-1)?.value?.label === 'green';
      await scene.becomes('the label', isShown, POLL_MS + 500);
      expect(tab.store.status.get().pending.length).to.be.above(16);
    }));
});
