/** The food shop loses the majority of its replicas, in a real browser. The tests run in order. */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { connect } from '../../../src/index.js';
import { HearsayProcess, until } from '../cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

describe('the shop of the page without a majority', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-rescue-'));
  const postcodes = createServer((_request, response) => response.writeHead(503).end());
  let cluster: HearsayProcess;
  let page: Page;

  async function start(): Promise<void> {
    const flags = ['--service', 'hungry', '--data', folder, '--no-restart', '--no-client'];
    const mockUrl = `http://127.0.0.1:${(postcodes.address() as AddressInfo).port}`;
    const lookups = ['--postcodes-io', '--getthedata'].flatMap((flag) => [flag, mockUrl]);
    cluster = new HearsayProcess('up', '1', '3', ...flags, ...lookups);
    await cluster.untilSaid(/^ready$/m);
    await page.goto((cluster.urls('fe')[0] ?? '').replace('ws:', 'http:'));
  }

  async function killMajority(): Promise<void> {
    const client = await connect(cluster.urls('fe'));
    const pids = await until('three running replicas', async () => {
      const running = (await client.status()).members.flatMap(({ pid }) => pid ?? []);
      return running.length === 3 ? running : null;
    });
    await client.close();
    for (const pid of pids.slice(0, 2)) process.kill(pid, 'SIGKILL');
  }

  async function order(number: number): Promise<void> {
    await page.waitForSelector('.rescue', { state: 'detached' });
    await page.click('[aria-label="Add Charred Leeks"]');
    await page.selectOption('.cart select', 'collect');
    await page.click('.cart [type=submit]:enabled');
    await page.waitForSelector(`.orders :text-is("Order ${number}")`);
    expect(await page.locator('.orders li').count()).to.equal(number);
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    await once(postcodes.listen(0, '127.0.0.1'), 'listening');
    page = await (await sharedBrowser()).newPage();
    await start();
  });

  after(async () => {
    await closePages();
    await HearsayProcess.endAll();
    postcodes.close();
    rmSync(folder, { recursive: true, maxRetries: 5 });
  });

  it('restarts the dead replicas', async () => {
    await order(1);
    await killMajority();
    await page.click('text=Restart rm-1 and rm-2');
    await page.waitForSelector('text=Waiting for the replicas to return');
    await page.waitForSelector('.rescue', { state: 'detached' });
    await using client = await connect(cluster.urls('fe'));
    const { members } = await client.status();
    expect(members.filter(({ status }) => status.value !== 'UNREACHABLE').length).to.be.above(1);
    await order(2);
  });

  it('continues with the survivor, after it has named the loss', async () => {
    await killMajority();
    await page.dblclick('text=Continue with rm-3');
    await page.waitForSelector('text=only rm-1 and rm-2 stored will be lost');
    await page.click('text=Accept the loss');
    await page.click('.rescue :text("Close")');
    await order(3);
  });

  it("keeps the survivor's orders when the next start brings the lost replicas back", async () => {
    cluster.kill('SIGTERM');
    await cluster.ended;
    await start();
    await order(4);
  });
});
