/** Orders food on the page, in a real browser and against a real cluster. */

import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { HearsayProcess } from '../cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

const ORDER = '.cart [type=submit]';
const ONE_MORE = '[aria-label="One Charred Leeks more"]';
/** No test here looks up a postcode. */
const UNUSED_URL = 'http://127.0.0.1:9';

describe('the shop of the page', () => {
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
    const service = [
      '--service',
      'hungry',
      '--postcodes-io',
      UNUSED_URL,
      '--getthedata',
      UNUSED_URL,
    ];
    cluster = new HearsayProcess('up', '1', '1', '--ephemeral', '--no-client', ...service);
    await cluster.untilSaid(/^ready$/m);
    browser = await sharedBrowser();
  });

  after(async () => {
    await closePages();
    await HearsayProcess.endAll();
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
});
