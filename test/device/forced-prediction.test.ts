/** A device shows a pending forced update that declares `predict` (rule N12). */

import { expect } from 'chai';
import { library, runs } from '../engine/recorded/library-service.js';
import { recordWarnings, RowScene } from './scene.js';

async function offlineDesk(rows: RowScene, books: number, queries = ['members', 'loans']) {
  const client = await rows.scene.client();
  for (let book = 1; book <= books; book++) await client.update('price', { book, cents: book });
  const { tab, store } = await rows.open({ service: library });
  const all = queries.map((name) => store.query(name, {}));
  for (const query of all) query.subscribe(() => query.get());
  await rows.scene.becomes('rows', () => all.every((query) => query.get().value !== undefined));
  tab.goOffline();
  const state = () => all.at(-1)?.get() ?? expect.fail();
  const send = async (): Promise<void> => {
    tab.goOnline();
    await rows.drained(store);
    await rows.scene.becomes('the final rows', () => !state().isOptimistic);
  };
  return { client, store, state, send };
}

const play = (test: (rows: RowScene) => Promise<void>) =>
  RowScene.playIn({ service: library }, test);

describe('a predicted forced update', function () {
  this.timeout(60_000);
  const warnings = recordWarnings();

  it('shows after the earlier pending updates, and leaves when the cluster refuses it', () =>
    play(async (rows) => {
      const { client, store, state, send } = await offlineDesk(rows, 2);
      await store.update('price', { book: 2, cents: 7 });
      for (const book of [1, 1, 3, 2]) await store.update('lend', { book });
      const [, first, , , last] = store.status.get().pending.map(({ id }) => id);
      const kept = { id: last, book: 2, cents: 7, receipt: 2 };
      expect(state()).to.deep.include({
        isOptimistic: true,
        value: [{ id: first, book: 1, cents: 1, receipt: 1 }, kept],
      });
      await client.update('lend', { book: 1 });
      await send();
      expect(state().value)
        .to.deep.equal((await client.query('loans', {})).value)
        .and.deep.include(kept);
      const { failed } = store.status.get();
      expect(failed.map(({ issues }) => issues?.[0]?.path[0])).to.deep.equal([
        'book',
        'book',
        undefined,
      ]);
      expect(warnings).to.deep.equal([]);
    }));

  it('stays hidden without predict, and warns if no open query has its rows', () =>
    play(async (rows) => {
      const { store, state } = await offlineDesk(rows, 1, ['members']);
      await store.update('register', { members: [{ id: 'a', email: null }] });
      await store.update('lend', { book: 1 });
      expect(state()).to.deep.include({ isOptimistic: false, value: [] });
      await rows.scene.becomes('a warning', () => warnings.length > 0);
      expect(warnings.join()).to.include('lend is queued but not shown');
    }));

  it('runs a bounded number of times in a long queue', () =>
    play(async (rows) => {
      const count = 150;
      const { store, state, send } = await offlineDesk(rows, count, ['loans']);
      runs.lend = 0;
      for (let book = 1; book <= count; book++) await store.update('lend', { book });
      expect(state().value).to.have.length(count);
      expect(runs.lend).to.be.below(5 * count);
      await send();
      expect(runs.lend).to.be.below(10 * count);
    }));
});
