/** Orders food on the page, in a real browser and against a real cluster. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { connect } from '../../../src/index.js';
import { HearsayProcess, until } from '../cli/hearsay-process.js';
import { runCommand } from '../cli/run-command.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

const ORDER = '.cart [type=submit]';
const ONE_MORE = '[aria-label="One Charred Leeks more"]';
const LOCATED = JSON.stringify({ status: 200, result: { latitude: 51.75, longitude: -1.25 } });

describe('the shop of the page', () => {
  const postcodes = createServer((_request, response) => response.end(LOCATED));
  let cluster: HearsayProcess;
  let browser: Browser;
  let page: Page;

  /** Clicks these buttons before any reply can arrive. Returns whether the user can order at that moment. */
  const clickAtOnce = (...selectors: string[]): Promise<boolean> =>
    page.evaluate(`(async () => {
      for (const selector of ${JSON.stringify(selectors)}) document.querySelector(selector).click();
      await Promise.resolve();
      return !document.querySelector('${ORDER}').disabled;
    })()`);

  before(async function () {
    if (executablePath === undefined) return this.skip();
    await once(postcodes.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(postcodes.address() as AddressInfo).port}`;
    const service = ['--service', 'hungry', '--postcodes-io', url, '--getthedata', url];
    cluster = new HearsayProcess('up', '1', '1', '--ephemeral', '--no-client', ...service);
    await cluster.untilSaid(/^ready$/m);
    browser = await sharedBrowser();
  });

  after(async () => {
    await closePages();
    await HearsayProcess.endAll();
    postcodes.close();
  });

  beforeEach(async () => {
    page = await browser.newPage();
    await page.goto((cluster.urls('fe')[0] ?? '').replace('ws:', 'http:'));
    await page.click('[aria-label="Add Charred Leeks"]');
    await page.selectOption('.cart select', 'collect');
    await page.waitForSelector(`${ORDER}:enabled`);
  });

  afterEach(() => page?.close());

  it('takes no order at the price of an earlier cart', async () => {
    const earlier = await page.textContent(ORDER);
    expect(await clickAtOnce(ONE_MORE)).to.equal(false);
    expect(await page.textContent(`${ORDER}:enabled`)).not.to.equal(earlier);
  });

  it('warns of an order with an unknown outcome until the user has settled its cart', async () => {
    let losesReplies = false;
    await page.routeWebSocket(/./, (socket) =>
      socket.connectToServer().onMessage((frame) => losesReplies || socket.send(frame)),
    );
    await page.getByLabel('user', { exact: true }).fill('doubter');
    await page.keyboard.press('Tab');
    await until('the shop', () =>
      page.evaluate("'hearsay shop doubter' in sessionStorage || null"),
    );
    await page.reload();
    await page.click('[aria-label="Add Charred Leeks"]');
    await page.selectOption('.cart select', 'collect');
    await page.waitForSelector(`${ORDER}:enabled`);
    losesReplies = true;
    await page.click(ORDER);
    await using twin = await connect(cluster.urls('fe'), { user: 'doubter' });
    await until(
      'the order',
      async () => ((await twin.query('orders')).value as unknown[])[0] ?? null,
    );
    const url = page.url();
    await page.goto('about:blank');
    losesReplies = false;
    await page.goto(url);
    await page.waitForSelector('.orders li');
    await page.click('.orders button:text("Reload")');
    const details = {
      first: 'Al',
      last: 'Li',
      phone: '01865',
      postcode: 'OX1 1DP',
      address: '1 High St',
    };
    for (const [name, text] of Object.entries(details)) await page.fill(`[name=${name}]`, text);
    await page.click('.details button');
    await page.waitForSelector('text=Your details are saved.');
    await page.reload();
    await page.waitForSelector(`${ORDER}:enabled`);
    expect(await page.innerText('.cart')).to.include(
      'It is not known whether the order was placed',
    );
    await page.click('text=It was placed');
    expect(await page.innerText('.cart')).to.match(/^Cart\s+Add a dish/);
  });

  it('orders once, keeps a dish that was added meanwhile, and cancels', async () => {
    await clickAtOnce(ORDER, ORDER, ONE_MORE);
    await page.waitForSelector('.orders li');
    expect(await page.locator('.quantity b').allTextContents()).to.deep.equal(['1']);
    page.once('dialog', (dialog) => void dialog.accept());
    await page.click('.orders button:text("Cancel")');
    await page.waitForSelector('.orders li.gone');
    expect(await page.locator('.orders li').count()).to.equal(1);
    expect(await page.textContent('[role=status]')).to.include('Your refund is £');
  });

  it('keeps the order in view at the end of the menu, and bills a tip', async () => {
    await page.locator('.course button:enabled').last().click();
    expect((await page.locator(ORDER).boundingBox())?.y).to.be.within(0, 680);
    await page.getByLabel('Tip in pounds').fill('1.50');
    await page.waitForSelector('.cart tr:has-text("Tip"):has-text("£1.50")');
    await page.click(ORDER);
    await page.waitForSelector('.orders li:has-text("a tip of £1.50")');
  });

  it('asks a new user for an address before a delivery', async () => {
    await page.fill('[aria-label=user]', 'newcomer');
    await page.keyboard.press('Tab');
    await page.click('[aria-label="Add Charred Leeks"]');
    await page.waitForSelector('text=Delivery needs an address');
    expect(await page.isDisabled(ORDER)).to.equal(true);
  });

  it('shows three dishes and the whole address form in 720 pixels, with the prices in a column', async () => {
    await page.selectOption('.cart select', { index: 0 });
    for (const _ of [1, 2]) await page.click('.course button:text("Add"):enabled');
    await page.waitForSelector('.cart tr:nth-child(4)');
    await page.waitForSelector('text=Delivery needs an address');
    const save = await page.locator('.details button').boundingBox();
    expect((save?.y ?? NaN) + (save?.height ?? NaN)).to.be.below(720);
    const edges = await page.evaluate<number[]>(
      `[...document.querySelectorAll('.course .price')].map((price) => Math.round(price.getBoundingClientRect().right))`,
    );
    expect(new Set(edges).size).to.equal(1);
    expect(await page.textContent('.cart select')).to.include('collect: free');
  });

  it('follows the details and orders of another client, and confirms with address and time', async () => {
    await page.fill('[aria-label=user]', 'twin');
    await page.keyboard.press('Tab');
    await page.waitForSelector('text=Add a dish from the menu');
    await page.click('[aria-label="Add Charred Leeks"]');
    await page.waitForSelector('text=Delivery needs an address');
    const other = await connect(cluster.urls('fe'), { user: 'twin' });
    try {
      const name = { first: 'Al', last: 'Li', phone: '01865' };
      await other.update('register', { ...name, postcode: 'OX1 1DP', address: '1 High St' });
      await page.waitForSelector('.cart :text("1 High St, OX1 1DP")');
      await page.fill('[name=address]', '9 New Road');
      await page.waitForSelector('text=Your details have changed');
      expect(await page.isDisabled(ORDER)).to.equal(true);
      await page.fill('[name=address]', '1 High St');
      await page.click(`${ORDER}:enabled`);
      await page
        .locator('.orders li', { hasText: /standard · .* 2\d{3}.* · to 1 High St, OX1 1DP/ })
        .waitFor();
      await page.waitForSelector('text=/It arrives at 1 High St, OX1 1DP in about \\d+ min/');
      expect(await page.inputValue('[name=address]')).to.equal('1 High St');
      const [{ orderId }] = (await other.query('orders')).value as [{ orderId: number }];
      await other.update('cancel', { orderId });
      await page.waitForSelector('.orders li.gone');
    } finally {
      await other.close();
    }
  });

  it('offers the saved address in the form of checkout, and in the command', async () => {
    const call = ['--frontend', cluster.urls('fe')[0] ?? '', '--user', '1'];
    const details = ['first=Al', 'last=Li', 'phone=01865', 'postcode=OX1 1DP', 'address=1 <b> St'];
    await runCommand('update', 'register', ...details, ...call);
    const order = ['items=[{"item":"charred-leeks","quantity":1}]', 'delivery=express'];
    const { stderr } = await runCommand('update', 'checkout', ...order, ...call);
    expect(stderr).to.include("add postcode='OX1 1DP' address='1 <b> St'");
    await page.click('text=Watch the cluster');
    await page.selectOption('.operations select', 'checkout');
    await until(
      'the address',
      async () => (await page.inputValue('[name=address]')) === '1 <b> St' || null,
    );
  });

  it('shows a phone the way to the cart, also if the cart is empty', async () => {
    await page.setViewportSize({ width: 375, height: 667 });
    await page.click('[aria-label="One Charred Leeks less"]');
    expect((await page.locator('.to-cart').boundingBox())?.y).to.be.within(0, 640);
    await page.click('.to-cart');
    expect((await page.locator('.cart').boundingBox())?.y).to.be.within(-1, 400);
  });
});
