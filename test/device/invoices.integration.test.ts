/**
 * In Chromium, two users with two tabs each work offline on the same numbers and names (rule N12). Ann uses the office,
 * and Bob a branch. The primary dies before they return.
 */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import type { Page } from 'playwright-core';
import type { Invoice } from '../../lab/device/invoices.js';
import { TabSite } from '../../lab/device/tab-site.js';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { connect, describeFile, downloadFile } from '../../src/index.js';
import type { Store } from '../../src/offline/api.js';
import { cleanUp, closedLater, newFolder, relayTo } from '../files/support.js';
import { HearsayProcess } from '../tools/cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from '../tools/page/browser.js';

const SERVICE = fileURLToPath(new URL('../../bench/device/invoices-service.js', import.meta.url));

const SCRIPT = `
  import { defineService, file, refuse } from 'hearsay';
  import { onDevice } from 'hearsay/device';
  import { addFile, openStore, withFiles } from 'hearsay/offline';
  import { invoicesOf } from './dist/lab/device/invoices.js';
  const until = (readable, isTrue) => new Promise((resolve) => readable.subscribe((value) => isTrue(value) && resolve(value)));
  globalThis.tab = {
    async open(url, user) {
      const device = onDevice(invoicesOf({ defineService, file, refuse }));
      tab.store = await openStore(url, { storage: 'invoices', user, device, files: withFiles(), order: 'dependencies' });
    },
    shown: async (shop) => (await until(tab.store.query('latest', { shop, limit: 99 }), ({ value }) => value)).value,
    async pay(shop, tag) {
      const { value } = await until(tab.store.query('latest', { shop, limit: 99 }), ({ value }) => value?.some((each) => each.tag === tag));
      const scan = await addFile(tab.store, new Blob([tag]), 'ofShop', { shop });
      await tab.store.update('pay', { shop, tag, scan, n: value.find((each) => each.tag === tag).n });
    },
  };`;

declare const tab: {
  readonly store: Store;
  open(url: string, user: string): Promise<void>;
  shown(shop: string): Promise<Invoice[]>;
  pay(shop: string, tag: string): Promise<void>;
};

async function serve(name: string, ...flags: string[]) {
  const [listen, clients] = [
    `127.0.0.1:${await reservePort()}`,
    `127.0.0.1:${await reservePort()}`,
  ];
  const own = ['--name', name, '--service', SERVICE, '--data', join(newFolder(), name)];
  const server = new HearsayProcess(
    'serve',
    ...own,
    '--listen',
    listen,
    '--client-listen',
    clients,
    ...flags,
  );
  const isReady = () =>
    fetch(`http://${clients}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  await until(name, isReady, 100);
  return { server, listen, url: `ws://${clients}` };
}

async function userAt(site: TabSite, user: string, frontend: string) {
  const [link, browser] = [await relayTo(frontend), await (await sharedBrowser()).newContext()];
  const errors: string[] = [];
  browser.on('weberror', (thrown) => errors.push(thrown.error().message));
  const open = (page: Page) =>
    page.evaluate(([url, name]) => tab.open(url, name), [link.url, user] as const);
  const tabs = [await site.newTab(browser), await site.newTab(browser)] as const;
  for (const page of tabs) await open(page);
  const status = () => tabs[0].evaluate(() => tab.store.status.get());
  return {
    ...{ user, link, tabs, errors, status },
    reload: (page: Page) => page.reload().then(() => open(page)),
    async drain(): Promise<void> {
      link.set(true);
      // The files of a failed update stay on the device.
      const isDrained = ({ pending, files }: Awaited<ReturnType<typeof status>>) =>
        pending.length === 0 &&
        files?.unsent.every(({ key }) => user === 'bob' && key['shop'] !== 'bob') === true;
      await until(`the queue of ${user}`, async () => isDrained(await status()), 100);
    },
  };
}

const update = (page: Page, operation: string, args: Record<string, string>) =>
  page.evaluate(([name, given]) => tab.store.update(name, given), [operation, args] as const);

describe('predictions in Chromium', function () {
  this.timeout(240_000);
  after(async () => {
    await closePages();
    await HearsayProcess.endAll();
    await cleanUp();
  });

  it('lets each edit reach its own row, or lists that edit', async function () {
    if (executablePath === undefined) return this.skip();
    const primary = await serve('a', '--init');
    const members = [
      await serve('b', '--join', primary.listen),
      await serve('c', '--join', primary.listen),
    ] as const;
    const admin = closedLater(await connect(members[0].url, { user: 'ann', timeoutMs: 60_000 }));
    await until(
      'three voters',
      async () => (await admin.status()).members.filter(({ role }) => role !== null).length === 3,
      100,
    );
    const branch = await serve(
      'shop',
      '--branch',
      '--join',
      [primary, ...members].map(({ listen }) => listen).join(),
    );
    const site = closedLater(await TabSite.start(SCRIPT));
    const [ann, bob] = [
      await userAt(site, 'ann', members[0].url),
      await userAt(site, 'bob', branch.url),
    ];
    for (const { user, link, tabs, reload } of [ann, bob]) {
      const [one, two] = tabs;
      for (const page of tabs) await page.evaluate(() => tab.shown('open'));
      link.set(false);
      for (const shop of ['taken', user]) await update(one, 'found', { shop });
      await reload(two);
      for (const shop of ['open', 'taken', user])
        for (const [writer, payer, tag] of [
          [one, two, `${user} 1`],
          [two, one, `${user} 2`],
        ] as const) {
          await update(writer, 'write', { shop, tag });
          await reload(payer);
          await payer.evaluate((given) => tab.pay(...given), [shop, tag] as const);
        }
    }
    primary.server.kill('SIGKILL');
    await ann.drain();
    // Bob reloads while his tabs send.
    await Promise.all([bob.drain(), bob.reload(bob.tabs[1])]);

    const paid = (user: string) =>
      [2, 1].map((n) => ({ n, tag: `${user} ${n}`, paidAs: `${user} ${n}` }));
    const expected = [
      [
        ann,
        'open',
        [4, 3].map((n) => ({ n, tag: `bob ${n - 2}`, paidAs: null })).concat(paid('ann') as never),
      ],
      [ann, 'taken', paid('ann')],
      [ann, 'ann', paid('ann')],
      [bob, 'bob', paid('bob')],
    ] as const;
    for (const [{ user, tabs }, shop, invoices] of expected) {
      const owner = closedLater(await connect(members[1].url, { user, timeoutMs: 60_000 }));
      const { value } = await owner.query('latest', { shop, limit: 99 }, { consistency: 'fresh' });
      expect(value, shop).to.deep.equal(invoices);
      for (const page of tabs)
        await until(
          `${shop} in a tab`,
          async () =>
            JSON.stringify(await page.evaluate((name) => tab.shown(name), shop)) ===
            JSON.stringify(invoices),
        );
      const scan = await describeFile(new Blob([`${user} 1`]));
      expect(await (await downloadFile(owner, scan, 'ofShop', { shop })).text()).to.equal(
        `${user} 1`,
      );
    }
    expect((await ann.status()).failed).to.deep.equal([]);
    expect(
      (await bob.status()).failed.map(
        ({ operation, args }) => `${operation} ${String(args['shop'])}`,
      ),
    ).to.have.members([
      ...['pay open', 'pay open', 'found taken'],
      ...['write taken', 'write taken', 'pay taken', 'pay taken'],
    ]);
    expect([...ann.errors, ...bob.errors]).to.deep.equal([]);
  });
});
