/** The console's forms change what they show, and nothing else. */

import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { listFailed, resolveFailed } from '../../../src/client/admin/failed-updates.js';
import { executablePath } from './browser.js';
import { PackedPage, SCREENS } from './packed-page.js';

const SOURCE = `import { defineService, defineUpdate, HearsayError } from 'hearsay';
import { z } from 'zod';
const id = z.int();
const customer = {
  name: z.string(), email: z.email(), born: z.iso.date().optional(),
  seen: z.iso.datetime({ offset: true }).optional(), note: z.string().default('none'),
};
const invoice = { cents: z.int() };
const message = 'is not known';
export default defineService({
  name: 'books', version: 1,
  tables: {
    customers: { key: { id }, columns: customer },
    invoices: { key: { id }, columns: invoice },
    letters: { key: { id }, columns: { text: z.string() } },
    visits: { key: { id }, counters: ['count'] },
  },
  seed(db) {
    db.put('invoices', { id: 1, cents: 500 });
    db.put('letters', { id: 1, text: 'Dear Ann' });
  },
  queries: {
    all: { args: z.object({}), run: (db) => db.all('SELECT * FROM customers ORDER BY id') },
    visits: { args: z.object({}), run: (db) => db.get('SELECT count FROM visits')?.count ?? 0 },
    spin: { args: z.object({}), limits: { queryMs: 60_000 }, run() { for (;;); } },
  },
  updates: {
    stumble: { ordering: 'causal', logs: 'call', args: z.object({}), apply() { throw new Error('no luck'); } },
    saveCustomer: { ordering: 'causal', args: z.object({ id, ...customer }), apply: (db, row) => db.put('customers', row) },
    saveInvoice: { ordering: 'causal', args: z.object({ id, ...invoice, copyTo: z.email() }), apply: (db, { copyTo, ...row }) => db.put('invoices', row) },
    removeCustomer: { ordering: 'causal', args: z.object({ id }), apply: (db, key) => db.remove('customers', key) },
    visit: { ordering: 'causal', args: z.object({}), apply(db) { db.ensure('visits', { id: 1 }); db.add('visits', { id: 1 }, { count: 1 }); } },
    locate: defineUpdate({ ordering: 'causal', args: z.object({ town: z.string() }), apply() {}, lookup: { found: z.object({}),
      look: async () => { throw new HearsayError('INVALID', 'town ' + message, { issues: [{ path: ['town'], message }] }); } } }),
  },
});`;

const ANN = {
  id: 1,
  name: 'Ann',
  email: 'ann@shop.test',
  born: '1985-02-03',
  seen: '2030-01-02T03:04:05+02:00',
  note: 'line one\r\nline two',
};

