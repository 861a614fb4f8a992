/** How a device meets the limits of its storage, of a scope and of its platform (rules A42, A46), with simulated tabs. */

import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import { entryKey, listingOf } from '../../src/device/storage/row-keys.js';
import type { QueryState } from '../../src/offline/api.js';
import { RowScene, sqlite } from './scene.js';

const MINUTE_MS = 60_000;
const SPACES = ['a', 'b', 'c', 'd'];

const hasValue = ({ value }: QueryState): boolean => value !== undefined;

const storedIn = (rows: RowScene): string =>
  SPACES.filter((ws) => rows.holds(`In ${ws}.`)).join('');

const releasedIn = (rows: RowScene): string =>
  SPACES.filter((ws) => rows.holds(`Released ${ws}.`)).join('');

const expectStored = (spaces: string) => async (rows: RowScene) =>
  void expect(storedIn(rows)).to.equal(spaces);

/** Stores a workspace, and leaves no tab open. */
const visit = (ws: string) => async (rows: RowScene) => {
  await rows.update('create', { ws, title: `In ${ws}.` });
  const { store, watch } = await rows.open();
  await rows.answered(watch('counts', { ws }));
  await store.close();
};

const VISITS = SPACES.flatMap((ws) => [visit(ws), 20 * MINUTE_MS]);

/** Adds a group that was just written, and leaves room for so many small groups. Only its key has the length. */
function fillStorage({ logs }: RowScene, room: number): void {
  const [name, length] = ['["workspace","filler"]', LIMITS.storedRowBytes - (room + 1.5) * 16_384];
  const { key, text } = listingOf({ name, erasures: 0 }) as { key: string; text: string };
  logs.texts.set(key, text).set(entryKey(name, 's', 'x'.repeat(length)), '');
}

/** A simulated cluster needs half a minute to reach the real limits. */
async function playWithin(
  limits: Partial<Record<keyof typeof LIMITS, number>>,
  test: (rows: RowScene) => Promise<void>,
): Promise<void> {
  const real = { ...LIMITS };
  Object.assign(LIMITS, limits);
  await RowScene.play(test).finally(() => Object.assign(LIMITS, real));
}

