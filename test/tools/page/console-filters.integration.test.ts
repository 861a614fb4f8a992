/** The console's filters find what they name, and its remedies are the page's own. */

import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { executablePath } from './browser.js';
import { PackedPage, SCREENS } from './packed-page.js';

const KEYS = ['NULL', '0.000001', '', "'a'", '007', 'true'];

const SOURCE = `import { defineService } from 'hearsay';
import { z } from 'zod';
const code = z.string();
export default defineService({
  name: 'bank', version: 1, updates: {},
  tables: {
    payments: { key: { id: z.int() }, columns: { code, amount: z.number(), paid: z.boolean() },
      references: [{ columns: ['code'], table: 'accounts', onRemove: 'refuse' }] },
    accounts: { key: { code }, columns: { owner: z.string() } },
  },
  seed(db) {
    const keys = ${JSON.stringify(KEYS)};
    for (const [at, code] of keys.entries()) db.put('accounts', { code, owner: 'owner ' + at });
    for (let id = 0; id < 3000; id++) db.put('payments', { id, code: keys[id % keys.length], amount: id / 30, paid: true });
  },
  // An overrun shortens its query's limit for a while, so each screen has its own query.
  queries: Object.fromEntries(${JSON.stringify(Object.keys(SCREENS))}.map((screen) =>
    [screen, { args: z.object({}), limits: { queryMs: 60_000 }, run() { for (;;); } }])),
});`;

describe("the console's filters and remedies", () => {
  let site: PackedPage;
  let page: Page;

  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const open = (table: string) => page.click(`.tables nav button:has-text("${table}")`);
  const sees = (selector: string, hasText: string | RegExp) =>
    page.locator(selector, { hasText }).first().waitFor();

  async function filter(column: string, test: string, text: string): Promise<void> {
    await page.getByLabel('filtered column').selectOption(column);
    await page.getByLabel('comparison').selectOption(test);
    await page.getByRole('searchbox').fill(text);
    await press('Filter');
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    site = new PackedPage();
    site.project.write('bank.mjs', SOURCE);
    await site.start('1', '1', '--service', './bank.mjs');
  });

  after(() => site?.close());

  afterEach(() => site.leave(page));

  for (const [screen, viewport] of Object.entries(SCREENS)) {
    describe(`on a ${screen}`, () => {
      beforeEach(async () => {
        page = await site.open(viewport);
        await open('payments');
      });

      it('leads from each text key to its parent', async () => {
        for (const at of KEYS.keys()) {
          await page.getByTitle('Show this row of accounts').nth(at).click();
          await sees('.tables output', /^rows 1 to 1$/);
          expect(await page.innerText('.tables tbody')).to.include(`owner ${at}`);
          await open('payments');
        }
        await filter('code', '=', '0.000001');
        await sees('.tables tbody tr:nth-child(2)', /^70\.000001/);
      });

      it('explains a comparison that no row can meet', async () => {
        for (const [column, test, text, hint] of [
          ['amount', '>', '95,5', 'Write a number like 1234.5'],
          ['paid', '=', 'yes', 'paid is true or false'],
          ['id', '<', '£5', 'id holds numbers'],
          ['code', '>', 'NULL', 'Compare with NULL by ='],
        ] as const) {
          await filter(column, test, text);
          await sees('.tables [role=alert]', hint);
        }
        await filter('amount', '>', '99.90');
        await sees('.tables output', /^rows 1 to 2$/);
        expect(await page.locator('.tables [role=alert]').count()).to.equal(0);
      });

      it('gives SQL a new filter after typing, and loses no typed statement', async () => {
        const statement = page.getByLabel('statement');
        await press('SQL');
        await statement.fill('SELECT 42');
        await open('accounts');
        await press('SQL');
        expect(await statement.inputValue()).to.equal('SELECT 42');
        await open('payments');
        await filter('amount', '>', '95.5');
        await press('SQL');
        expect(await statement.inputValue()).to.include('"amount" > 95.5');
        await press('My earlier statement');
        expect(await statement.inputValue()).to.equal('SELECT 42');
      });

      it('offers more time to a query that has timed out', async () => {
        await page.selectOption('.operations select', screen);
        await press('Run query');
        await sees('.results output', 'allow more time');
        expect(await page.innerText('body')).not.to.include('timeoutMs');
        await page.waitForSelector('.long-queries', { state: 'detached' });
        await press('Allow 10 minutes');
        await page.locator('.long-queries button').click();
        await sees('.results output', 'stopped by an administrator');
      });
    });
  }
});
