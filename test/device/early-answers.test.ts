/** The cluster answers a local query until the rows have arrived (rules A41, A53). */

import { expect } from 'chai';
import { trackerOf } from '../../lab/device/tracker.js';
import { MemoryLogs } from '../../lab/sim/hosts/memory-logs.js';
import { isEarly } from '../../lab/sim/rows/slow-sqlite.js';
import { refuse } from '../../src/base/refusal.js';
import { defineService } from '../../src/engine/service/define.js';
import type { QueryState } from '../../src/offline/api.js';
import { changesOf } from '../offline/scene.js';
import { RowScene, sqlite } from './scene.js';

const votesIn = ({ value }: QueryState): number | undefined =>
  (value as { votes: number } | undefined)?.votes;

/** Opens a tab that shows one issue, and gets SQLite only when the test lets it. */
async function openSlowly(rows: RowScene, init: Parameters<RowScene['open']>[0] = {}) {
  await rows.update('fill', { from: 0, count: 2 });
  const { promise, resolve } = Promise.withResolvers<typeof sqlite>();
  const opened = await rows.open({ ...init, load: () => promise });
  const shown = opened.watch('detail', { id: 'i0' });
  return {
    ...opened,
    shown,
    loadSqlite: () => resolve(sqlite),
    vote: () => opened.store.update('vote', { ws: 'w', id: 'i0' }),
    shows: (votes: number) => rows.becomes(shown, `${votes} votes`, (s) => votesIn(s) === votes),
  };
}

describe('a local query whose rows are on their way', function () {
  this.timeout(30_000);

  it('follows the cluster, shows each edit after a round trip, and never goes blank', () =>
    RowScene.play(async (rows) => {
      const { store, shown, shows, vote, loadSqlite } = await openSlowly(rows);
      expect(await shows(0)).to.include({ progress: 0, guarantee: 'fresh' });
      expect(store.status.get().isLoading).to.equal(true);
      await rows.update('vote', { id: 'i0' });
      await shows(1);
      const before = shown.length;
      await vote();
      await shows(2);
      expect(shown.slice(before).map(votesIn)).not.to.include(1);
      await store.update('vote', { ws: 'w', id: 'i1' });
      await rows.update('vote', { id: 'i0' });
      expect(isEarly(await shows(3))).to.equal(true);
      await vote();
      loadSqlite();
      await rows.answered(shown);
      await rows.agrees(shown, 'detail', { id: 'i0' });
      expect(changesOf(shown.map(votesIn))).to.deep.equal([undefined, 0, 1, 2, 3, 4]);
    }));

  it('stores no rows that are older than a shown answer', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 2 });
      const { promise, resolve } = Promise.withResolvers<void>();
      const first = await rows.open({
        before: ({ texts }, isForRows) =>
          isForRows && texts.some((text) => text.includes('"step"')) ? promise : undefined,
      });
      const shown = first.watch('detail', { id: 'i0' });
      await rows.becomes(shown, 'an early answer', isEarly);
      await rows.update('vote', { id: 'i0' });
      await rows.becomes(shown, 'the vote', (state) => votesIn(state) === 1);
      const offline = await rows.open({ isOffline: true });
      const later = offline.watch('detail', { id: 'i0' });
      resolve();
      await rows.answered(later);
      await rows.answered(shown);
      expect(changesOf(shown.map(votesIn))).to.deep.equal([undefined, 0, 1]);
      expect(changesOf(later.map(votesIn))).to.deep.equal([undefined, 1]);
    }));

  it('keeps its answer beside the older rows of another tab', () =>
    RowScene.play(async (rows) => {
      const { shown, shows, loadSqlite, tab } = await openSlowly(rows);
      await shows(0);
      const { promise, resolve } = Promise.withResolvers<void>();
      let isStoring = false;
      const other = await rows.open({
        before({ texts }, isForRows) {
          if (isForRows || !texts.some((text) => text.includes('!rows'))) return undefined;
          isStoring = true;
          return promise;
        },
      });
      const older = other.watch('detail', { id: 'i0' });
      await rows.scene.becomes('the download', () => isStoring);
      other.tab.goOffline();
      await rows.update('vote', { id: 'i0' });
      await shows(1);
      tab.goOffline();
      resolve();
      expect(votesIn(await rows.answered(older))).to.equal(0);
      loadSqlite();
      await rows.scene.world.pause(15_000);
      tab.goOnline();
      await rows.answered(shown);
      expect(changesOf(shown.map(votesIn))).to.deep.equal([undefined, 0, 1]);
    }));

  it('stays without a network, until it would hide an edit', () =>
    RowScene.play(async (rows) => {
      const { tab, shown, shows, vote } = await openSlowly(rows);
      await shows(0);
      tab.goOffline();
      const cached = await rows.becomes(shown, 'no link', (s) => s.guarantee === 'cached');
      expect(votesIn(cached)).to.equal(0);
      await vote();
      expect(shown.at(-1)).to.include({ value: undefined });
      tab.goOnline();
      await shows(1);
      expect(changesOf(shown.map(votesIn))).to.deep.equal([undefined, 0, undefined, 1]);
    }));

  it('keeps the answer out of the storage', () =>
    RowScene.play(async (rows) => {
      const written: string[] = [];
      const before = ({ texts }: { texts: readonly string[] }) => void written.push(...texts);
      await (await openSlowly(rows, { before })).shows(0);
      expect(written.join()).not.to.include('Issue 0');
    }));

  it('shows no answer of another version', () =>
    RowScene.play(async (rows) => {
      const service = trackerOf({ defineService, refuse }, true);
      const { shown, loadSqlite } = await openSlowly(rows, { service });
      await rows.scene.world.pause(5000);
      loadSqlite();
      expect((await rows.answered(shown)).value).to.include({ label: 'none' });
      expect(shown.filter(isEarly)).to.deep.equal([]);
    }));

  it('asks the cluster at once for a large scope', () =>
    RowScene.play(async (rows) => {
      for (const [from, isLarge] of [
        [0, false],
        [250, true],
      ] as const) {
        await rows.update('fill', { from, count: 250 });
        const shown = (await rows.open({ logs: new MemoryLogs() })).watch('counts');
        await rows.answered(shown);
        expect(shown.some(isEarly)).to.equal(isLarge);
      }
    }));
});
