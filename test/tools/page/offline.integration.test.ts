/** The offline store in Chromium, against real processes: tabs that die or freeze, reloads, users and a broken IndexedDB. */

import { expect } from 'chai';
import type { CDPSession, JSHandle, Page } from 'playwright-core';
import { executablePath } from './browser.js';
import type * as OfflineTab from './offline-tab-main.js';
import { TabRig } from './tab-rig.js';

declare const tab: typeof OfflineTab;
type StoreHandle = JSHandle<OfflineTab.KvStore>;

const stepsOf = (purpose: string, names: readonly string[]): string[] =>
  names.map((name) => `${name} (${purpose})`);
const WRITE = ['writing', 'committing', 'stored'];
const REQUEST = ['sending', 'sent', 'received'];

/** All that a tab does for one update. */
const STEPS = [
  ...stepsOf('queue', WRITE),
  ...stepsOf('time', REQUEST),
  ...stepsOf('claim', WRITE),
  ...stepsOf('update', REQUEST),
  ...stepsOf('report', WRITE),
];

/** The steps at which IndexedDB or the socket has unfinished work. test/offline/outbox.test.ts covers every storage step. */
const FATAL_STEPS = [
  ...stepsOf('queue', WRITE),
  'committing (claim)',
  'sent (update)',
  'committing (report)',
];

/** A tab that freezes at these steps holds a transaction, a claim, or an unanswered update. */
const FREEZING_STEPS = ['committing (queue)', 'stored (claim)', 'sent (update)'];

