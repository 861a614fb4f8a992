/**
 * Measures a page in Chromium that reads many scopes of one row. bench/README.md gives the method.
 * Usage: `node dist/bench/device/small-scopes-main.js SCOPES`.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BrowserContext, chromium } from 'playwright-core';
import { TabSite } from '../../lab/device/tab-site.js';
import { programOf } from '../../lab/soak/device.js';
import { assert } from '../../src/base/assert.js';
import { connect, defineService, startCluster } from '../../src/index.js';
import { wholeNumber } from '../../src/platform/flags/values.js';
import { memoryOf } from '../memory.js';
import { markdownOf, rounded } from '../table.js';
import { cellsOf } from './cells.js';
import { NOWHERE, TimedTab } from './tab-turn.js';

const EDITS = 20;

const SCRIPT = `
  import { defineService } from 'hearsay';
  import { onDevice } from 'hearsay/device';
  import { openStore } from 'hearsay/offline';
  import { cellsOf } from './dist/bench/device/cells.js';
  let store;
  globalThis.tab = { close: () => store.close() };
  /** Resolves once each scope has an answer. */
  globalThis.show = async (urls, scopes) => {
    store = await openStore(urls, { storage: 'cells', user: 'ann', device: onDevice(cellsOf(defineService)) });
    await Promise.all(Array.from({ length: scopes }, (_, ws) => new Promise((resolve) =>
      store.query('sum', { ws }).subscribe(({ value }) => value === ws && resolve()))));
  };
  globalThis.edit = async (count) => {
    for (let value = 0; value < count; value++) await store.update('set', { ws: 0, from: 0, count: 1, value });
  };`;

const scopes = wholeNumber(1, 100_000).parse(process.argv[2] ?? '1000', 'SCOPES');

async function largestRendererMiB(browser: BrowserContext): Promise<number> {
  const session = await browser.browser()?.newBrowserCDPSession();
  const { processInfo = [] } = (await session?.send('SystemInfo.getProcessInfo')) ?? {};
  const renderers = processInfo.filter(({ type }) => type === 'renderer');
  return Math.max(
    ...memoryOf(
      renderers.map(({ id }) => ({ pid: id })),
      'now',
    ),
  );
}

async function measure(browser: BrowserContext, site: TabSite, urls: readonly string[]) {
  const show = (tab: TimedTab, where: readonly string[]) =>
    tab.time(() => tab.page.evaluate(`show(${JSON.stringify(where)}, ${scopes})`));
  const online = await TimedTab.open(browser, site);
  const download = await show(online, urls);
  await online.closeAtRest();
  const offline = await TimedTab.open(browser, site);
  const start = await show(offline, NOWHERE);
  const edits = await offline.time(() => offline.page.evaluate(`edit(${EDITS})`));
  return {
    'first download, s': download.wallMs / 1000,
    'start without a network, s': start.wallMs / 1000,
    "the page's CPU for that start, s": start.cpuMs / 1000,
    "the page's CPU for an edit, ms": edits.cpuMs / EDITS,
    "the page's process, MiB": await largestRendererMiB(browser),
  };
}

const executablePath = programOf('chromium');
assert(executablePath !== undefined, 'Chromium is on the PATH');
const profile = mkdtempSync(join(tmpdir(), 'hearsay-profile-'));
await using cluster = await startCluster({ service: cellsOf(defineService), replicas: 1 });
await using writer = await connect(cluster.frontends, { user: 'bob', timeoutMs: 60_000 });
for (let ws = 0; ws < scopes; ws += 500)
  await Promise.all(
    Array.from({ length: Math.min(500, scopes - ws) }, (_, n) =>
      writer.update('set', { ws: ws + n, from: 0, count: 1, value: ws + n }),
    ),
  );
const site = await TabSite.start(SCRIPT);
const browser = await chromium.launchPersistentContext(profile, { executablePath });
try {
  const figures = Object.entries(await measure(browser, site, cluster.frontends));
  const table = [
    [`${rounded(scopes)} scopes of one row`, 'hearsay'],
    ...figures.map(([title, figure]) => [title, rounded(figure)]),
  ];
  process.stdout.write(`${markdownOf(table).join('\n')}\n`);
} finally {
  await browser.close();
  site.close();
  rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
}
