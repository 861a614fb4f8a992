/** The tour's scene with branches: `hearsay up --branches`, and its page in a real browser. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { read } from '../../docs/pages.js';
import { HearsayProcess, until } from '../cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

describe('an office with branches', () => {
  let data: string;
  let cluster: HearsayProcess;

  before(async () => {
    data = mkdtempSync(join(tmpdir(), 'hearsay-branches-'));
    const words = ['--branches', '2', '--service', 'kv', '--data', data, '--no-client'];
    cluster = new HearsayProcess('up', '1', '1', ...words);
    await cluster.untilSaid(/^ready$/m);
  });

  after(async () => {
    await closePages();
    await HearsayProcess.endAll();
    rmSync(data, { recursive: true, force: true });
  });

  const urlOf = (prefix: 'fe' | 'rm'): string =>
    cluster.urls(prefix).join().replace('ws:', 'http:');

  /** Runs an operation of the form at a site, and returns the answer with its note. */
  async function run(page: Page, site: string, operation: 'add' | 'count'): Promise<string> {
    await page.selectOption('[name=site]', site);
    await page.selectOption('.operations label:has-text("Operation") select', operation);
    await page.fill('[name=key]', 'sold');
    if (operation === 'add') await page.fill('[name=amount]', '1');
    const before = await page.locator('.results').textContent();
    await page.click('.operations button.main');
    await until('the answer', async () => (await page.textContent('.results')) !== before || null);
    return (
      await page.locator('.results li').first().locator('output, small').allTextContents()
    ).join(' ');
  }

  it('serves the metrics that the alert rules and the dashboard ask for', async () => {
    const served = await (await fetch(`${urlOf('rm')}/metrics`)).text();
    const asking = read('deploy/alerts.yml') + read('deploy/grafana-dashboard.json');
    const names = new Set(asking.match(/\bhearsay_branch_\w+/g));
    expect(names.size).to.equal(11);
    for (const name of names) expect(served).to.match(RegExp(`^${name}{.*branch="br-2"`, 'm'));
    expect(served).not.to.include('member="br-');
  });

  it('closes one branch, cuts off another, serves each side, and merges the updates', async function () {
    if (executablePath === undefined) return this.skip();
    const browser = await sharedBrowser();
    const page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    // The diagram is a canvas, so the test records the texts that it draws.
    await page.addInitScript(`
      const { fillText } = CanvasRenderingContext2D.prototype;
      window.heights = {};
      CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
        heights[text] = y;
        fillText.call(this, text, x, y);
      };`);
    await page.goto(urlOf('fe'));
    await page.click('[data-branch=br-1] button:text("Close")');
    await page.waitForSelector('[data-branch=br-1].gone');
    await page.click('[data-branch=br-2] button:text("Cut off")');
    await page.waitForSelector('[data-branch=br-2] button:text("Connect")');
    expect(await run(page, 'br-2', 'add')).to.include('done at br-2, on 1 disk');
    await until("the update on the branch's lane", () =>
      page.evaluate<true | null>("Math.round(heights['br-2-fe'] - heights.add) === 13 || null"),
    );
    expect(await run(page, 'br-1', 'add')).to.include('br-1 is closed');
    await run(page, '', 'add');
    expect(await run(page, '', 'count')).to.match(/^1 fresh/);
    await page.click('[data-branch=br-2] button:text("Connect")');
    await page.click('[data-branch=br-1] button:text("Open")');
    await page.waitForSelector('text=2 branches: 2 connected');
    await until('both updates at br-1', async () => /^2 /.exec(await run(page, 'br-1', 'count')));
  });
});