describe('an offline store in Chromium', () => {
  let rig: TabRig;

  before(async function () {
    if (executablePath === undefined) return this.skip();
    rig = new TabRig();
    await rig.start('offline-tab-main.js');
  });

  afterEach(async () => {
    await rig.closeTabs();
    expect(rig.exceptions.splice(0)).to.deep.equal([]);
  });

  after(() => rig?.stop());

  /** Each test uses one name for its storage and its counter. */
  const open = async (page: Page, name: string, user?: string): Promise<StoreHandle> =>
    page.evaluateHandle((access) => tab.open(access), await rig.access(name, user));

  const drain = (store: StoreHandle): Promise<unknown> => store.evaluate((it) => tab.drained(it));

  const add = (store: StoreHandle, key: string): Promise<string> =>
    store.evaluate((it, given) => tab.tryAdd(it, given), key);

  /** Returns the counter as the store shows it now. */
  const shown = (store: StoreHandle, key: string): Promise<unknown> =>
    store.evaluate((it, given) => {
      const { value, guarantee } = it.query('count', { key: given }).get();
      return { value, guarantee, pending: it.status.get().pending.length };
    }, key);

  const watch = (store: StoreHandle, key: string, wanted: number): Promise<unknown> =>
    store.evaluate(
      (it, given) =>
        tab.when(
          it.query('count', { key: given.key }),
          ({ value, guarantee, isOptimistic }) =>
            value === given.wanted && guarantee !== 'cached' && !isOptimistic,
        ),
      { key, wanted },
    );

  /** Queues one update in a new tab, and resolves when the debugger has stopped that tab at `step`. */
  async function stopAt(
    step: string,
    name: string,
  ): Promise<{ page: Page; store: StoreHandle; cdp: CDPSession }> {
    const page = await rig.newTab();
    const store = await open(page, name);
    await drain(store);
    const cdp = await page.context().newCDPSession(page);
    await cdp.send('Debugger.enable');
    const paused = new Promise((resolve) => cdp.once('Debugger.paused', resolve));
    await store.evaluate(
      (it, { key, index }) => {
        Object.assign(tab.probe, { steps: [], stopAt: index });
        setTimeout(() => void tab.tryAdd(it, key));
      },
      { key: name, index: STEPS.indexOf(step) },
    );
    await paused;
    return { page, store, cdp };
  }

  it('takes the known steps for an update', async () => {
    const store = await open(await rig.newTab(), 'steps');
    await drain(store);
    const steps = await store.evaluate(async (it) => {
      tab.probe.steps = [];
      await it.outcome(await it.update('add', { key: 'steps', amount: 1 }));
      return tab.probe.steps;
    });
    expect(steps).to.deep.equal(STEPS.map((step) => step.split(' ')[0]));
  });

  it('counts the unsent updates of the other users of one storage', async () => {
    const page = await rig.newTab();
    await rig.offline(async () => {
      for (const [name, user] of [
        ['till', 'ann'],
        ['till', 'bob'],
        ['till 2', 'bob'],
      ] as const)
        await add(await open(page, name, user), name);
      const counts = await page.evaluate(() =>
        Promise.all([
          tab.countUnsent({ storage: 'till' }),
          tab.countUnsent({ storage: 'till', except: 'ann' }),
        ]),
      );
      expect(counts).to.deep.equal(
        [2, 1].map((count) => ({ users: count, pending: count, failed: 0 })),
      );
      await page.close();
    });
  });

  it('executes an update once if its tab is killed during a write or a request', async () => {
    const survivor = await rig.newTab();
    const stores = new Map<string, StoreHandle>();
    for (const step of FATAL_STEPS) {
      const { page, cdp } = await stopAt(step, `killed ${step}`);
      // The call never returns, because its process dies.
      cdp.send('Page.crash').catch(() => {});
      await page.waitForEvent('crash');
      await page.close();
      stores.set(step, await open(survivor, `killed ${step}`));
    }
    for (const [step, store] of stores) {
      await drain(store);
      // In the first two steps, `update` has not resolved.
      const allowed = [[0], [0, 1]][STEPS.indexOf(step)] ?? [1];
      expect(await rig.count(`killed ${step}`), step).to.be.oneOf(allowed);
      expect(await store.evaluate((it) => it.status.get().failed), step).to.deep.equal([]);
    }
  });

  it('drains the queue of a frozen tab, which repeats nothing when it wakes', async () => {
    const other = await rig.newTab();
    const cases = [];
    for (const step of FREEZING_STEPS) {
      const name = `frozen ${step}`;
      const frozen = await stopAt(step, name);
      const store = await open(other, name);
      expect(await add(store, name), step).to.equal('saved');
      cases.push({ name, frozen, store });
    }
    for (const { name, store } of cases) {
      await drain(store);
      expect(await rig.count(name), name).to.equal(2);
    }
    for (const { name, frozen } of cases) {
      await frozen.cdp.send('Debugger.resume');
      expect(await add(frozen.store, name), name).to.equal('saved');
      await drain(frozen.store);
      expect(await rig.count(name), name).to.equal(3);
      expect(await frozen.store.evaluate((it) => it.status.get().failed), name).to.deep.equal([]);
    }
  });

  it('loses nothing if a debugger stops a tab before its commit', async () => {
    const store = await open(await rig.newTab(), 'locked');
    await drain(store);
    const frozen = await stopAt('writing (queue)', 'locked');
    // IndexedDB holds this write back until the stopped transaction ends.
    const write = await store.evaluateHandle((it) => ({ result: tab.tryAdd(it, 'locked') }));
    await frozen.cdp.send('Debugger.resume');
    expect(await write.evaluate(({ result }) => result)).to.equal('saved');
    await drain(store);
    expect(await rig.count('locked')).to.equal(2);
  });

  it('shows the cached answer and pending updates at once after a reload without a connection', async () => {
    const page = await rig.newTab();
    let store = await open(page, 'reload');
    await add(store, 'reload');
    await watch(store, 'reload', 1);
    await drain(store);
    await rig.offline(async () => {
      await add(store, 'reload');
      await add(store, 'reload');
      await page.reload();
      store = await open(page, 'reload');
      expect(await shown(store, 'reload')).to.deep.equal({
        value: 3,
        guarantee: 'cached',
        pending: 2,
      });
    });
    await watch(store, 'reload', 3);
    expect(await rig.count('reload')).to.equal(3);
  });

  /** Returns all text in the databases of one storage. */
  const storedText = (page: Page, storage: string): Promise<string> =>
    page.evaluate(async (name) => {
      const log = await tab.openIndexedDb(name, 'ann');
      const entries = await log.exchange(0, []);
      await log.close();
      return entries.map(({ text }) => text).join('\n');
    }, storage);

  it('shows and sends nothing of the former user, and erases answers in all tabs', async () => {
    const [page, otherPage] = [await rig.newTab(), await rig.newTab()];
    const [ann, otherAnn] = [await open(page, 'users'), await open(otherPage, 'users')];
    await watch(ann, 'a private key', 0);
    await watch(ann, 'users', 0);
    const bob = await rig.offline(async () => {
      await ann.evaluate((it) => tab.when(it.status, ({ connection }) => connection === 'offline'));
      await add(ann, 'users');
      expect(await storedText(page, 'users')).to.include('a private key');
      await ann.evaluate((it) => it.erase());
      await otherAnn.evaluate((it) =>
        tab.when(it.status, ({ connection }) => connection === 'closed'),
      );
      expect(await shown(otherAnn, 'users')).to.include({ value: undefined });
      expect(await storedText(page, 'users')).not.to.include('a private key');
      const store = await open(page, 'users', 'bob');
      expect(await shown(store, 'users')).to.deep.equal({
        value: undefined,
        guarantee: null,
        pending: 0,
      });
      return store;
    });
    await bob.evaluate((it) => it.update('add', { key: 'users', amount: 10 }));
    await drain(bob);
    expect(await rig.count('users')).to.equal(10);
    await drain(await open(page, 'users'));
    expect(await rig.count('users')).to.equal(11);
  });

  it('keeps no summary that a slow tab writes after a later summary', async () => {
    const page = await rig.newTab();
    await page.evaluate(async () => {
      const log = await tab.openIndexedDb('summaries', 'ann');
      await log.exchange(0, ['answer', 'erase']);
      await log.replace({ position: 2, text: 'without the answer' });
      await log.replace({ position: 1, text: 'with the answer' });
    });
    expect(await storedText(page, 'summaries')).to.equal('without the answer');
  });

  describe('with a broken IndexedDB', () => {
    const FAILED = /^UNAVAILABLE: nothing was stored, because IndexedDB failed/;
    let page: Page;

    async function openWithOneUpdate(name: string, origin?: string): Promise<StoreHandle> {
      page = await rig.newTab(origin);
      const store = await open(page, name);
      await add(store, name);
      await drain(store);
      await watch(store, name, 1);
      return store;
    }

    async function expectFailure(store: StoreHandle, name: string, error: RegExp): Promise<void> {
      expect(await add(store, name)).to.match(error);
      expect(await shown(store, name)).to.include({ value: 1, pending: 0 });
      expect(await store.evaluate((it) => it.status.get().error?.message)).to.include(
        'nothing was stored',
      );
    }

    async function expectRecovery(store: StoreHandle, name: string): Promise<void> {
      expect(await add(store, name)).to.equal('saved');
      await drain(store);
      expect(await rig.count(name)).to.equal(2);
      expect(await store.evaluate((it) => it.status.get().error)).to.equal(null);
    }

    it('rejects updates while writes are aborted', async () => {
      const store = await openWithOneUpdate('abort');
      await page.evaluate(() => (tab.probe.abortsWrites = true));
      await expectFailure(store, 'abort', FAILED);
      await page.evaluate(() => (tab.probe.abortsWrites = false));
      await expectRecovery(store, 'abort');
    });

    it('resolves an update whose commit was reported as aborted', async () => {
      const store = await openWithOneUpdate('lost');
      await page.evaluate(() => (tab.probe.losesCommit = true));
      await expectRecovery(store, 'lost');
    });

    it('rejects an update on a closed connection, and then reconnects', async () => {
      const store = await openWithOneUpdate('closed');
      await page.evaluate(() => tab.probe.database?.close());
      await expectFailure(store, 'closed', FAILED);
      await expectRecovery(store, 'closed');
    });

    it('rejects updates beyond the quota', async () => {
      const origin = await rig.newOrigin();
      page = await rig.newTab(origin);
      const cdp = await page.context().newCDPSession(page);
      // Chromium caches the free space, so the quota is set before the first write.
      await cdp.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 200_000 });
      const store = await open(page, 'quota');
      const errors = await store.evaluate(async (it) => {
        const value = crypto.getRandomValues(new Uint8Array(10_000)).join('');
        const thrown: string[] = [];
        // Chromium sometimes reports another error first, so many updates must fail.
        for (let count = 0; count < 200; count++) {
          await it
            .update('set', { key: `quota ${count}`, value })
            .catch((error) => thrown.push(String(error)));
        }
        return thrown;
      });
      const saved = 200 - errors.length;
      expect([...new Set(errors)]).to.deep.equal([
        'HearsayError: IndexedDB is full, so nothing was stored: free space on this device',
      ]);
      expect(saved).to.be.above(0);
      await cdp.send('Storage.overrideQuotaForOrigin', { origin });
      await drain(store);
      const stored = await store.evaluate(async (it) => {
        const { value } = await tab.when(
          it.query('scan', { prefix: 'quota ' }),
          (state) => state.value !== undefined,
        );
        return value?.length;
      });
      expect(stored).to.equal(saved);
    });

    it('rejects updates after the page has deleted the database, until a reload', async () => {
      const store = await openWithOneUpdate('deleted');
      await page.evaluate(() => tab.deleteDatabase());
      await expectFailure(store, 'deleted', /the database was deleted, so reload the page/);
      await expectFailure(store, 'deleted', /the database was deleted, so reload the page/);
      await page.reload();
      await expectRecovery(await open(page, 'deleted'), 'deleted');
    });

    it('rejects updates after the user has cleared the site’s data', async () => {
      const origin = await rig.newOrigin();
      const store = await openWithOneUpdate('cleared', origin);
      const cdp = await page.context().newCDPSession(page);
      await cdp.send('Storage.clearDataForOrigin', { origin, storageTypes: 'indexeddb' });
      await expectFailure(store, 'cleared', FAILED);
      await expectFailure(store, 'cleared', /the database was deleted, so reload the page/);
      expect(await rig.count('cleared')).to.equal(1);
    });

    it('does not open without the API', async () => {
      page = await rig.newTab();
      await page.evaluate(() => Reflect.deleteProperty(globalThis, 'indexedDB'));
      expect(await open(page, 'missing').catch(String)).to.include('IndexedDB failed');
    });
  });

  it('queues and sends 1,000 updates, with storage work for each update that does not grow', async () => {
    const page = await rig.newTab();
    const store = await open(page, 'many');
    await watch(store, 'many', 0);
    /** Queues updates one by one, and returns the storage work for each update. */
    const queue = (count: number): Promise<{ writes: number; characters: number }> =>
      store.evaluate(async (it, updates) => {
        Object.assign(tab.probe, { writes: 0, characters: 0 });
        for (let n = 0; n < updates; n++) await it.update('add', { key: 'many', amount: 1 });
        return { writes: tab.probe.writes / updates, characters: tab.probe.characters / updates };
      }, count);
    const first = await rig.offline(async () => {
      const [early, ...later] = [await queue(100), await queue(400), await queue(500)];
      expect(early.characters).to.be.within(100, 400);
      for (const { writes, characters } of later) {
        expect(writes).to.be.within(1, 1.01);
        // A summary rewrites the queue whenever the log has doubled.
        expect(characters).to.be.below(5 * early.characters);
      }
      expect(await shown(store, 'many')).to.deep.equal({
        value: 1000,
        guarantee: 'cached',
        pending: 1000,
      });
      await page.evaluate(() => void Object.assign(tab.probe, { writes: 0, characters: 0 }));
      return early;
    });
    await drain(store);
    expect(await rig.count('many')).to.equal(1000);
    const sending = await page.evaluate(() => [
      tab.probe.writes / 1000,
      tab.probe.characters / 1000,
    ]);
    expect(sending[0]).to.be.below(0.2);
    expect(sending[1]).to.be.below(20 * first.characters);
  });
});
