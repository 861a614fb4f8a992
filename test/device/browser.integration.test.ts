/** Rows in Chromium's IndexedDB, with the built package: several tabs, a full storage and a cleared storage. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { build } from 'esbuild';
import { type BrowserContext, chromium, type Page } from 'playwright-core';
import { call, TabSite, TRACKER_SCRIPT } from '../../lab/device/tab-site.js';
import { trackerOf } from '../../lab/device/tracker.js';
import {
  type Client,
  type Cluster,
  connect,
  defineService,
  refuse,
  startCluster,
} from '../../src/index.js';
import { PACKAGE } from '../../src/tools/cli/package.js';
import { until } from '../tools/cli/hearsay-process.js';
import { ARGUMENTS, executablePath } from '../tools/page/browser.js';

const ISSUES = 400;
const NOWHERE = ['ws://127.0.0.1:1'];

/** Evaluates a member of the text of all databases of rows. */
const storedIn = (page: Page, member: string): Promise<unknown> =>
  page.evaluate(`(async () => {
  const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
  let text = '';
  for (const { name } of await indexedDB.databases()) {
    if (!name.includes('/rows/')) continue;
    const database = await done(indexedDB.open(name));
    text += (await done(database.transaction('entries').objectStore('entries').getAll())).join('');
    database.close();
  }
  return text.${member};
})()`);

