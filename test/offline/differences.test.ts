/** A store writes the differences between answers, and unchanged rows keep their identity (rule A29). */

import { expect } from 'chai';
import type { StorageStep } from '../../lab/sim/hosts/memory-log.js';
import { HearsayError } from '../../src/base/errors.js';
import type { Optimistic } from '../../src/offline/api.js';
import type { Answered } from '../../src/wire/messages.js';
import { Scene, type Tab } from './scene.js';
import type { Shop } from './shop.js';

const ROWS = 100;

const optimistic: Optimistic<Shop> = {
  catalogue: {
    sell: (rows, { item }) =>
      rows.map((row) => (row.item === item ? { ...row, sold: row.sold + 1 } : row)),
  },
};

/** Fills the shop, and returns a function that sells an item. */
async function stock(scene: Scene) {
  const client = await scene.client();
  const items = Array.from({ length: ROWS }, (_, n) => `item ${100 + n}`);
  await Promise.all(items.map((item) => client.update('label', { item, label: 'x'.repeat(50) })));
  return (n: number) => client.update('sell', { item: `item ${100 + n}` });
}

function catalogueOf(scene: Scene, tab: Tab) {
  const query = tab.store.query('catalogue');
  query.subscribe(() => {});
  const rows = () => query.get().value ?? [];
  const sold = () => rows().reduce((sum, row) => sum + row.sold, 0);
  const shows = async (count: number) => {
    const isReal = () => query.get().guarantee === 'fresh' && !query.get().isOptimistic;
    await scene.becomes(`${count} sales`, () => isReal() && sold() === count);
    return rows();
  };
  return { rows, sold, shows };
}

const sharedBy = (one: readonly unknown[], other: readonly unknown[]): number =>
  one.filter((row) => other.includes(row)).length;

const wholeAnswersIn = ({ device }: Scene): number =>
  device.entries.filter(({ text }) => text.length > 50 * ROWS && !text.includes('"summary"'))
    .length;

async function reloaded(scene: Scene) {
  return catalogueOf(scene, await scene.open({ isOffline: true }));
}

describe('the answers in the log of a store', function () {
  this.timeout(60_000);

  it('are differences, also after own updates and with two tabs', () =>
    Scene.play(async (scene) => {
      const sell = await stock(scene);
      const tab = await scene.open({ options: { optimistic } });
      const one = catalogueOf(scene, tab);
      const first = await one.shows(0);
      const other = catalogueOf(scene, await scene.open());
      const othersFirst = await other.shows(0);
      await sell(3);
      await one.shows(1);
      await tab.store.update('sell', { item: 'item 104' });
      expect(sharedBy(first, await one.shows(2))).to.equal(ROWS - 2);
      expect(sharedBy(othersFirst, await other.shows(2))).to.equal(ROWS - 2);
      expect(wholeAnswersIn(scene)).to.equal(1);
      expect(one.rows()[3]).to.be.frozen.and.to.include({ sold: 1 });
      expect(JSON.stringify((await reloaded(scene)).rows())).to.equal(JSON.stringify(one.rows()));
    }));

  it('spare a reloaded tab the download', () =>
    Scene.play(async (scene) => {
      await stock(scene);
      await catalogueOf(scene, await scene.open()).shows(0);
      const tab = scene.newTab();
      const answers: Answered[] = [];
      tab.change = (message) => (message.kind === 'answered' && answers.push(message), message);
      expect(await catalogueOf(scene, await scene.open({}, tab)).shows(0)).to.have.length(ROWS);
      expect(answers.map(({ value, difference }) => [value, difference])).to.deep.equal([
        [null, '[]'],
      ]);
    }));

  it('follow the real value, if a summary has an optimistic one', () =>
    Scene.play(async (scene) => {
      const sell = await stock(scene);
      const tab = await scene.open({ options: { optimistic } });
      const query = tab.store.query('catalogue');
      const stop = query.subscribe(() => {});
      await scene.becomes('an answer', () => query.get().guarantee === 'fresh');
      stop();
      await tab.store.update('sell', { item: 'item 104' });
      await scene.drained(tab);
      for (const length of [50_000, 50_000, 50_000, 50_000, 50_000, 50_000, 1])
        await tab.store.update('label', { item: 'milk', label: 'x'.repeat(length) });
      await scene.drained(tab);
      tab.crash();
      expect(scene.device.entries[0]?.text).to.contain('"isOptimistic":true');
      await sell(3);
      await catalogueOf(scene, await scene.open()).shows(2);
      expect(scene.device.entries.at(-1)?.text).to.contain('"difference"');
      expect((await reloaded(scene)).sold()).to.equal(2);
    }));

  it('reach a tab that could not store its own answer', () =>
    Scene.play(async (scene) => {
      const sell = await stock(scene);
      let isFull = false;
      const before = ({ texts }: StorageStep): void => {
        if (isFull && texts.length > 0) throw new HearsayError('TOO_LARGE', 'the disk is full');
      };
      const tab = await scene.open({ hooks: { before } });
      const unlucky = catalogueOf(scene, tab);
      await unlucky.shows(0);
      isFull = true;
      await sell(1);
      await unlucky.shows(1);
      tab.goOffline();
      await sell(2);
      await catalogueOf(scene, await scene.open()).shows(2);
      await scene.becomes("the other tab's answer", () => unlucky.sold() === 2);
      expect(wholeAnswersIn(scene)).to.equal(1);
    }));

  it('pass an older tab as empty reports, and are written whole after that tab has written', () =>
    Scene.play(async (scene) => {
      const sell = await stock(scene);
      const catalogue = catalogueOf(scene, await scene.open());
      await catalogue.shows(0);
      await sell(3);
      await catalogue.shows(1);
      const stored = JSON.parse(scene.device.entries.at(-1)?.text ?? '') as unknown[];
      expect(stored[0]).to.equal(1);
      expect(stored[1]).to.nested.include({ kind: 'report', claim: -1, 'attempts[0].n': 0 });
      expect(stored[1]).to.have.nested.property('attempts[0].seen.prev').that.is.not.empty;
      await scene.device.open().exchange(0, ['[1,{"kind":"dismiss","id":"none"}]']);
      await scene.becomes('a whole answer', () => wholeAnswersIn(scene) === 2);
      await sell(4);
      await catalogue.shows(2);
      expect(wholeAnswersIn(scene)).to.equal(2);
    }));
});
