/** How rows reach a device, stay there, and leave it (rules A40 to A42), with simulated tabs. */

import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import type { Image } from '../../src/device/storage/row-changes.js';
import {
  imageIn,
  imageText,
  readEntry,
  type RowEntry,
} from '../../src/device/storage/row-entries.js';
import type { QueryState } from '../../src/offline/api.js';
import { changesOf, DAY_MS } from '../offline/scene.js';
import { RowScene } from './scene.js';

const issuesIn = ({ value }: QueryState): number | undefined =>
  (value as { count: number }[] | undefined)?.reduce((sum, { count }) => sum + count, 0);

const FULL = new HearsayError('TOO_LARGE', 'the storage is full');

/** The writes of more issues would exceed `recordedBytes`. */
const ISSUES_AN_UPDATE = 300;

async function fill(rows: RowScene, first: number, count: number): Promise<void> {
  const end = first + count;
  for (let from = first; from < end; from += ISSUES_AN_UPDATE)
    await rows.update('fill', { from, count: Math.min(ISSUES_AN_UPDATE, end - from) });
}

describe('the rows of a scope', function () {
  this.timeout(30_000);

  it('arrive with progress, continue after a crash, and show only as a whole', () =>
    RowScene.play(async (rows) => {
      await fill(rows, 0, 600);
      const first = await rows.open();
      const partial = first.watch('counts');
      await rows.becomes(partial, 'half the rows', ({ progress }) => (progress ?? 0) > 0.5);
      first.tab.crash();
      expect(changesOf(partial.map(issuesIn))).to.deep.equal([undefined, 600]);
      await rows.update('fill', { from: 600, count: 10 });
      const second = await rows.open();
      const shown = second.watch('counts');
      await rows.answered(shown);
      expect(changesOf(shown.map(issuesIn))).to.deep.equal([undefined, 610]);
      expect(second.received.rows).to.be.below(1600);
      second.tab.crash();
      const offline = await rows.open({ isOffline: true });
      expect(issuesIn(await rows.answered(offline.watch('counts')))).to.equal(610);
    }));

  it('cost only the changed rows after months, a restart of all replicas and many changes', () =>
    RowScene.play(
      async (rows) => {
        await rows.update('fill', { from: 0, count: 300 });
        const first = await rows.open();
        await rows.agrees(first.watch('counts'), 'counts');
        await first.store.close();
        for (let n = 0; n < 20; n++) await rows.update('vote', { id: `i${n}` });
        await rows.update('remove', { id: 'i299' });
      },
      100 * DAY_MS,
      async (rows) => {
        const { world } = rows.scene;
        for (const { name } of world.replicas) {
          await world.crash(name);
          await world.startReplica(name);
        }
        const second = await rows.open();
        const shown = second.watch('counts');
        await rows.agrees(shown, 'counts');
        expect(second.received.rows).to.equal(20);
        second.tab.goOffline();
        await fill(rows, 1000, 900);
        second.tab.goOnline();
        await rows.agrees(shown, 'counts');
        await rows.update('wipe', { ws: undefined });
        await rows.agrees(shown, 'counts');
        expect(changesOf(shown.map(issuesIn))).to.deep.equal([undefined, 300, 299, 1199, 0]);
      },
    ));

  it('are reported as missing only if neither the storage nor a front end has them', () =>
    RowScene.play(async (rows) => {
      const first = await rows.open();
      const online = first.watch('counts');
      await rows.answered(online);
      await first.store.close();
      const { tab, watch } = await rows.open({ isOffline: true });
      const [stored, other] = [watch('counts'), watch('counts', { ws: 'other' })];
      await rows.becomes(other, 'missing rows', ({ isMissing }) => isMissing === true);
      tab.goOnline();
      await rows.answered(other);
      expect(changesOf(other.map(({ isMissing }) => isMissing))).to.deep.equal([
        false,
        true,
        false,
      ]);
      expect([...online, ...stored].some(({ isMissing }) => isMissing)).to.equal(false);
    }));

  it('stay missing without a flicker while a tab keeps searching the storage', () =>
    RowScene.play(async (rows) => {
      await rows.update('create', { title: 'Lost' });
      const first = await rows.open();
      await rows.answered(first.watch('counts'));
      await first.store.close();
      rows.logs.texts.clear();
      const shown = (await rows.open({ isOffline: true })).watch('counts');
      await rows.scene.world.pause(60_000);
      expect(changesOf(shown.map(({ isMissing }) => isMissing))).to.deep.equal([false, true]);
    }));

  it('reach a tab without a network through the storage', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 2 });
      const [online, offline] = [await rows.open(), await rows.open({ isOffline: true })];
      online.watch('counts');
      const shown = offline.watch('counts');
      for (const [from, count] of [
        [2, 1],
        [3, 700],
        [703, 1],
      ] as const) {
        await fill(rows, from, count);
        await rows.becomes(shown, 'the new rows', (state) => issuesIn(state) === from + count);
      }
    }));

  it('leave the device when the right ends, also if no query reads them', () =>
    RowScene.play(async (rows) => {
      for (const ws of ['w', 'unread']) await rows.update('create', { ws, title: `In ${ws}.` });
      const first = await rows.open();
      for (const ws of ['w', 'unread']) await rows.answered(first.watch('counts', { ws }));
      await first.store.close();
      await rows.update('ban', { ws: 'unread', user: 'ann' });
      const shown = (await rows.open()).watch('counts');
      await rows.scene.becomes('no unread rows', () => !rows.holds('unread'));
      expect(rows.holds('In w.')).to.equal(true);
      await rows.update('ban', { user: 'ann' });
      const last = await rows.becomes(shown, 'a refusal', ({ error }) => error !== null);
      expect([last.value, last.error?.code]).to.deep.equal([undefined, 'UNAUTHORIZED']);
      await rows.scene.becomes('no rows', () => !rows.holds('In w.'));
    }));

  it('leave the device at a logout, also by a page that holds no rows', () =>
    RowScene.play(async (rows) => {
      await rows.update('create', { title: 'Secret' });
      const holder = await rows.open();
      await rows.answered(holder.watch('counts'));
      holder.tab.crash();
      expect(rows.holds('Secret')).to.equal(true);
      await (await rows.open({ service: null })).store.erase();
      expect(rows.logs.rowTexts).to.deep.equal([]);
    }));

  it('make room for updates in a full storage, which keep their order', () =>
    RowScene.play(async (rows) => {
      await rows.update('create', { title: 'Old' });
      let isFull = false;
      const { tab, store, watch } = await rows.open({
        before({ texts }) {
          if (isFull && texts.length > 0 && rows.holds('Old')) throw FULL;
        },
      });
      const shown = watch('counts');
      await rows.answered(shown);
      tab.goOffline();
      isFull = true;
      const first = store.update('create', { ws: 'w', title: 'First' });
      await Promise.resolve();
      await Promise.all([first, store.update('create', { ws: 'w', title: 'Second' })]);
      const { pending, error } = store.status.get();
      expect(pending.map(({ args }) => args['title'])).to.deep.equal(['First', 'Second']);
      expect(error?.message).to.include('the stored rows made room for updates');
      expect(issuesIn(shown.at(-1) as QueryState)).to.equal(3);
    }));

  it('never show an older state after their storage has failed, and are stored again later', () =>
    RowScene.play(async (rows) => {
      await rows.update('create', { title: 'First' });
      let fails = false;
      const { store, watch } = await rows.open({
        before(_, isForRows) {
          if (fails && isForRows) throw FULL;
        },
      });
      const shown = watch('counts');
      await rows.answered(shown);
      fails = true;
      await rows.update('create', { title: 'Second' });
      await rows.agrees(shown, 'counts');
      expect(store.status.get().error?.message).to.include('cannot keep its rows');
      const offline = (await rows.open({ isOffline: true })).watch('counts');
      fails = false;
      await rows.answered(offline);
      expect(changesOf(offline.map(issuesIn))).to.deep.equal([undefined, 2]);
      expect(store.status.get().error).to.equal(null);
    }));

  for (const [part, damage] of Object.entries({
    header: (bytes: Uint8Array) => bytes.fill(0, 0, 16),
    'last pages': (bytes: Uint8Array) => bytes.fill(0xff, 4 * 4096),
  }))
    it(`are downloaded again if the stored image has damaged ${part}`, () =>
      RowScene.play(async (rows) => {
        await rows.update('fill', { from: 0, count: 3 });
        for (const id of ['i0', 'i1', 'i2'])
          await rows.update('edit', { id, body: 'x'.repeat(100_000) });
        const first = await rows.open();
        await rows.answered(first.watch('counts'));
        await first.store.close();
        const { texts } = rows.logs;
        const [key = '', text = ''] = [...texts].find((each) => each[1].includes('"image"')) ?? [];
        const entry = readEntry(text) as RowEntry;
        const image = imageIn(entry) as Image;
        damage(image.bytes);
        texts.set(key, imageText(entry.header.owner, image));
        const { store, watch } = await rows.open();
        const shown = watch('counts');
        await store.update('vote', { ws: 'w', id: 'i0' });
        await rows.drained(store);
        await rows.agrees(shown, 'counts');
      }));

  it('vanish from a tab without a network when another tab learns that the right has ended', () =>
    RowScene.play(async (rows) => {
      await rows.update('create', { title: 'Old' });
      (await rows.open()).watch('counts');
      const shown = (await rows.open({ isOffline: true })).watch('counts');
      await rows.answered(shown);
      await rows.update('ban', { user: 'ann' });
      await rows.becomes(shown, 'no answer', ({ value }) => value === undefined);
    }));
});
