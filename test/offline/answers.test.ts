/** Live queries show each update once, and never go back in time (rule A29). */

import { expect } from 'chai';
import type { StorageStep } from '../../lab/sim/hosts/memory-log.js';
import { HearsayError } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import { between, cut } from '../world/crowd.js';
import { changesOf, Scene, type Tab } from './scene.js';

const TEA = { item: 'tea' };

async function answered(scene: Scene, tab: Tab, item?: string) {
  const shown = tab.watch(item);
  await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
  return shown;
}

const soldIn = (shown: ReturnType<Tab['watch']>) =>
  changesOf(shown.map(({ value }) => value?.sold));

/** While the disk is full, writes fail and reads succeed. */
function fillableDisk() {
  let isFull = false;
  const before = ({ texts }: StorageStep): void => {
    if (isFull && texts.length > 0) throw new HearsayError('TOO_LARGE', 'the disk is full');
  };
  return { before, fill: (value: boolean) => (isFull = value) };
}

describe('a live query of a store', function () {
  this.timeout(60_000);

  it('shows its cached answer and the pending updates at once after a reload offline', () =>
    Scene.play(async (scene) => {
      await (await scene.client()).update('sell', { ...TEA, count: 5 });
      const first = await scene.open();
      const before = await answered(scene, first);
      first.goOffline();
      await scene.world.pause(100);
      expect(before.at(-1)).to.include({ guarantee: 'cached', isOptimistic: false, error: null });
      await first.store.update('sell', TEA);
      first.crash();
      const second = await scene.open({ isOffline: true });
      const shown = second.watch();
      expect(shown[0]).to.deep.include({
        guarantee: 'cached',
        isOptimistic: true,
        value: { label: '', sold: 6, tickets: 0 },
      });
      expect(second.watch('milk')[0]).to.include({ value: undefined, guarantee: null });
      second.goOnline();
      await scene.becomes('the real answer', () => shown.at(-1)?.isOptimistic === false);
      expect([soldIn(shown), shown.at(-1)?.guarantee]).to.deep.equal([[6], 'fresh']);
    }));

  for (const [first, lost] of [
    ['answer', 'updated'],
    ['acknowledgement', 'answered'],
  ] as const) {
    it(`counts an update once if its ${first} comes first`, () =>
      Scene.play(async (scene) => {
        const tab = await scene.open();
        const shown = await answered(scene, tab);
        for (const operation of ['sell', 'ticket'] as const) {
          tab.loses = [lost];
          await tab.store.update(operation, operation === 'sell' ? TEA : {});
          await scene.world.pause(1000);
          const isPending = tab.store.status.get().pending.length === 1;
          expect([isPending, shown.at(-1)?.isOptimistic]).to.deep.equal(
            first === 'answer' ? [true, false] : [false, true],
          );
          tab.loses = [];
          await scene.drained(tab);
          await scene.becomes('the real answer', () => shown.at(-1)?.isOptimistic === false);
        }
        const counts = changesOf(shown.map(({ value }) => `${value?.sold} ${value?.tickets}`));
        expect(counts).to.deep.equal(['undefined undefined', '0 0', '1 0', '1 1']);
      }));
  }

  it('counts once in every tab, while other tabs open, send and reload', () =>
    Scene.play(async (scene) => {
      scene.world.network.distanceMs = (from, to) => ([from, to].includes('tab-1') ? 30 : 0);
      const far = await scene.open();
      const shown = await answered(scene, far);
      for (let round = 0; round < 8; round++) {
        const tab = await scene.open();
        const own = tab.watch();
        for (let left = 3; left > 0; left--) {
          await tab.store.update('sell', TEA);
          await scene.world.pause(7 * round);
        }
        expect(soldIn(own)).to.deep.equal([0, 1, 2, 3].map((more) => 3 * round + more));
        await tab.store.close();
      }
      await scene.drained(far);
      await scene.becomes('the real answer', () => shown.at(-1)?.isOptimistic === false);
      const sold = soldIn(shown).slice(1) as number[];
      expect(sold).to.deep.equal(sold.toSorted((one, other) => one - other));
      expect(sold.at(-1)).to.equal(24);
    }));

  it('counts once if the replicas do not report what an answer includes', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      tab.change = (message) => {
        if (message.kind !== 'answered') return message;
        const { includes: _, ...older } = message;
        return older;
      };
      const shown = await answered(scene, tab);
      tab.loses = ['updated'];
      await tab.store.update('sell', TEA);
      await scene.world.pause(1000);
      tab.loses = [];
      await scene.becomes('the real answer', () => shown.at(-1)?.isOptimistic === false);
      expect(soldIn(shown)).to.deep.equal([undefined, 0, 1]);
    }));

  it('counts once in a tab that cannot read what another tab has sent', () =>
    Scene.play(async (scene) => {
      let isBroken = false;
      const before = (): void => {
        if (isBroken) throw new HearsayError('UNAVAILABLE', 'the disk is gone', { definite: true });
      };
      const blind = await scene.open({ hooks: { before } });
      const shown = await answered(scene, blind);
      isBroken = true;
      const other = await scene.open();
      await other.store.outcome(await other.store.update('sell', TEA));
      await scene.world.pause(1000);
      const { guarantee, error } = shown.at(-1) ?? {};
      isBroken = false;
      await blind.store.update('label', { ...TEA, label: 'mine' });
      await scene.becomes('the real answer', () => shown.at(-1)?.isOptimistic === false);
      expect(soldIn(shown)).to.deep.equal([undefined, 0, 1]);
      expect([guarantee, error?.message]).to.deep.equal(['cached', 'the disk is gone']);
    }));

  it('keeps an answer that it could not store, if another tab summarizes an older answer', () =>
    Scene.play(async (scene) => {
      const { before, fill } = fillableDisk();
      const tab = await scene.open({ hooks: { before, notify: () => {} } });
      const shown = await answered(scene, tab);
      fill(true);
      await (await scene.client()).update('sell', TEA);
      await scene.becomes('the sale', () => shown.at(-1)?.value?.sold === 1);
      tab.goOffline();
      const other = await scene.open({ isOffline: true });
      for (let left = 6; left > 0; left--)
        await other.store.update('label', { item: 'milk', label: 'x'.repeat(50_000) });
      await scene.becomes('the updates', () => tab.store.status.get().pending.length === 6);
      expect(scene.device.entries[0]?.text).to.contain('"summary"');
      expect(soldIn(shown)).to.deep.equal([undefined, 0, 1]);
    }));

  it('ignores the older answer of a slow tab after both tabs could not store an answer', () =>
    Scene.play(async (scene) => {
      const { before, fill } = fillableDisk();
      const hooks = { before };
      const [slow, quick] = [await scene.open({ hooks }), await scene.open({ hooks })];
      const [writer, slowly] = [await scene.client(), await answered(scene, slow)];
      const shown = await answered(scene, quick);
      fill(true);
      quick.loses = ['answer-changed'];
      await writer.update('sell', TEA);
      await scene.becomes('the first sale', () => slowly.at(-1)?.value?.sold === 1);
      scene.world.network.distanceMs = (_, to) => (to === slow.name ? 500 : 0);
      await writer.update('sell', TEA);
      await scene.world.pause(700);
      scene.world.network.breakConnectionsOf(quick.name);
      await writer.update('sell', TEA);
      await scene.becomes('the third sale', () => shown.at(-1)?.value?.sold === 3);
      fill(false);
      await scene.becomes('the last sale', () => slowly.at(-1)?.value?.sold === 3);
      expect(soldIn(shown)).to.deep.equal([0, 3]);
    }));

  it('rolls a refused update back, and keeps the later updates', () =>
    Scene.play(async (scene) => {
      await (await scene.client()).update('create', { ...TEA, label: 'theirs' });
      const tab = await scene.open();
      const shown = await answered(scene, tab);
      await Promise.all([
        tab.store.update('create', { ...TEA, label: 'mine' }),
        tab.store.update('sell', TEA),
      ]);
      await scene.drained(tab);
      const values = changesOf(shown.slice(1).map(({ value }) => `${value?.label} ${value?.sold}`));
      expect(values).to.deep.equal(['theirs 0', 'mine 0', 'mine 1', 'theirs 1']);
    }));

  it('replaces a wrong guess, although the real answer has not changed', () =>
    Scene.play(async (scene) => {
      const optimistic = {
        item: {
          sell: (value: { label: string; sold: number; tickets: number }) => ({
            ...value,
            sold: 99,
          }),
        },
      };
      const tab = await scene.open({ options: { optimistic } });
      const shown = await answered(scene, tab);
      await tab.store.update('sell', { item: 'milk' });
      await scene.becomes('the real answer', () => shown.at(-1)?.isOptimistic === false);
      expect(soldIn(shown)).to.deep.equal([undefined, 0, 99, 0]);
    }));

  it('keeps acknowledged updates in an answer that no tab watches, through summaries', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const query = tab.store.query('item', TEA);
      const stop = query.subscribe(() => {});
      await scene.becomes('an answer', () => query.get().guarantee === 'fresh');
      stop();
      expect(query.get().guarantee).to.equal('cached');
      await Promise.all(Array.from({ length: 1000 }, () => tab.store.update('sell', TEA)));
      await scene.drained(tab);
      expect(scene.device.entries[0]?.text).to.contain('"summary"');
      const reloaded = await scene.open({ isOffline: true });
      expect(reloaded.watch()[0]).to.nested.include({ 'value.sold': 1000, guarantee: 'cached' });
    }));

  it('never goes back after a reload at a replica that lags', () =>
    Scene.play(async (scene) => {
      const { world } = scene;
      cut(world, between(['rm-3', 'fe-2'], ['rm-1', 'rm-2', 'fe-1']), 0);
      const options = { consistency: 'causal', timeoutMs: 1000 } as const;
      const first = await scene.open({ options });
      const before = first.watch();
      await (await scene.client()).update('sell', TEA);
      await scene.becomes('the sale', () => before.at(-1)?.value?.sold === 1);
      first.crash();
      world.crashFrontend('fe-1');
      const second = await scene.open({ options });
      const shown = second.watch();
      await scene.becomes('a failed query', () => shown.at(-1)?.error != null);
      expect([soldIn(shown), shown.at(-1)?.guarantee]).to.deep.equal([[1], 'cached']);
      world.network.mendAll();
      await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'causal');
      expect([soldIn(shown), shown.at(-1)?.error]).to.deep.equal([[1], null]);
    }));

  it('ignores the older answer of a slow tab', () =>
    Scene.play(async (scene) => {
      scene.world.network.distanceMs = (from, to) => ([from, to].includes('tab-1') ? 200 : 0);
      const [slow, quick, writer] = [await scene.open(), await scene.open(), await scene.client()];
      await answered(scene, slow);
      const shown = await answered(scene, quick);
      for (let left = 20; left > 0; left--) {
        await writer.update('sell', TEA);
        await scene.world.pause(100);
      }
      expect(soldIn(shown)).to.deep.equal(Array.from({ length: 21 }, (_, sold) => sold));
    }));

  it('forgets an answer that the service refuses, and recovers', () =>
    Scene.play(async (scene) => {
      const [tab, writer] = [await scene.open(), await scene.client()];
      const shown = await answered(scene, tab);
      await writer.update('label', { ...TEA, label: 'secret' });
      await scene.becomes('the refusal', () => shown.at(-1)?.error?.message === 'tea is secret');
      expect((await scene.open({ isOffline: true })).watch()[0]?.value).to.equal(undefined);
      await writer.update('label', { ...TEA, label: 'open' });
      await scene.becomes(
        'an answer',
        () => shown.at(-1)?.value?.label === 'open' && shown.at(-1)?.error === null,
      );
    }));

  it('reports a faulty optimistic function, and sends the update', () =>
    Scene.play(async (scene) => {
      const item = {
        sell: (value: { sold: number }) => Object.assign(value, { sold: 7 }),
        label: () => {},
      };
      const tab = await scene.open({ options: { optimistic: { item } as never } });
      const shown = await answered(scene, tab);
      for (const operation of ['sell', 'label'] as const) {
        await tab.store.update(operation, operation === 'sell' ? TEA : { ...TEA, label: 'a' });
        expect(shown.at(-1)?.error?.message).to.match(
          new RegExp(`^optimistic.item.${operation} failed: .*return a new value`),
        );
        await scene.becomes('the real answer', () => shown.at(-1)?.error === null);
        await scene.drained(tab);
      }
      expect(shown.at(-1)?.value).to.deep.equal({ label: 'a', sold: 1, tickets: 0 });
    }));

  it('keeps a bounded number of answers, and those that are watched stay live', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const shown = await answered(scene, tab);
      const queries = Array.from({ length: LIMITS.cachedAnswers + 1 }, (_, at) =>
        tab.store.query('item', { item: `${at}` }),
      );
      for (const query of queries) {
        let stop = (): void => {};
        await new Promise(
          (resolve) => (stop = query.subscribe(({ value }) => value && resolve(value))),
        );
        stop();
      }
      await scene.world.pause(6000);
      expect(queries.filter((query) => query.get().value !== undefined)).to.have.length(
        LIMITS.cachedAnswers - 1,
      );
      expect(soldIn(shown)).to.deep.equal([undefined, 0]);
    }));

  it('comes to rest with more subscribed queries than the cache holds', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const all = Array.from({ length: LIMITS.cachedAnswers + 5 }, (_, at) => tab.watch(`${at}`));
      await scene.becomes('all answers', () =>
        all.every((shown) => shown.at(-1)?.guarantee === 'fresh'),
      );
      await scene.world.pause(1000);
      const sent = tab.sent.length;
      await scene.world.pause(6000);
      expect(tab.sent).to.have.length(sent);
    }));

  it('asks rarely if two tabs always get different answers', () =>
    Scene.play(async (scene) => {
      const tabs = [await scene.open(), await scene.open()];
      for (const tab of tabs) {
        tab.change = (message) =>
          message.kind === 'answered' ? { ...message, value: tab.name } : message;
        await answered(scene, tab);
      }
      await scene.world.pause(10_000);
      expect(tabs[0]?.sent.filter(({ kind }) => kind === 'client-query').length).to.be.below(5);
    }));

  it('shows each answer with its own guarantee, in every tab', () =>
    Scene.play(async (scene) => {
      const [tab, other] = [await scene.open(), await scene.open()];
      const [shown, otherShown] = [await answered(scene, tab), await answered(scene, other)];
      other.loses = ['answer-changed'];
      tab.change = (message) =>
        message.kind === 'answered' ? { ...message, guarantee: 'causal' } : message;
      await (await scene.client()).update('sell', TEA);
      await scene.becomes('the sale', () => otherShown.at(-1)?.value?.sold === 1);
      const labels = changesOf(shown.map(({ value, guarantee }) => `${value?.sold} ${guarantee}`));
      expect(labels).to.deep.equal(['undefined null', '0 fresh', '1 causal']);
      expect(otherShown.at(-1)?.guarantee).to.equal('causal');
    }));

  it('leaves no answer behind that another tab stores during the erasure', () =>
    Scene.play(async (scene) => {
      await (await scene.client()).update('label', { ...TEA, label: 'private' });
      const before = ({ texts }: { texts: readonly string[] }) =>
        texts.join().includes('private') ? scene.world.pause(1000) : undefined;
      const [tab, other] = [await scene.open(), await scene.open({ hooks: { before } })];
      other.watch();
      await scene.world.pause(500);
      await tab.store.erase();
      await scene.world.pause(2000);
      expect(JSON.stringify(scene.device.entries)).not.to.contain('private');
    }));

  it('is erased in all tabs, while the outbox stays unless that is asked for', () =>
    Scene.play(async (scene) => {
      await (await scene.client()).update('label', { ...TEA, label: 'private' });
      const [tab, other] = [await scene.open(), await scene.open({ isOffline: true })];
      await answered(scene, tab);
      const shown = other.watch();
      tab.goOffline();
      await scene.world.pause(100);
      await tab.store.update('sell', { item: 'unsent' });
      await tab.store.erase();
      await scene.becomes(
        'the end of the other tab',
        () => other.store.status.get().connection === 'closed',
      );
      await scene.world.pause(10);
      expect(shown.at(-1)?.value).to.equal(undefined);
      expect(JSON.stringify(scene.device.entries)).to.contain('unsent').and.not.contain('private');
      await (await scene.open({ isOffline: true })).store.erase({ updates: true });
      expect(JSON.stringify(scene.device.entries)).not.to.contain('unsent');
    }));
});
