/** The shop charges what it shows, while prices, stock, the network and the tab change. */

import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { until } from '../../../lab/processes/until.js';
import type { Client } from '../../../src/index.js';
import { PostcodeSite } from '../../integration/support/postcode-site.js';
import { postcodesIo } from '../../services/hungry/small-data.js';
import { executablePath } from './browser.js';
import { PackedPage, SCREENS } from './packed-page.js';

const ORDER = '.cart [type=submit]';

describe('the shop of the page, through changes', () => {
  let site: PackedPage;
  let postcodes: PostcodeSite;
  let admin: Client;
  let twin: Client;
  let page: Page;
  let visitors = 0;

  const sees = (selector: string, hasText: string | RegExp) =>
    page.locator(selector, { hasText }).first().waitFor();
  const setLeeks = (price: number, stock = 50) =>
    admin.update('setItem', { item: 'charred-leeks', name: 'Charred Leeks', price, stock });
  const totals = async () =>
    ((await twin.query('orders')).value as { total: number }[]).map(({ total }) => total);
  const shownUser = (tab: Page) => tab.getByLabel('user', { exact: true });

  async function become(tab: Page, user: string): Promise<void> {
    await shownUser(tab).fill(user);
    await tab.keyboard.press('Tab');
    await until('the shop', () => tab.evaluate(`'hearsay shop ${user}' in sessionStorage`));
  }

  function reconnect(): void {
    site.cable.cut();
    site.cable.mend();
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    site = new PackedPage();
    postcodes = await PostcodeSite.open();
    const lookups = ['--postcodes-io', postcodes.url, '--getthedata', postcodes.url];
    await site.start('1', '1', '--service', 'hungry', ...lookups);
    admin = await site.connect('admin');
  });

  after(async () => {
    await site?.close();
    await postcodes?.close();
  });

  for (const [screen, viewport] of Object.entries(SCREENS)) {
    describe(`on a ${screen}`, () => {
      beforeEach(async () => {
        await setLeeks(575);
        twin = await site.connect(`visitor-${++visitors}`);
        page = await site.open(viewport);
        await become(page, twin.user);
        // The second click lands on the button that takes one away.
        await page.getByLabel('Add Charred Leeks').dblclick({ position: { x: 10, y: 10 } });
        await page.selectOption('.cart select', 'collect');
        await sees(`${ORDER}:enabled`, '£5.75');
      });

      afterEach(() => site.leave(page));

      it('follows prices and stock, and orders once at the shown total', async () => {
        await setLeeks(1250);
        await sees(ORDER, '£12.50');
        await sees('.cart [role=status]', 'Charred Leeks now costs £12.50, not £5.75.');
        await page.getByLabel('One Charred Leeks more').dblclick();
        await setLeeks(1250, 2);
        await sees('.cart .problem', 'Charred Leeks: only 2 left.');
        expect(await page.isDisabled(ORDER)).to.equal(true);
        await setLeeks(1250);
        await page.locator(`${ORDER}:enabled`).dblclick();
        await sees('.cart', 'Thank you!');
        expect(await totals()).to.deep.equal([3750]);
      });

      for (const [cause, price, stock, reason] of [
        ['a higher price', 2799, 50, 'the total is now £27.99, not £5.75'],
        ['the last portion', 575, 0, 'Charred Leeks: sold out'],
      ] as const) {
        it(`refuses an order that has missed ${cause}`, async () => {
          site.cable.loseReplies();
          await setLeeks(price, stock);
          await page.click(ORDER);
          reconnect();
          await sees('.cart [role=status]', `Not ordered: ${reason}. Your cart is unchanged.`);
          expect(await totals()).to.deep.equal([]);
          await setLeeks(price, 50);
          await page.waitForSelector(`${ORDER}:enabled`);
          expect(await page.innerText('.cart'))
            .to.include('Not ordered')
            .and.not.to.include('sold out');
        });
      }

      it('keeps the focus through the first and the last portion and an order, and refuses an empty user', async () => {
        const focused = () =>
          page.evaluate('document.activeElement.ariaLabel ?? document.activeElement.role');
        await page.getByLabel('One Charred Leeks less').press('Enter');
        expect(await focused()).to.equal('Add Charred Leeks');
        await page.keyboard.press('Enter');
        expect(await focused()).to.equal('One Charred Leeks more');
        await shownUser(page).fill(' ');
        await page.keyboard.press('Tab');
        await sees('.banner', `Type a name or a number. You are still user ${twin.user}.`);
        await page.press(`${ORDER}:enabled`, 'Enter');
        await sees('.cart', 'Thank you!');
        expect(await focused()).to.equal('status');
        expect(await totals()).to.deep.equal([575]);
      });

      it("lets a statement run on behind the shop, and keeps the console's form", async () => {
        const endless =
          'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n';
        await page.click('text=Watch the cluster');
        await page.selectOption('.operations select', 'cancel');
        for (const name of ['Tables', 'SQL'])
          await page.getByRole('button', { name, exact: true }).click();
        await page.getByLabel('statement').fill(endless);
        await page.click('text=Run SQL');
        await page.click('text=Allow 10 minutes');
        await page.click('text=Order food');
        await page.waitForSelector('.cluster', { state: 'hidden' });
        await page.click('text=Watch the cluster');
        await page.click('.tables button:text("Cancel")');
        await sees('.tables output', 'You cancelled');
        expect(await page.inputValue('.operations select')).to.equal('cancel');
      });

      it("keeps cart and typed details through the cluster's view and a reload, for this tab's user", async () => {
        await page.getByLabel('Tip in pounds').fill('1');
        await page.fill('[name=first]', 'Al');
        const second = await page.context().newPage();
        await second.goto(page.url());
        await become(second, 'somebody-else');
        await page.bringToFront();
        await page.click('text=Watch the cluster');
        await page.click('text=Order food');
        await sees(ORDER, '£6.75');
        await page.reload();
        await sees(`${ORDER}:enabled`, '£6.75');
        expect(await shownUser(page).inputValue()).to.equal(twin.user);
        expect(await page.inputValue('[name=first]')).to.equal('Al');
        expect(await second.locator('.quantity').count()).to.equal(0);
      });

      it("finishes an order through a cut, while the cluster's view is open", async () => {
        site.cable.loseReplies();
        await page.click(ORDER);
        await until('the order', async () => (await totals()).length > 0);
        await page.click('text=Watch the cluster');
        reconnect();
        await page.click('text=Order food');
        await sees('.cart', /Thank you!.*Add a dish/);
        page.on('dialog', (dialog) => void dialog.accept());
        await page.locator('.orders button:text("Cancel")').dblclick();
        await sees('.cart [role=status]', 'Your refund is £5.75');
        expect(await totals()).to.deep.equal([575]);
      });

      it('warns of an order whose reply a reload has lost', async () => {
        site.cable.loseReplies();
        await page.click(ORDER);
        await until('the order', async () => (await totals()).length > 0);
        site.cable.cut();
        await page.goto('about:blank');
        site.cable.mend();
        await page.goBack();
        await sees('.orders li', '£5.75');
        await page.click('.orders button:text("Reload")');
        await sees('.cart [role=status]', 'It is not known whether the order was placed');
      });

      it('shows the dishes during an error about the tip or the network, which ends with its cause', async () => {
        await page.getByLabel('Tip in pounds').fill('2000');
        await sees('.cart .problem', 'up to £1000.00');
        expect(await page.innerText('.cart'))
          .to.include('1 × Charred Leeks')
          .and.not.to.include('pence');
        site.cable.cut();
        await page.getByLabel('Tip in pounds').fill('2');
        await sees('.cart [role=status]', 'No answer for the price');
        await sees('.cart tr', '1 × Charred Leeks');
        site.cable.mend();
        await sees(`${ORDER}:enabled`, '£7.75');
        await page.waitForSelector('.problem', { state: 'detached' });
      });

      it("marks an unknown postcode until it changes, also in the console, and keeps another client's change", async () => {
        const details = {
          first: 'Al',
          last: 'Li',
          phone: '01865',
          postcode: 'OX1 1DP',
          address: '1 High St',
        };
        postcodes.reply = postcodesIo.found();
        await twin.update('saveDetails', details);
        await sees('.location', 'OX1 1DP');
        await page.fill('[name=postcode]', 'EH99 9ZZ');
        await twin.update('saveDetails', { ...details, last: 'Lee' });
        await until('the new name', async () => (await page.inputValue('[name=last]')) === 'Lee');
        postcodes.reply = postcodesIo.notFound;
        await page.locator('.details button').dblclick();
        await page.waitForSelector('[name=postcode][aria-invalid=true]');
        await page.fill('[name=postcode]', 'OX1 1DP');
        await page.waitForSelector('.details .problem', { state: 'detached' });
        await page.click('text=Watch the cluster');
        await page.selectOption('.operations select', 'saveDetails');
        for (const [name, text] of Object.entries(details)) await page.fill(`[name=${name}]`, text);
        await page.click('text=Run update');
        await sees('.field:has(> [name=postcode][aria-invalid])', 'there is no postcode');
      });
    });
  }
});