describe('the limits of a device', function () {
  this.timeout(60_000);

  it('evict the scope that was unused for longest, and none that any tab has subscribed to', () =>
    RowScene.play(
      ...VISITS,
      async (rows) => {
        for (const ws of ['a', 'b'])
          await rows.answered((await rows.open({ isOffline: true })).watch('counts', { ws }));
        fillStorage(rows, 3);
      },
      5 * MINUTE_MS,
      expectStored('abd'),
      20 * MINUTE_MS,
      async (rows) => fillStorage(rows, 0),
      5 * MINUTE_MS,
      expectStored('ab'),
    ));

  it('make room for a subscribed scope if the device has less space than the limit', () =>
    RowScene.play(...VISITS.slice(0, -2), async (rows) => {
      await rows.update('create', { ws: 'd', title: 'In d.' });
      const { watch } = await rows.open({
        before({ texts }, isForRows) {
          if (isForRows && texts.length > 0 && rows.holds('In a.'))
            throw new HearsayError('TOO_LARGE', 'the storage is full');
        },
      });
      watch('counts', { ws: 'd' });
      await rows.scene.becomes('the new rows', () => storedIn(rows) === 'cd');
    }));

  it('store a subscribed scope again after another tab has deleted its rows', () =>
    RowScene.play(
      visit('a'),
      async (rows) => {
        await rows.answered((await rows.open({ isOffline: true })).watch('counts', { ws: 'a' }));
        rows.logs.texts.clear();
      },
      5 * MINUTE_MS,
      expectStored('a'),
    ));

  it('delete the rows that a logout by release 0.2.0 has left', () =>
    RowScene.play(visit('a'), async (rows) => {
      const left = [...rows.logs.texts];
      await (await rows.open({ service: null })).store.erase();
      for (const [key, text] of left) rows.logs.texts.set(key, text);
      (await rows.open({ isOffline: true })).watch('counts', { ws: 'a' });
      await rows.scene.becomes('no rows', () => storedIn(rows) === '');
    }));

  it('delete the logs of release 0.3.0 once they are converted, or their right has ended', () =>
    RowScene.play(
      async (rows) => {
        const append = (log: string, text: string) =>
          rows.logs.named(log).open().exchange(0, [text]);
        for (const [slot, ws] of ['a', 'b'].entries()) {
          await append('tracker/rows/slots', JSON.stringify({ open: `["workspace","${ws}"]` }));
          await append(`tracker/rows/${slot}`, `{}\nReleased ${ws}.`);
          await rows.update('create', { ws, title: `In ${ws}.` });
        }
        await rows.update('ban', { ws: 'b', user: 'ann' });
        await rows.answered((await rows.open()).watch('counts', { ws: 'a' }));
      },
      5 * MINUTE_MS,
      async (rows) => void expect([releasedIn(rows), storedIn(rows)]).to.deep.equal(['', 'a']),
    ));

  it('let more scopes answer offline than the store caches answers or the tab watches', () =>
    playWithin({ cachedAnswers: 3, watchedScopes: 4, connectionWatches: 4 }, async (rows) => {
      const spaces = Array.from({ length: 20 }, (_, n) => `w${n}`);
      const last = spaces.at(-1);
      const first = await rows.open();
      const online = spaces.map((ws) => first.watch('counts', { ws }));
      await rows.scene.becomes('all answers', () => online.every((shown) => shown.some(hasValue)));
      await rows.update('create', { ws: last, title: 'Late' });
      await rows.agrees(online.at(-1) ?? [], 'counts', { ws: last });
      await first.store.close();
      const { watch } = await rows.open({ isOffline: true });
      for (const ws of ['w0', last])
        expect((await rows.answered(watch('counts', { ws }))).value).to.not.equal(undefined);
    }));

  it('leave the queries to the cluster in a page without SQLite, and keep the rows for other pages', () =>
    RowScene.play(visit('a'), async (rows) => {
      const load = () => Promise.reject(new Error('WebAssembly is turned off'));
      const { store, watch } = await rows.open({ load });
      const shown = watch('counts', { ws: 'a' });
      await rows.update('create', { ws: 'a', title: 'Second' });
      await rows.agrees(shown, 'counts', { ws: 'a' });
      expect(store.status.get().error?.message).to.match(/need the network: WebAssembly/);
      expect(storedIn(rows)).to.equal('a');
      const offline = (await rows.open({ load, isOffline: true })).watch('counts', { ws: 'a' });
      expect((await rows.becomes(offline, 'a value', hasValue)).value).to.deep.equal(
        shown.at(-1)?.value,
      );
      await rows.update('ban', { ws: 'a', user: 'ann' });
      await rows.scene.becomes('no rows', () => storedIn(rows) === '');
    }));

  it('hold the rows once a failed download of SQLite succeeds', () =>
    RowScene.play(async (rows) => {
      await rows.update('create', { ws: 'a', title: 'In a.' });
      let failures = 3;
      const load = () =>
        failures-- > 0 ? Promise.reject(new Error('no network')) : Promise.resolve(sqlite);
      const { store, watch } = await rows.open({ load });
      await rows.agrees(watch('counts', { ws: 'a' }), 'counts', { ws: 'a' });
      expect(store.status.get().error?.message).to.include('no network');
      await rows.scene.becomes(
        'rows',
        () => storedIn(rows) === 'a' && store.status.get().error === null,
      );
    }));

  it('leave the queries to the cluster if the rows keep failing, as for lack of memory', () =>
    RowScene.play(async (rows) => {
      await rows.update('create', { title: 'First' });
      const { store, watch } = await rows.open({ load: async () => ({}) as never });
      await rows.agrees(watch('counts'), 'counts');
      expect(store.status.get().error?.message).to.include('cannot hold rows');
    }));

  it('leave a scope that has grown too large to the cluster, and never show its older rows', () =>
    playWithin({ scopeRows: 20 }, async (rows) => {
      await rows.update('create', { title: 'Old' });
      const { store, watch } = await rows.open();
      const shown = watch('counts');
      await rows.answered(shown);
      await rows.update('fill', { from: 0, count: 5 });
      await rows.agrees(shown, 'counts');
      expect([store.status.get().error?.code, rows.holds('Old')]).to.deep.equal([
        'TOO_LARGE',
        false,
      ]);
      const offline = (await rows.open({ isOffline: true })).watch('counts');
      expect((await rows.answered(offline)).value).to.deep.equal(shown.at(-1)?.value);
      await rows.update('ban', { user: 'ann' });
      const log = rows.logs.named('tracker');
      await rows.scene.becomes('no answer', () => !JSON.stringify(log.entries).includes('votes'));
    }));
});