describe("the console's forms", () => {
  let site: PackedPage;
  let other: BackupClient;
  let page: Page;

  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const choose = (operation: string) => page.selectOption('.operations select', operation);
  const chosen = () => page.inputValue('.operations select');
  const sees = (selector: string, hasText: string | RegExp) =>
    page.locator(selector, { hasText }).first().waitFor();
  const customers = async () => (await other.query('all', {}, { consistency: 'fresh' })).value;
  const visits = async () =>
    (await other.query('visits', {}, { consistency: 'fresh' })).value as number;

  async function pencil(table: string, text: string): Promise<void> {
    await page.click(`.tables nav button:has-text("${table}")`);
    await page.locator('.tables tr', { hasText: text }).getByLabel('Fill the form').click();
    await sees('.chosen-row', `a row of ${table}`);
  }

  async function save(): Promise<void> {
    const before = await page.locator('.results li').count();
    await button('Run update').click();
    await page.locator('.results li').nth(before).waitFor();
    expect(await page.textContent('.results output')).to.equal('done');
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    site = new PackedPage();
    site.project.write('books.mjs', SOURCE);
    await site.start('1', '1', '--service', './books.mjs');
    other = await site.connect('bob');
  });

  after(() => site?.close());

  for (const [screen, viewport] of Object.entries(SCREENS)) {
    describe(`on a ${screen}`, () => {
      beforeEach(async () => {
        await other.update('saveCustomer', ANN);
        page = await site.open(viewport);
      });

      afterEach(() => site.leave(page));

      it('marks a date that does not exist or is incomplete, and sends nothing', async () => {
        await pencil('customers', 'Ann');
        const born = page.locator('[name=born]');
        for (const keys of ['02311985'.split(''), ['Backspace']]) {
          await born.blur();
          await born.focus();
          for (const key of keys) await page.keyboard.press(key);
          await button('Run update').click();
          await sees('.field:has(> [name=born][aria-invalid])', 'a complete date that exists');
        }
        expect(await page.locator('.results li:not(.wrong)').count()).to.equal(0);
        expect(await customers()).to.deep.equal([ANN]);
      });

      it('keeps line breaks, an offset and an empty text, and clears a text', async () => {
        await pencil('customers', 'Ann');
        await page.focus('[name=note]');
        await page.keyboard.press('Control+End');
        await page.keyboard.type('\nthree');
        await save();
        expect(await customers()).to.deep.equal([{ ...ANN, note: `${ANN.note}\r\nthree` }]);
        await page.fill('[name=note]', '');
        await save();
        await sees('.tables tr', "''");
        await pencil('customers', 'Ann');
        await page.fill('[name=name]', 'Ann\nLee');
        await save();
        expect(await customers()).to.deep.equal([{ ...ANN, name: 'Ann\nLee', note: '' }]);
      });

      it("chooses the update of the row's table, and marks what the row lacks", async () => {
        await pencil('customers', 'Ann');
        await page.fill('[name=email]', 'typed@shop.test');
        await pencil('letters', 'Dear Ann');
        expect(await chosen()).to.equal('');
        expect(await button('Run update').isDisabled()).to.equal(true);
        await choose('saveCustomer');
        expect(await page.inputValue('[name=email]')).to.equal('');
        await pencil('invoices', '500');
        expect(await chosen()).to.equal('saveInvoice');
        expect(await page.inputValue('[name=copyTo]')).to.equal('');
        expect(await page.locator('.field:has(mark) label').allTextContents()).to.deep.equal([
          'copyTo',
        ]);
      });

      it("follows another user's change of an untouched field, and the row's removal", async () => {
        await pencil('customers', 'Ann');
        await page.fill('[name=name]', 'Anna');
        await other.update('saveCustomer', { ...ANN, name: 'Annie', email: 'new@shop.test' });
        await until(
          'the new address',
          async () => (await page.inputValue('[name=email]')) === 'new@shop.test',
        );
        await save();
        expect(await customers()).to.deep.equal([{ ...ANN, name: 'Anna', email: 'new@shop.test' }]);
        await other.update('removeCustomer', { id: 1 });
        await sees('.chosen-row', 'no longer exists');
      });

      it('runs an update once through a double click, further presses and a cut', async () => {
        const before = await visits();
        await choose('visit');
        // The first click has its answer before the second comes.
        await button('Run update').click();
        await sees('.results output', 'done');
        await button('Run update').dispatchEvent('click', { detail: 2 });
        site.cable.loseReplies();
        await button('Run update').dblclick();
        await until('the update', async () => (await visits()) === before + 2);
        await button('Run update').click();
        const warning = page.waitForEvent('dialog').then((dialog) => dialog.dismiss());
        await Promise.all([warning, page.evaluate('setTimeout(() => location.reload())')]);
        site.cable.cut();
        site.cable.mend();
        await page.waitForSelector('text=waiting for the answer', { state: 'detached' });
        expect(await page.locator('.results output').allTextContents()).to.deep.equal([
          'done',
          'done',
        ]);
        expect(await visits()).to.equal(before + 2);
      });

      it('lets a statement run on beside a query, and offers more time if no answer comes', async () => {
        const endless =
          'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n';
        await button('SQL').dblclick();
        await page.getByLabel('statement').fill(endless);
        await button('Run SQL').click();
        await button('Allow 10 minutes').dblclick();
        await button('Run query').click();
        await sees('.answer td', 'Ann');
        await button('Tables').click();
        await sees('.tables output', /^Running for \d+ s/);
        await button('Cancel').click();
        await sees('.tables output', 'You cancelled');
        await other.control('rm-1', 'pause');
        await page.getByLabel('statement').fill('SELECT 42');
        await button('Run SQL').click();
        await sees('.tables [role=alert]', /./);
        await other.control('rm-1', 'resume');
        await button('Allow 10 minutes').click();
        await sees('.tables td', '42');
      });

      it('resolves one failed update through double clicks, a pause, a reload and another user', async () => {
        const failed = async () => (await listFailed(other)).updates.map(({ id }) => id);
        const errors = page.locator('button', { hasText: /^Errors/ });
        for (let left = 3; left > 0; left--) await other.update('stumble', {}).catch(String);
        await errors.click();
        await button('Retry').nth(2).waitFor();
        await other.control('rm-1', 'pause');
        await button('Retry').first().dblclick();
        await other.control('rm-1', 'resume');
        await sees('.errors', 'stumble has failed again');
        await page.reload();
        await errors.click();
        page.on('dialog', (dialog) => void dialog.accept());
        await button('Discard').first().dblclick();
        await button('Discard').nth(2).waitFor({ state: 'detached' });
        expect(await failed()).to.have.length(2);
        const pause = (ms: number) => new Promise<void>((wake) => setTimeout(wake, ms));
        await resolveFailed(other, 'discard', await failed(), pause);
        await button('Discard').first().waitFor({ state: 'detached' });
      });

      it("stops another user's long query after a reload, with a double click", async () => {
        const ended = other.query('spin', {}, { timeoutMs: 60_000 }).then(String, String);
        await sees('.long-queries', 'spin');
        await page.reload();
        await page.locator('.long-queries button').dblclick();
        expect(await ended).to.match(/stopped/i);
        await page.locator('.long-queries').waitFor({ state: 'detached' });
      });

      it('returns to the table and its filter after Back and a reload', async () => {
        await page.click('.tables nav button:has-text("invoices")');
        await page.getByRole('searchbox').fill('501');
        await button('Filter').dblclick();
        await sees('.tables output', 'no rows');
        await page.click('.tables nav button:has-text("letters")');
        await sees('.tables td', 'Dear Ann');
        for (const move of [
          () => page.goBack(),
          () => page.reload(),
          () => page.click('text=Playground').then(() => page.goBack()),
        ]) {
          await move();
          await sees('.tables nav .on', 'invoices');
          await sees('.tables output', 'no rows');
          expect(await page.getByRole('searchbox').inputValue()).to.equal('501');
        }
        await page.goBack();
        await sees('.tables td', '500');
      });

      it("marks the field that a service's lookup rejects", async () => {
        await choose('locate');
        await page.press('[name=town]', 'Enter');
        await sees('.field:has(> [name=town][aria-invalid])', 'is not known');
      });
    });
  }
});