describe('rows in a browser', () => {
  const exceptions: string[] = [];
  let profile: string;
  let site: TabSite;
  let cluster: Cluster;
  let client: Client;
  let browser: BrowserContext;
  let votes = 0;

  async function open(storage: string, urls = cluster.frontends): Promise<Page> {
    const page = await site.newTab(browser);
    await call(page, 'open', urls, storage);
    return page;
  }

  const untilStatus = (
    page: Page,
    isTrue: (status: { pending: number; error: string | null }) => boolean,
  ) => until('the status', async () => isTrue(await call(page, 'status')) || null);

  const untilStored = (page: Page) =>
    until('an image', async () => (await storedIn(page, 'includes(\'"kind":"image"\')')) || null);

  before(async function () {
    if (executablePath === undefined) return this.skip();
    site = await TabSite.start(TRACKER_SCRIPT);
    const service = trackerOf({ defineService, refuse });
    cluster = await startCluster({ service, replicas: 1, frontends: 1 });
    client = await connect(cluster.frontends, { user: 'bob', timeoutMs: 60_000 });
    for (let from = 0; from < ISSUES; from += 100)
      await client.update('fill', { ws: 'w', from, count: 100 });
    profile = mkdtempSync(join(tmpdir(), 'hearsay-profile-'));
    browser = await chromium.launchPersistentContext(profile, { executablePath, args: ARGUMENTS });
    browser.on('weberror', (thrown) => exceptions.push(thrown.error().message));
  });

  afterEach(async () => {
    await Promise.all(
      browser
        .pages()
        .slice(1)
        .map((page) => page.close()),
    );
    expect(exceptions).to.deep.equal([]);
  });

  after(async () => {
    await Promise.all([browser?.close(), client?.close()]);
    await cluster?.close();
    site?.close();
    if (profile) rmSync(profile, { recursive: true, force: true });
  });

  it('serves three tabs, of which one has no network, and leaves no row after a logout', async () => {
    const tabs = await Promise.all([open('tabs'), open('tabs'), open('tabs', NOWHERE)]);
    for (const page of tabs) await call(page, 'until', ISSUES, votes);
    const calls = Array.from({ length: 100 }, (_, n) => ({ id: `i${n}` }));
    await Promise.all(tabs.map((page) => call(page, 'update', 'vote', calls)));
    await client.update('vote', { ws: 'w', id: 'i0' });
    votes += 301;
    for (const page of tabs) await untilStatus(page, ({ pending }) => pending === 0);
    for (const page of tabs) await call(page, 'until', ISSUES, votes);
    await call(tabs[2], 'erase');
    await until('no rows', async () => (await storedIn(tabs[2], 'length')) === 0 || null);
  });

  it('downloads the rows again after their databases were deleted, and keeps the pending updates', async () => {
    const first = await open('cleared');
    await call(first, 'until', ISSUES, votes);
    await untilStored(first);
    await first.close();
    const offline = await open('cleared', NOWHERE);
    await call(offline, 'update', 'vote', [{ id: 'i1' }]);
    await call(offline, 'until', ISSUES, ++votes);
    await offline.evaluate(`indexedDB.databases().then((all) => Promise.all(all
      .filter(({ name }) => name.includes('/rows/'))
      .map(({ name }) => new Promise((resolve) => (indexedDB.deleteDatabase(name).onsuccess = resolve)))))`);
    const online = await open('cleared');
    await call(online, 'until', ISSUES, votes);
    await untilStatus(online, ({ pending }) => pending === 0);
    await untilStored(online);
    await call(online, 'erase');
  });

  it('starts from a large image in a blob, and downloads the rows again if that blob is lost', async () => {
    const setBodies = async (body: string): Promise<void> => {
      for (let n = 0; n < 75; n++) await client.update('edit', { ws: 'w', id: `i${n}`, body });
    };
    const untilBlob = (page: Page) =>
      until('a blob', async () => (await storedIn(page, 'includes("[object Blob]")')) || null);
    await setBodies('ä'.repeat(30_000));
    const first = await open('large');
    await call(first, 'until', ISSUES, votes);
    await untilBlob(first);
    await first.close();
    const offline = await open('large', NOWHERE);
    await call(offline, 'until', ISSUES, votes);
    await offline.evaluate(`indexedDB.databases().then((all) => new Promise((resolve) => {
      const { name } = all.find(({ name }) => name.includes('large') && name.includes('/rows/'));
      indexedDB.open(name).onsuccess = ({ target }) => {
        const transaction = target.result.transaction('entries', 'readwrite');
        transaction.oncomplete = () => resolve(target.result.close());
        transaction.objectStore('entries').openCursor().onsuccess = ({ target: { result } }) => {
          if (result?.value instanceof Blob) result.delete();
          else result?.continue();
        };
      };
    }))`);
    await offline.close();
    const online = await open('large');
    await call(online, 'until', ISSUES, votes);
    await untilBlob(online);
    await setBodies('');
    await call(online, 'erase');
    await until('no rows', async () => (await storedIn(online, 'length')) === 0 || null);
  });

  it('deletes the stored rows if an update needs their room', async () => {
    const own = await TabSite.start(TRACKER_SCRIPT);
    const page = await own.newTab(browser);
    own.close();
    const session = await browser.newCDPSession(page);
    await session.send('Storage.overrideQuotaForOrigin', { origin: own.origin, quotaSize: 4e6 });
    await call(page, 'open', cluster.frontends, 'full');
    await call(page, 'until', ISSUES, votes);
    await untilStored(page);
    await cluster.kill('fe-1');
    const bytes = (): Uint8Array => crypto.getRandomValues(new Uint8Array(60_000));
    let stored = 0;
    while (!(await call(page, 'status')).error?.includes('made room')) {
      await call(page, 'update', 'edit', [
        { id: 'i2', body: Buffer.from(bytes()).toString('base64') },
      ]);
      stored++;
    }
    expect(await call(page, 'status')).to.include({ pending: stored });
    expect(await storedIn(page, 'length')).to.equal(0);
    await call(page, 'until', ISSUES, votes);
  });
});

describe('a page with `onDeviceWithWasm`', () => {
  it('lacks the module of SQLite, which `onDevice` carries', async () => {
    const carriesModule = async (name: string): Promise<boolean | undefined> => {
      const stdin = { contents: `export { ${name} } from 'hearsay/device';`, resolveDir: PACKAGE };
      const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false });
      return outputFiles[0]?.text.includes(btoa('\0asm\x01\0'));
    };
    expect(await carriesModule('onDevice')).to.equal(true);
    expect(await carriesModule('onDeviceWithWasm')).to.equal(false);
  });
});

describe('a page without `hearsay/device`', () => {
  it('bundles neither SQLite nor the code for rows', async () => {
    const contents = "export { connect } from 'hearsay'; export * from 'hearsay/offline';";
    const stdin = { contents, resolveDir: PACKAGE };
    const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false });
    expect(outputFiles[0]?.text)
      .to.include('openStore')
      .and.not.match(/sqlite3_|!rows|RowSet/);
  });
});
