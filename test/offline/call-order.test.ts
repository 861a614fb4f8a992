/** Of one user's edits, the later call wins, also if the earlier update has had to wait (rule A29). */

import { expect } from 'chai';
import { kv } from '../../src/services/kv/kv.js';
import type { QueueOptions, Store } from '../../src/offline/api.js';
import { between, cut, mend } from '../world/crowd.js';
import { DAY_MS, errorOf, Scene, type Tab } from './scene.js';

describe("a user's last call", function () {
  this.timeout(60_000);

  for (const [order, options, waitMs, failed] of [
    [undefined, {}, 0, []],
    ['dependencies', {}, DAY_MS / 2, []],
    [undefined, { edits: 'offer' }, 21 * DAY_MS, ['set refused EXPIRED']],
    ['dependencies', { edits: 'offer' }, 21 * DAY_MS, ['set refused EXPIRED']],
  ] as const) {
    it(`passes a full quota, and wins ${waitMs / DAY_MS} days later (${order ?? 'default'})`, () => {
      const tuning = { quotaBytes: 2 ** 30 };
      let tab: Tab;
      async function restart({ world }: Scene, quotaBytes: number): Promise<void> {
        tuning.quotaBytes = quotaBytes;
        await world.crash('rm-1');
        await world.startReplica('rm-1');
      }
      async function open(scene: Scene): Promise<Store> {
        tab = await scene.open({ options: { ...(order && { order }), optimistic: {} } });
        return tab.store as unknown as Store;
      }
      async function writeAndDelete(scene: Scene): Promise<void> {
        await (await scene.client()).update('set', { key: 'offer', value: 'none at present' });
        await restart(scene, 1);
        const store = await open(scene);
        const other: QueueOptions = 'edits' in options ? { edits: 'count' } : {};
        await store.update('set', { key: 'offer', value: 'half price '.repeat(40) }, options);
        await Promise.all(
          Array.from({ length: 200 }, (_, value) =>
            store.update('set', { key: 'count', value }, other),
          ),
        );
        const removal = await store.update('delete', { key: 'offer' }, options);
        expect(await store.outcome(removal)).to.include({ outcome: 'done' });
        await store.erase();
      }
      async function makeRoom(scene: Scene): Promise<void> {
        await restart(scene, 2 ** 30);
        await open(scene);
        await scene.drained(tab);
        const client = await scene.client();
        const get = async (key: string) => (await client.query('get', { key })).value;
        expect([await get('offer'), await get('count'), tab.failed]).to.deep.equal([
          null,
          199,
          failed,
        ]);
      }
      return Scene.play([writeAndDelete, waitMs, makeRoom], {
        service: kv,
        replicas: 1,
        frontends: 1,
        tuning,
      });
    });
  }

  for (const [title, options, first, edits, passes] of [
    [
      "stays behind an update without edits with order 'queue'",
      { order: 'queue' },
      'sell',
      [],
      false,
    ],
    [
      "stays behind the same edits with order 'queue'",
      { order: 'queue' },
      'sell',
      ['a', 'a'],
      false,
    ],
    ["passes other edits with order 'queue'", { order: 'queue' }, 'sell', ['a', 'b'], true],
    [
      "stays behind a forced update, which may read its row, with order 'queue'",
      { order: 'queue' },
      'ticket',
      ['a', 'b'],
      false,
    ],
    ['stays behind a forced update that it would expire', {}, 'ticket', [], false],
    ['stays behind a forced update that alone names its edits', {}, 'ticket', ['a'], false],
    ['passes a forced update with other edits', {}, 'ticket', ['a', 'b'], true],
  ] as const) {
    it(`at a full quota, ${title}`, () => {
      const tuning = { quotaBytes: 1 };
      async function queueTwo(scene: Scene): Promise<void> {
        const tab = await scene.open({ options });
        const store = tab.store as unknown as Store;
        const [earlier, later] = edits.map((name) => ({ edits: name }));
        await store.update(first, first === 'sell' ? { item: 'tea' } : {}, earlier);
        await scene.becomes('a stall', () => store.status.get().error !== null);
        await store.update('sell', { item: 'milk' }, later);
        await scene.becomes('retries', () => tab.sentUpdates.length > 5);
        expect(tab.sentUpdates.some(({ n }) => n === 2)).to.equal(passes);
        tuning.quotaBytes = 2 ** 30;
        await scene.world.crash('rm-1');
        await scene.world.startReplica('rm-1');
        await scene.drained(tab);
        expect(tab.failed).to.deep.equal([]);
      }
      return Scene.play(queueTwo, { replicas: 1, frontends: 1, tuning });
    });
  }

  for (const [title, first, passes] of [
    ['passes a forced update with other edits, which still takes effect', 'new', true],
    ['stays behind a forced update without edits, whatever its arguments are', 'new', false],
    ['stays behind a forced update of the same key', '0', false],
  ] as const) {
    it(`at a full quota, ${title}`, () => {
      const tuning = { quotaBytes: 200_000 };
      async function shorten(scene: Scene): Promise<void> {
        const client = await scene.client();
        const put = (key: string, length: number) => ({ key, value: 'x'.repeat(length) });
        const lengthOf = async (key: string) =>
          String((await client.query('forced', { key }, { consistency: 'fresh' })).value).length;
        for (let n = 0; await client.update('put', put(`${n}`, 30_000)).catch(() => null);) n++;
        const tab = await scene.open({ options: { optimistic: {} } });
        const store = tab.store as unknown as Store;
        await Promise.all([
          store.update('put', put(first, 60_000), passes ? { edits: first } : {}),
          store.update('put', put('0', 0), passes ? { edits: '0' } : {}),
        ]);
        const isOver = () => tab.sentUpdates.length > 5 || store.status.get().pending.length === 0;
        await scene.becomes('retries, or an empty queue', isOver);
        expect(await lengthOf('0')).to.equal(passes ? 0 : 30_000);
        tuning.quotaBytes = 2 ** 30;
        await scene.world.crash('rm-1');
        await scene.world.startReplica('rm-1');
        await scene.drained(tab);
        expect(tab.failed).to.deep.equal([]);
        expect([await lengthOf('0'), await lengthOf(first)]).to.deep.equal([
          0,
          first === '0' ? 0 : 60_000,
        ]);
      }
      return Scene.play(shorten, { service: kv, replicas: 1, frontends: 1, tuning });
    });
  }

  for (const order of [undefined, 'dependencies'] as const) {
    it(`stays behind a forced edit that lacks room and is in doubt (${order ?? 'default'})`, () => {
      const tuning = { quotaBytes: 1 };
      async function editTwice(scene: Scene): Promise<void> {
        const tab = await scene.open({ options: { ...(order && { order }) } });
        const { store } = tab;
        tab.change = (message) =>
          message.kind === 'failed' ? { ...message, definite: false } : message;
        await store.update('ticket', {}, { edits: 'seat' });
        const second = await store.update('ticket', {}, { edits: 'seat' });
        await scene.becomes('retries', () => tab.sentUpdates.length > 5);
        expect(tab.sentUpdates.map(({ n }) => n)).not.to.include(2);
        tuning.quotaBytes = 2 ** 30;
        await scene.world.crash('rm-1');
        await scene.world.startReplica('rm-1');
        expect(await store.outcome(second)).to.include({ result: 2 });
      }
      return Scene.play(editTwice, { replicas: 1, frontends: 1, tuning });
    });
  }

  it('wins over an earlier edit that has waited for a forced update', () =>
    Scene.play(async (scene) => {
      const site = between(['fe-1', 'fe-2', 'rm-1'], ['rm-2', 'rm-3']);
      cut(scene.world, site, 0);
      await scene.world.pause(8000);
      const tab = await scene.open({ options: { order: 'dependencies' } });
      const { store } = tab;
      const label = (text: string, options = {}) =>
        store.update('label', { item: 'tea', label: text }, { edits: 'tea', ...options });
      await label('first', { dependsOn: await store.update('ticket') });
      await label('second');
      await label('third');
      await store.outcome(await store.update('sell', { item: 'milk' }));
      mend(scene.world, site);
      await scene.drained(tab);
      expect([(await scene.item()).label, tab.failed]).to.deep.equal(['third', []]);
    }));

  for (const code of ['TIMEOUT', 'UNAVAILABLE'] as const)
    it(`is ordered after a forced update whose attempts end as ${code}, without an effect`, () =>
      Scene.play(async (scene) => {
        const tab = await scene.open({ options: { order: 'dependencies' } });
        const { store } = tab;
        // The front end rejects the first update, and the tab gets the error of a lagging replica.
        tab.change = (message) => {
          if (message.kind === 'failed') return { ...message, code, message: 'a replica lags' };
          const isFirst = message.kind === 'client-update' && message.n === 1;
          return isFirst ? { ...message, operation: 'unknown' } : message;
        };
        const first = await store.update('ticket');
        await scene.becomes('a waiting update', () => store.status.get().waiting.length === 1);
        await store.update('ticket');
        await store.outcome(await store.update('sell', { item: 'tea' }));
        tab.change = (message) => message;
        expect(await store.outcome(first)).to.include({ result: 1 });
      }));

  it('is ordered last among forced updates when the majority returns, and waits for the same edits', () =>
    Scene.play(async (scene) => {
      const site = between(['fe-1', 'fe-2', 'rm-1'], ['rm-2', 'rm-3']);
      cut(scene.world, site, 0);
      await scene.world.pause(8000);
      const tab = await scene.open({ options: { order: 'dependencies' } });
      const { store } = tab;
      const first = await store.update('ticket', {}, { edits: 'tea' });
      await store.update('sell', { item: 'tea' }, { edits: 'tea' });
      await scene.world.pause(10_000);
      expect(tab.sentUpdates).to.deep.equal([]);
      mend(scene.world, site);
      while (store.status.get().pending[0]?.id === first) {
        await store.update('ticket');
        await scene.world.pause(100);
      }
      expect(await store.outcome(first)).to.include({ result: 1 });
      expect(await errorOf(store.update('ticket', {}, { edits: 1 as never }))).to.contain(
        'edits must be a text',
      );
    }));
});
