/** The storages of an offline store at every size: IndexedDB in Chromium, the folder and the simulator's storage. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import * as fc from 'fast-check';
import type { Page } from 'playwright-core';
import { MemoryDevice } from '../../../lab/sim/hosts/memory-log.js';
import { LIMITS } from '../../../src/base/limits.js';
import { openFolder } from '../../../src/offline/storage/folder.js';
import type { SharedLog } from '../../../src/platform/ports/shared-log.js';
import { playHistory, type Step, TABS, type Text } from '../../offline/storage-history.js';
import { executablePath } from './browser.js';
import type * as OfflineTab from './offline-tab-main.js';
import { TabRig } from './tab-rig.js';

declare const tab: typeof OfflineTab;

/** Chromium keeps a longer value in a file. */
const INLINE_BYTES = 64 * 1024;

const texts: fc.Arbitrary<Text> = fc.record({
  length: fc.oneof(
    fc.constant(0),
    fc.nat(300),
    fc.integer({ min: INLINE_BYTES - 40, max: INLINE_BYTES + 40 }),
    fc.integer({ min: INLINE_BYTES, max: LIMITS.messageBytes }),
  ),
  offset: fc.nat(1000),
  isWide: fc.boolean(),
});

const tabs = fc.nat(TABS - 1);
const steps: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('exchange'),
      tab: tabs,
      added: fc.array(texts, { maxLength: 3 }),
    }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('replace'), tab: tabs, summary: texts }) },
  { weight: 1, arbitrary: fc.constant({ kind: 'restart' }) },
);

const ascii = (length: number): Text => ({ length, offset: 0, isWide: false });
const FULL_STORE: Step[] = [
  { kind: 'exchange', tab: 0, added: [ascii(LIMITS.messageBytes)] },
  { kind: 'replace', tab: 0, summary: ascii(LIMITS.outboxBytes + LIMITS.cachedBytes) },
];
const LAST_READ: Step[] = [{ kind: 'restart' }, { kind: 'exchange', tab: 0, added: [] }];

describe('the storages of an offline store', () => {
  let rig: TabRig;
  let root: string | undefined;

  before(async function () {
    if (executablePath === undefined) return this.skip();
    root = mkdtempSync(join(tmpdir(), 'hearsay-storages-'));
    rig = new TabRig();
    await rig.start('offline-tab-main.js');
  });

  afterEach(async () => {
    await rig.closeTabs();
    expect(rig.exceptions.splice(0)).to.deep.equal([]);
  });

  after(async () => {
    await rig?.stop();
    if (root !== undefined) rmSync(root, { recursive: true, force: true });
  });

  it('return the same entries in every history, from empty texts to a full store', async () => {
    const page = await rig.newTab();
    let runs = 0;
    const agree = async (given: Step[]): Promise<void> => {
      const [name, history] = [`history-${++runs}`, [...given, ...LAST_READ]];
      const device = new MemoryDevice();
      const openMemory = async () => Array.from({ length: TABS }, () => device.open());
      // A folder is open once, so its tabs share one log.
      const openOneFolder = async () =>
        Array<SharedLog>(TABS).fill(await openFolder(root as string, name));
      const [simulated, folder, browser] = await Promise.all([
        playHistory(openMemory, history),
        playHistory(openOneFolder, history),
        page.evaluate((it) => tab.playInIndexedDb(it.name, it.history), { name, history }),
      ]);
      expect(folder, 'the folder').to.deep.equal(simulated);
      expect(browser, 'IndexedDB').to.deep.equal(simulated);
    };
    const histories = fc.array(steps, { minLength: 6, maxLength: 16 });
    await fc.assert(fc.property(histories, agree), { numRuns: 16 });
    await agree(FULL_STORE);
  });

  it('report an update as saved exactly if an aborted commit has stored it', async () => {
    const page = await rig.newTab();
    const access = await rig.access('aborted');
    const [aborted, stored] = await page.evaluate(async (given) => {
      const store = await tab.open(given);
      await tab.drained(store);
      tab.probe.abortsWrites = true;
      const first = await tab.tryAdd(store, 'aborted');
      tab.probe.abortsWrites = false;
      tab.probe.losesCommit = true;
      const second = await tab.tryAdd(store, 'aborted');
      await tab.drained(store);
      return [first, second];
    }, access);
    expect(aborted).to.include('nothing was stored');
    expect(stored).to.equal('saved');
    expect(await rig.count('aborted')).to.equal(1);
  });

  it('keeps 2,000 updates of three tabs beside large values, through reloads', async () => {
    const access = await rig.access('day');
    const pages = [await rig.newTab(), await rig.newTab(), await rig.newTab()];
    const reload = async (page: Page) => {
      await page.reload();
      return page.evaluateHandle((given) => tab.open(given), access);
    };
    const work = async (page: Page, index: number): Promise<void> => {
      for (const round of [0, 1]) {
        const store = await reload(page);
        await store.evaluate(async (it, key) => {
          const value = btoa(
            String.fromCharCode(...crypto.getRandomValues(new Uint8Array(45_000))),
          );
          await Promise.all([1, 2].map((n) => it.update('set', { key: `${key} ${n}`, value })));
          for (let burst = 0; burst < 9; burst++)
            await Promise.all(
              Array.from({ length: 37 }, () => it.update('add', { key: 'day', amount: 1 })),
            );
        }, `photo ${index} ${round}`);
      }
    };
    const store = await rig.offline(async () => {
      await Promise.all(pages.map(work));
      const reloaded = await reload(pages[0] as Page);
      expect(await reloaded.evaluate((it) => it.status.get().pending.length)).to.equal(2010);
      return reloaded;
    });
    await store.evaluate(async (it) => {
      await tab.drained(it);
      await tab.when(it.query('scan', { prefix: 'photo 0' }), ({ value }) => value?.length === 4);
    });
    expect(await rig.count('day')).to.equal(1998);
    const cached = await (await reload(pages[1] as Page)).evaluate((it) => [
      it.query('scan', { prefix: 'photo 0' }).get().value?.length,
      it.status.get().failed,
    ]);
    expect(cached).to.deep.equal([4, []]);
  });
});
