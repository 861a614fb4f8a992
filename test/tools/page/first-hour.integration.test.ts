/** The food shop on a phone while its surroundings fail: the packed command, in a real browser. The tests run in order. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect } from 'chai';
import type { Locator, Page } from 'playwright-core';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { connect } from '../../../src/index.js';
import { PostcodeSite } from '../../integration/support/postcode-site.js';
import { page as errorPage, postcodesIo } from '../../services/hungry/small-data.js';
import { installPacked } from '../../tooling/packed.js';
import { ProjectCopy } from '../../tooling/project-copy.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

const PHONE = { width: 390, height: 664 };

describe('the packed shop on a phone', () => {
  let project: ProjectCopy | undefined;
  let launcher: ChildProcess | undefined;
  let postcodes: PostcodeSite;
  let client: BackupClient;
  let page: Page;

  before(async function () {
    if (executablePath === undefined) return this.skip();
    project = new ProjectCopy([]);
    postcodes = await PostcodeSite.open();
    const lookups = ['--postcodes-io', postcodes.url, '--getthedata', postcodes.url];
    const words = 'up 1 3 ann --service hungry --ephemeral --no-client'.split(' ');
    launcher = spawn(await installPacked(project), [...words, ...lookups]);
    let said = '';
    launcher.stderr?.on('data', (text) => (said += text));
    await until('the cluster', async () => /^ready$/m.test(said));
    const [, url = ''] = /^page (\S+)\/$/m.exec(said) ?? [];
    client = (await connect([url.replace('http:', 'ws:')])) as BackupClient;
    page = await (await sharedBrowser()).newPage({ viewport: PHONE });
    await page.goto(url);
  });

  after(async () => {
    await closePages();
    await client?.close();
    if (launcher?.kill() === true) await once(launcher, 'close');
    await postcodes?.close();
    project?.remove();
  });

  /** Waits until neither the banner nor the edge of the screen hides any line of a notice. */
  async function expectInView(text: Locator): Promise<void> {
    await until(`${text} in view`, async () => {
      const { x = 0, y = 0, height = 0 } = (await text.boundingBox()) ?? {};
      const topmost = await page.evaluate<(string | undefined)[]>(
        `${JSON.stringify([y + 4, y + height - 4])}.map((y) => document.elementFromPoint(${x + 20}, y)?.role)`,
      );
      return topmost.every((role) => role === 'status');
    });
  }

  async function save(postcode: string): Promise<void> {
    const details = { first: 'Al', last: 'Li', phone: '01865', postcode, address: '1 High St' };
    for (const [name, text] of Object.entries(details)) await page.fill(`[name=${name}]`, text);
    await page.click('.details button');
  }

  it('asks each failing postcode service once', async () => {
    postcodes.reply = errorPage(500);
    await save('OX1 1DP');
    await expectInView(page.getByText('Your details were not saved'));
    expect(postcodes.asked).to.deep.equal(['/postcodes/OX1%201DP', '/postcode/OX11DP']);
  });

  it('replaces a slow save with the next, and shows the place that was found', async () => {
    postcodes.asked.length = 0;
    postcodes.reply = postcodesIo.found();
    postcodes.hold();
    await save('BT1 1AA');
    await until('the first lookup', async () => postcodes.asked.length === 1);
    await save('OX1 1DP');
    await until('the second lookup', async () => postcodes.asked.length === 2);
    postcodes.release();
    await page.getByText('OX1 1DP: Carfax, Oxford, England, at 51.7502, -1.2574').waitFor();
  });

  it('refuses an order at once without a majority, and keeps the cart', async () => {
    await page.click('[aria-label="Add Charred Leeks"]');
    await page.click('.to-cart');
    for (const name of ['rm-1', 'rm-2']) await client.control(name, 'crash');
    await page.setViewportSize({ width: 664, height: 390 });
    await page.getByText('Continue with rm-3').waitFor();
    await page.setViewportSize(PHONE);
    await page.click('.cart [type=submit]:enabled');
    await expectInView(page.getByText('Your order was not placed: too few replicas are running'));
    expect(await page.locator('.quantity b').allTextContents()).to.deep.equal(['1']);
  });

  it('confirms a recovery, orders that cart once, and shows the lost replicas as gone', async () => {
    await page.click('text=Continue with rm-3');
    await page.click('text=Accept the loss');
    await page.getByText(/continues with rm-3.*rm-1 and rm-2 are gone for good/).waitFor();
    await page.getByText('was not placed').waitFor({ state: 'detached' });
    await page.click('.cart [type=submit]:enabled');
    await expectInView(page.getByText('Thank you! Order 1 is placed'));
    await page.click('.rescue :text("Close")');
    await page.click('text=Watch the cluster');
    await page.getByText('rm-2 gone').waitFor();
    await page.getByText(/order~1:\d/).waitFor();
    expect(await page.innerText('body'))
      .to.include('rm-1 gone')
      .and.not.to.match(/1000000|!\d:/);
  });
});
