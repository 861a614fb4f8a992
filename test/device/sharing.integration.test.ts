/** A shared document in Chromium, with the built package, three replicas and 50,000 rows in the scope. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type BrowserContext, chromium, type Page } from 'playwright-core';
import { TabSite } from '../../lab/device/tab-site.js';
import {
  FIRST_DAY,
  sharingService,
  type Write,
} from '../../lab/sim/releases/sharing/sharing-service.js';
import { connect, defineService, startCluster } from '../../src/index.js';
import { cleanUp, closedLater, relayTo } from '../files/support.js';
import { ARGUMENTS, executablePath } from '../tools/page/browser.js';

const COMMENTS = 50_000;
const BATCH = 500;

const SCRIPT = `
  import { defineService } from 'hearsay';
  import { onDevice } from 'hearsay/device';
  import { openStore } from 'hearsay/offline';
  import { sharingService } from './dist/lab/sim/releases/sharing/sharing-service.js';
  globalThis.begin = async (url) => {
    globalThis.store = await openStore(url, { storage: 'docs', user: 'ann', device: onDevice(sharingService(defineService)) });
    const sql = 'SELECT title, (SELECT count(*) FROM comments WHERE doc = docs.id) FROM docs ORDER BY id';
    store.query('read', { user: 'ann', sql }).subscribe(({ value }) => (document.title = value?.flatMap(Object.values).join(' ')));
  };
  globalThis.stores = async (word) => {
    const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const { name } = (await indexedDB.databases()).find((each) => each.name.includes('/rows/'));
    const database = await done(indexedDB.open(name));
    const texts = await done(database.transaction('entries').objectStore('entries').getAll());
    database.close();
    const forms = [word, ...['', 'x', 'xx'].map((pad) => btoa(pad + word).slice(4, -4))];
    return texts.some((text) => forms.some((form) => String(text).includes(form)));
  };`;

const doc = (id: number, owner: string, title: string): Write => [
  'put',
  'docs',
  { id, owner, title, due: FIRST_DAY, price: 'The price of the work' },
];

describe('a shared document in a browser', function () {
  this.timeout(600_000);
  const profile = mkdtempSync(join(tmpdir(), 'hearsay-profile-'));
  let browser: BrowserContext | undefined;

  after(async () => {
    await browser?.close();
    await cleanUp();
    rmSync(profile, { recursive: true, force: true });
  });

  it('is shared, edited offline, handed over and revoked', async function () {
    if (executablePath === undefined) return this.skip();
    const cluster = closedLater(
      await startCluster({ service: sharingService(defineService), replicas: 3 }),
    );
    const bob = closedLater(await connect(cluster.frontends, { user: 'bob', timeoutMs: 60_000 }));
    const write = (...writes: Write[]) => bob.update('write', { writes });
    const secret = 'A remark for the readers alone';
    await write(doc(1, 'ann', 'Diary'), doc(2, 'bob', 'Plan'), doc(3, 'ann', 'Draft'));
    await write(
      ...[2, 3].map((id): Write => ['put', 'comments', { id: -id, doc: id, text: secret }]),
    );
    for (let first = 0; first < COMMENTS; first += BATCH)
      await write(
        ...Array.from(
          { length: BATCH },
          (_, at): Write => ['put', 'comments', { id: first + at, doc: 1, text: 'Fine' }],
        ),
      );
    const relay = await relayTo(cluster.frontends[0] as string);
    const site = await TabSite.start(SCRIPT);
    closedLater({ close: async () => site.close() });
    browser = await chromium.launchPersistentContext(profile, { executablePath, args: ARGUMENTS });
    const page: Page = await site.newTab(browser);
    const begin = () => page.evaluate(`begin('${relay.url}')`);
    const until = (condition: string) =>
      page.waitForFunction(condition, null, { timeout: 120_000, polling: 100 });
    const shows = (text: string) => until(`document.title === 'Diary ${COMMENTS}${text}'`);
    const stores = (word: string) => page.evaluate(`stores('${word}')`);

    await begin();
    await shows(' Draft 1');
    await write(['put', 'shares', { user: 'ann', doc: 2 }]);
    await shows(' Plan 1 Draft 1');
    // The cluster answers the query until the rows have arrived.
    await until('!store.status.get().isLoading');
    expect([await stores(secret), await stores('The price of the work')]).to.deep.equal([
      true,
      false,
    ]);

    relay.set(false);
    const edits = [
      ['patch', 'docs', { id: 2 }, { title: 'Edited' }],
      ['patch', 'docs', { id: 3 }, { owner: 'bob' }],
    ];
    await page.evaluate(`store.update('write', ${JSON.stringify({ writes: edits })})`);
    await shows(' Edited 1');
    await page.reload();
    await begin();
    await shows(' Edited 1');
    relay.set(true);
    await until('store.status.get().pending.length === 0');
    const sql = 'SELECT title FROM docs ORDER BY id';
    const { value } = await bob.query('read', { user: 'bob', sql }, { consistency: 'fresh' });
    expect(value).to.deep.equal([{ title: 'Edited' }, { title: 'Draft' }]);

    await write(['remove', 'shares', { user: 'ann', doc: 2 }]);
    await shows('');
    await page.evaluate('store.close()');
    expect(await stores(secret)).to.equal(false);
    await begin();
    await shows('');
  });
});
