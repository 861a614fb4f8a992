/** Photos in Chromium. `PHOTOS=200` makes this the large trial. */

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { BrowserContext, Page } from 'playwright-core';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { type ClusterOptions, downloadFile, type FileReference } from '../../src/index.js';
import { runCommand } from '../tools/cli/run-command.js';
import { headlessPath } from '../tools/page/browser.js';
import { newDevice, servePage } from './browser.js';
import { ANN, cleanUp, hasRclone, newFolder, start, startS3, untilAllHave } from './support.js';

const PHOTOS = Number(process.env['PHOTOS'] ?? 6);
const PATIENCE_MS = 150_000 + 3000 * PHOTOS;

const SCRIPT = `import { addFile, countUnsent, openStore, watchFile, withFiles } from '../../src/offline-browser.js';
const scope = ['ofTeam', { team: 'ann' }];
window.begin = async (url) => void (window.store = await openStore(url, { storage: 'photos', user: 'ann', files: withFiles() }));
window.eraseWithoutFiles = async (url, options) => {
  await store.close();
  await (await openStore(url, { storage: 'photos', user: 'ann' })).erase(options);
};
window.unsent = () => store.status.get().files.unsent;
window.count = () => countUnsent({ storage: 'photos' });
window.take = async (id) => {
  const parts = Array.from({ length: 50 }, () => crypto.getRandomValues(new Uint8Array(60000)));
  const image = await addFile(store, new Blob(parts, { type: 'image/jpeg' }), ...scope);
  await store.update('attach', { team: 'ann', id, image });
  return image;
};
window.when = async (image, test, use = () => {}) => {
  let stop;
  const result = await use(await new Promise((resolve) => (stop = watchFile(store, image, ...scope).subscribe((state) => test(state) && resolve(state)))));
  stop();
  return result;
};
window.shownHash = (image) => when(image, ({ url }) => url, async ({ url }) =>
  [...new Uint8Array(await crypto.subtle.digest('SHA-256', await (await fetch(url)).arrayBuffer()))]);`;

async function openTab(device: BrowserContext, site: string, frontend: string): Promise<Page> {
  const page = await device.newPage();
  await page.goto(site);
  await page.evaluate(`begin('${frontend}')`);
  return page;
}

async function expectShown(page: Page, images: readonly FileReference[]): Promise<void> {
  for (const image of images)
    expect(
      Buffer.from(await page.evaluate<number[]>(`shownHash(${JSON.stringify(image)})`)).toString(
        'hex',
      ),
    ).to.equal(image.hash);
}

async function survive(options: Partial<ClusterOptions>): Promise<void> {
  const { cluster, url, ann, dataDir } = await start(options);
  const [site, device] = [await servePage(SCRIPT), await newDevice()];
  await cluster.kill('fe-1');
  const killed = await openTab(device, site, url);
  const images: FileReference[] = [];
  for (let n = 0; n < PHOTOS; n++) images.push(await killed.evaluate(`take('${n}')`));
  const crash = killed.waitForEvent('crash');
  (await device.newCDPSession(killed)).send('Page.crash').catch(() => {});
  await crash;

  const tab = await openTab(device, site, url);
  expect(await tab.evaluate('unsent().length')).to.equal(PHOTOS);
  expect(await tab.evaluate('count()')).to.include({ users: 1, files: PHOTOS });
  await expectShown(tab, images.slice(-1));
  const midway = tab.evaluate(
    `when(unsent()[${PHOTOS >> 1}].file, ({ progress }) => progress > 0)`,
  );
  await cluster.start('fe-1');
  await midway;
  await cluster.kill('fe-1');
  expect(await tab.evaluate('unsent().length')).to.be.within(1, PHOTOS - 1);
  await cluster.start('fe-1');
  await until('the uploads', () => tab.evaluate('unsent().length === 0'), 200, PATIENCE_MS);
  await device.close();

  await cluster.kill('rm-2');
  for (const name of readdirSync(dataDir).filter((each) => each.startsWith('rm-2')))
    rmSync(join(dataDir, name), { recursive: true });
  await cluster.retire('rm-2');
  await cluster.addReplica();
  await expectShown(await openTab(await newDevice(), site, url), images);
  await untilAllHave(ann, PHOTOS);

  const [backup, restored] = [join(newFolder(), 'backup'), newFolder()];
  expect(await runCommand('backup', backup, '--frontend', url)).to.include({ status: 0 });
  expect(await runCommand('restore', backup, '--data', restored)).to.include({ status: 0 });
  await cluster.close();
  const second = await start({ ...options, replicas: 1, dataDir: restored });
  for (const image of images) await downloadFile(second.ann, image, ...ANN);
}

describe('photos in a browser', function () {
  this.timeout(2 * PATIENCE_MS);
  before(function () {
    if (headlessPath === undefined) this.skip();
  });
  afterEach(cleanUp);

  it('survive a killed tab, a cut, a lost disk and a restore', () => survive({}));

  it('survive the same with S3', async function () {
    if (!hasRclone()) this.skip();
    await survive(await startS3());
  });

  it('are erased by a store that is open without them', async () => {
    const url = `ws://127.0.0.1:${await reservePort()}`;
    const tab = await openTab(await newDevice(), await servePage(SCRIPT), url);
    await tab.evaluate("take('roof')");
    for (const updates of [false, true]) {
      await tab.evaluate(`eraseWithoutFiles('${url}', { updates: ${updates} })`);
      await tab.evaluate(`begin('${url}')`);
      expect(
        await tab.evaluate('unsent().length + store.status.get().files.unattached.length'),
      ).to.equal(updates ? 0 : 1);
    }
  });

  it('are rejected by a full device, which keeps the earlier ones', async () => {
    const [origin, device] = [await servePage(SCRIPT), await newDevice()];
    const session = await device.newCDPSession(await device.newPage());
    await session.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 5e6 });
    const tab = await openTab(device, origin, origin);
    const first = await tab.evaluate<FileReference>("take('a')");
    expect(await tab.evaluate("take('b').catch(({ code, message }) => code + message)")).to.match(
      /^TOO_LARGE.* is full/,
    );
    expect(await tab.evaluate('unsent().length')).to.equal(1);
    await expectShown(tab, [first]);
  });
});
