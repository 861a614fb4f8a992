/** The tour's scene with regions: `hearsay up --regions`, and its page in a real browser. */

import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { HearsayProcess, hearsay, until } from '../cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

describe('a cluster in regions', () => {
  let cluster: HearsayProcess;
  let page: Page;

  before(async function () {
    if (executablePath === undefined) return this.skip();
    const words = ['--regions', '2', '--round-trip', '200', '--service', 'kv'];
    cluster = new HearsayProcess('up', '--ephemeral', '--no-client', ...words);
    await cluster.untilSaid(/^ready$/m);
    const browser = await sharedBrowser();
    page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    // The diagram is a canvas, so the test records the texts that it draws.
    await page.addInitScript(`
      const { fillText } = CanvasRenderingContext2D.prototype;
      window.heights = {};
      CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
        heights[text] = y;
        fillText.call(this, text, x, y);
      };`);
    await page.goto(`http://${await addressIn('region-1')}/`);
  });

  after(async () => {
    await closePages();
    await HearsayProcess.endAll();
  });

  async function addressIn(region: string): Promise<string> {
    const [, address = ''] = await cluster.untilSaid(
      new RegExp(`^${region}: .* http://(\\S+)/$`, 'm'),
    );
    return address;
  }

  async function ask(region: string, ...words: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await hearsay(
      ...words,
      '--frontend',
      `ws://${await addressIn(region)}`,
    );
    expect(status, stderr).to.equal(0);
    return stdout.trim();
  }

  async function roundTripMs(region: string): Promise<number> {
    const text = await page.textContent(`[data-zone=${region}] :text("round trip")`);
    return Number(/\d+/.exec(text ?? '')?.[0]);
  }

  it('groups the processes, and delays only messages between regions', async () => {
    expect(await roundTripMs('region-1')).to.be.below(190);
    expect(await roundTripMs('region-2')).to.be.at.least(190);
    const names = await page.locator('[data-zone=region-2] li b').allTextContents();
    expect(names).to.deep.equal(['rm-2', 'rm-4', 'fe-2']);
  });

  it("names an update on the lane of another region's front end", async () => {
    await ask('region-2', 'update', 'set', 'key=greeting', 'value=hello');
    await until('the name above the lane', () =>
      page.evaluate<true | null>("Math.round(heights['fe-2'] - heights.set) === 13 || null"),
    );
  });

  it('cuts a region off, serves both sides, and merges their updates', async () => {
    await page.click('[data-zone=region-2] button:text("Cut off region")');
    await page.waitForSelector('[data-zone=region-2] [data-replica=rm-4].gone');
    await ask('region-1', 'update', 'add', 'key=visits', 'amount=1');
    await ask('region-2', 'update', 'add', 'key=visits', 'amount=10');
    expect(await ask('region-2', 'query', 'count', 'key=visits')).to.equal('10');
    await page.click('button:text("Connect region")');
    await page.waitForSelector('text=All have the same state.');
    expect(await ask('region-1', 'query', 'count', 'key=visits')).to.equal('11');
  });
});
