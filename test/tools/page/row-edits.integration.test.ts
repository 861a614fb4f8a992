/** An edit of a row in the console overwrites no other change, and no other row. */

import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { executablePath } from './browser.js';
import { PackedPage, SCREENS } from './packed-page.js';

const SOURCE = `import { defineService } from 'hearsay';
import { z } from 'zod';
const key = { id: z.int() };
const columns = { name: z.string(), price: z.int(), stock: z.int() };
export default defineService({
  name: 'store', version: 1,
  tables: { products: { key, columns } },
  queries: {
    all: { args: z.object({}), run: (db) => db.all('SELECT * FROM products ORDER BY id') },
    find: { args: z.object({ ...key, name: z.string() }), run: (db, { id }) => id },
  },
  updates: {
    save: { ordering: 'causal', args: z.object({ ...key, ...columns }), apply: (db, row) => db.put('products', row) },
    drop: { ordering: 'causal', args: z.object(key), apply: (db, row) => db.remove('products', row) },
  },
});`;

const ACME = { id: 1, name: 'acme', price: 100, stock: 10 };
const ZENO = { id: 7, name: 'zeno', price: 700, stock: 70 };

describe('an edit of a row in the console', () => {
  let site: PackedPage;
  let other: BackupClient;
  let page: Page;

  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const choose = (operation: string) => page.selectOption('.operations select', operation);
  const products = async () => (await other.query('all', {}, { consistency: 'fresh' })).value;
  const pencil = (panel: string, hasText: string) =>
    page.locator(`${panel} tr`, { hasText }).getByLabel('Fill the form').click();
  /** A hidden page does not follow its row, so the next run begins with an outdated form. */
  const stopFollowing = () =>
    page.evaluate(`Object.defineProperty(document, 'hidden', { value: true }); 0`);

  async function run(fields: Record<string, string>, kind = 'update'): Promise<string> {
    for (const [name, text] of Object.entries(fields)) await page.fill(`[name=${name}]`, text);
    const before = await page.locator('.results li').count();
    await press(`Run ${kind}`);
    await page.locator('.results li').nth(before).waitFor();
    return page.innerText('.results output');
  }

  async function runSql(sql: string): Promise<void> {
    await press('SQL');
    await page.getByLabel('statement').fill(sql);
    await press('Run SQL');
    await page.locator('.tables output', { hasText: / ms$/ }).waitFor();
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    site = new PackedPage();
    site.project.write('store.mjs', SOURCE);
    await site.start('1', '1', '--service', './store.mjs');
    other = await site.connect('bob');
  });

  after(() => site?.close());

  for (const [screen, viewport] of Object.entries(SCREENS)) {
    describe(`on a ${screen}`, () => {
      beforeEach(async () => {
        for (const row of [ACME, ZENO]) await other.update('save', row);
        page = await site.open(viewport);
      });

      afterEach(() => site.leave(page));

      it('lets a saved field follow its row again, and reads the row before each run', async () => {
        await pencil('.tables', 'acme');
        await run({ stock: '3' });
        await other.update('save', { ...ACME, stock: 1 });
        await until('the stock', async () => (await page.inputValue('[name=stock]')) === '1');
        await stopFollowing();
        await other.update('save', { ...ACME, stock: 0 });
        await run({ price: '120' });
        expect(await products()).to.deep.equal([{ ...ACME, price: 120, stock: 0 }, ZENO]);
        await other.update('drop', { id: 1 });
        expect(await run({ price: '130' })).to.include('no longer exists');
        expect(await products()).to.deep.equal([ZENO]);
      });

      for (const [source, panel, show] of [
        ['a statement', '.tables', () => runSql("SELECT * FROM products WHERE name = 'acme'")],
        [
          'a computed result',
          '.tables',
          () => runSql('SELECT *, price * stock AS worth FROM products'),
        ],
        ['an answer', '.answer', () => run({}, 'query')],
      ] as const) {
        it(`follows a row of ${source}, although the shown result is older`, async () => {
          await show();
          await pencil(panel, 'acme');
          await run({ name: 'apex' });
          await other.update('save', { ...ACME, name: 'apex', stock: 0 });
          await pencil(panel, 'acme');
          await run({ price: '120' });
          expect(await products()).to.deep.equal([
            { id: 1, name: 'apex', price: 120, stock: 0 },
            ZENO,
          ]);
        });
      }

      it('sends no old value of a row that has left its result', async () => {
        await runSql("SELECT *, 1 AS one FROM products WHERE name = 'acme'");
        await pencil('.tables', 'acme');
        await other.update('save', { ...ACME, name: 'apex' });
        expect(await run({ price: '120' })).to.match(
          /^name may be outdated.*stock may be outdated/,
        );
        expect(await products()).to.deep.equal([{ ...ACME, name: 'apex' }, ZENO]);
        expect(await run({ name: 'apex', stock: '9' })).to.equal('done');
      });

      it("ignores what was typed for another operation, and says if the key is not the row's", async () => {
        await pencil('.tables', 'acme');
        await page.fill('[name=price]', '120');
        await choose('find');
        await run({ id: '7', name: 'sought' }, 'query');
        await choose('drop');
        await page.fill('[name=id]', '7');
        expect(await page.innerText('.chosen-row')).to.include('changed the key (id)');
        await choose('save');
        await run({});
        expect(await products()).to.deep.equal([{ ...ACME, price: 120 }, ZENO]);
      });
    });
  }
});
