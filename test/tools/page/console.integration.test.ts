/** A developer's work in the page, on a service in TypeScript under `hearsay up --watch`. The tests run in order. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { createToken } from '../../../src/index.js';
import { HearsayProcess, until } from '../cli/hearsay-process.js';
import { runCommand } from '../cli/run-command.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

const MARKUP = `<img src=x> 100% o'`;
const COLUMN = '<img> "a"';

const SOURCE = `import { defineService, defineUpdate } from 'hearsay';
import { withKysely } from 'hearsay/kysely';
import { z } from 'zod';
const MARKUP: string = ${JSON.stringify(MARKUP)};
const guest = {
  email: z.email().describe('Where the invitation goes'),
  diet: z.enum(['any', MARKUP]),
  arrives: z.iso.date(),
  paid: z.boolean().default(false),
  children: z.array(z.object({ name: z.string().min(2, 'Too short ' + MARKUP), age: z.int().max(17) })),
};
const { email, ...columns } = guest;
const { tables, kysely, all } = withKysely({ tables: { guests: { key: { email }, columns } } });
const plain = { about: MARKUP, args: z.object({}) };
export default defineService({
  name: 'party', version: 1,
  tables,
  schema: { forced: 'CREATE TABLE seats (n INTEGER PRIMARY KEY, "<img> ""a""" TEXT) WITHOUT ROWID' },
  seed(db) { for (let n = 1; n <= 1200; n++) db.run('INSERT INTO seats VALUES (?, ?)', [n, n === 77 ? MARKUP : 'seat 100' + n]); },
  queries: {
    guests: { ...plain, run: (db) => db.all('SELECT * FROM guests') },
    seats: { ...plain, run: (db) => db.all('SELECT * FROM seats WHERE n >= 77 ORDER BY n') },
    broken: { ...plain, run() { throw new Error('in query ' + MARKUP); } },
    typo: { ...plain, run: (db) => all(db, kysely.selectFrom('guests').select('emial')) },
  },
  updates: {
    invite: { about: 'Invite a guest', ordering: 'causal', args: z.object(guest), apply: (db, row) => db.put('guests', row) },
    remove: { ...plain, ordering: 'causal', logs: 'call', args: z.object({ email }), apply(db, key) {
      db.remove('gusts', key);
    } },
    locate: defineUpdate({ ...plain, ordering: 'causal', apply() {},
      lookup: { found: z.object({ x: z.int() }), look: async () => ({ x: 'far' }) } }),
  },
});`;

const placeOf = (code: string): string =>
  `party.ts:${SOURCE.split('\n').findIndex((line) => line.includes(code)) + 1}:`;

describe('the console', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-console-'));
  const [file, keyFile] = [join(folder, 'party.ts'), join(folder, 'dev.key')];
  const complaints: string[] = [];
  let up: HearsayProcess;
  let page: Page;

  async function visit(role: 'user' | 'reader' | 'admin'): Promise<void> {
    const token = await createToken({ keyFile, user: role, role });
    await page.goto(`${up.urls('fe')[0]?.replace('ws:', 'http:')}/#token=${token}`);
    await until(
      'the user',
      async () => (await page.getByLabel('user', { exact: true }).inputValue()) === role || null,
    );
  }

  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const choose = (operation: string) => page.selectOption('.operations select', operation);
  const sees = (selector: string, hasText: string | RegExp) =>
    page.locator(selector, { hasText }).first().waitFor();
  const firstRow = (hasText: string | RegExp) => sees('.tables tbody tr:first-child', hasText);

  before(async function () {
    if (executablePath === undefined) return this.skip();
    writeFileSync(file, SOURCE);
    await runCommand('key', 'make', keyFile);
    up = new HearsayProcess(
      'up',
      '1',
      '1',
      '--watch',
      '--service',
      file,
      '--data',
      join(folder, 'data'),
      '--token-key',
      keyFile,
    );
    await up.untilSaid(/^ready$/m);
    page = await (await sharedBrowser()).newPage();
    page.on('pageerror', (error) => complaints.push(error.message));
    await visit('admin');
  });

  afterEach(async () => {
    expect(await page.locator('img').count(), 'markup stays text').to.equal(0);
    expect(complaints).to.deep.equal([]);
  });

  after(async () => {
    await closePages();
    up?.kill('SIGTERM');
    await up?.ended;
    rmSync(folder, { recursive: true });
  });

  it('has a form that follows the schema, and marks each rejected field', async () => {
    await choose('invite');
    await press('Run update');
    await sees('.results output', /^done$/);
    await page.fill('[name=email]', 'bob@');
    await page.selectOption('[name=diet]', { label: MARKUP });
    await page.fill('[name=arrives][type=date]', '2030-02-01');
    await page.getByLabel('paid').check();
    await press('Add to children');
    await page.fill('[name="children[1].name"]', 'J');
    await press('Run update');
    await sees('.field:has(> [name=email][aria-invalid])', 'must be an e-mail address');
    await sees('.field:has(> [name="children[1].name"][aria-invalid])', `Too short ${MARKUP}`);
    await page.fill('[name=email]', 'bob@example.com');
    await page.fill('[name="children[1].name"]', 'Jo');
    await press('Remove: children[0]');
    await press('Run update');
    await press('Tables');
    await sees('.tables tr', `bob@example.com${MARKUP}2030-02-01true[{"name":"Jo","age":1}]`);
  });

  it('shows the declared types, and combines filters', async () => {
    expect(await page.locator('.tables th small').allTextContents()).to.deep.equal([
      'text',
      'text',
      'text',
      'boolean',
      'list',
    ]);
    await page.getByRole('searchbox').fill('EXAMPLE');
    await press('And …');
    await page.getByLabel('filtered column').last().selectOption('paid');
    await page.getByRole('searchbox').last().fill('true');
    await press('Filter');
    await firstRow('bob@');
    await page.getByRole('searchbox').first().fill('ann');
    await press('Filter');
    await sees('.tables output', 'no rows');
    await press('Remove');
    await firstRow('ann@');
  });

  it("fills an update's form from a row, and follows a query live", async () => {
    await choose('guests');
    await page.getByLabel('Fill the form').click();
    expect(await page.inputValue('[name=email]')).to.equal('ann@example.com');
    expect(await page.isChecked('[name=paid]')).to.equal(false);
    await choose('guests');
    await press('Run query');
    await page.getByLabel('Follow live').check();
    await sees('.answer output', 'received at');
    await page.getByLabel('Fill the form').last().click();
    await page.fill('[name=arrives]', '2031-03-04');
    await press('Run update');
    await sees('.answer tr', `bob@example.com${MARKUP}2031-03-041[{"name":"Jo","age":1}]`);
  });

  it('shows a list of rows as a table, or as JSON', async () => {
    await choose('seats');
    await press('Run query');
    await sees('.answer th', COLUMN);
    await sees('.answer td', MARKUP);
    await sees('.answer output', '1,124 rows');
    expect((await page.locator('.answer table').boundingBox())?.width).to.be.above(800);
    const sides = `[...document.querySelectorAll('.answer tr:first-child > :not(.use)')].map((cell) => getComputedStyle(cell).textAlign)`;
    expect(await page.evaluate(sides)).to.deep.equal(['right', 'left', 'right', 'left']);
    await press('JSON');
    await sees('.answer .value', '"n": 1200');
    await press('Tables');
  });

  it('counts, sorts and filters the rows of a table', async () => {
    await page.click('.tables nav button:has(small:text-is("1,200"))');
    await press('n');
    await page.click('[aria-sort=ascending] button');
    await firstRow(/^1200/);
    await press('Next');
    await firstRow(/^1175/);
    await press(COLUMN);
    await firstRow(`77${MARKUP}`);
    for (const text of ['100%', "o'"]) {
      await page.getByRole('searchbox').fill(text);
      await press('Filter');
      await sees('.tables output', /^rows 1 to 1$/);
      await page.getByRole('searchbox').fill('');
      await sees('.tables output', 'rows 1 to 25');
    }
    await page.getByLabel('filtered column').selectOption('n');
    await page.getByLabel('comparison').selectOption('<');
    await page.getByRole('searchbox').fill('10');
    await press('Filter');
    await sees('.tables output', /^rows 1 to 9$/);
  });

  it('runs SQL that only reads', async () => {
    await press('SQL');
    await press('Run SQL');
    await sees('.tables output', /^9 rows/);
    await page.getByLabel('statement').fill('DELETE FROM seats');
    await page.keyboard.press('Control+Enter');
    await sees('.tables [role=alert]', 'read-only');
  });

  it('gives a statement more time, shows that it runs, and cancels or stops it', async () => {
    const numbers = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)';
    await page.getByLabel('statement').fill(`${numbers} SELECT count(*) FROM n`);
    await press('Run SQL');
    await press('Allow 10 minutes');
    await sees('.tables output', /^Running for \d+ s/);
    await sees('.long-queries', 'a statement');
    await press('Cancel');
    await sees('.tables output', 'You cancelled the statement.');
    await page.waitForSelector('.long-queries', { state: 'detached' });
    await press('Run SQL');
    await press('Allow 10 minutes');
    await page.locator('.long-queries button').click();
    await sees('.tables [role=alert]', 'stopped by an administrator');
  });

  it('keeps tab, statement and the unfolded replicas through a reload', async () => {
    expect(await page.isVisible('[data-replica]')).to.equal(false);
    await press('Replicas');
    await page.getByLabel('statement').fill('EXPLAIN QUERY PLAN SELECT * FROM seats -- <img>');
    await press('Errors');
    await page.reload();
    await page.waitForSelector('.errors');
    await page.waitForSelector('[data-replica]');
    await press('Tables');
    await press('Run SQL');
    await firstRow('SCAN seats');
  });

  it('shows errors and failed updates with file and line', async () => {
    await choose('broken');
    await press('Run query');
    await sees('.results samp', placeOf('in query'));
    await choose('typo');
    await press('Run query');
    await sees('.results samp', placeOf('emial'));
    for (const update of ['locate', 'remove']) {
      await choose(update);
      await press('Run update');
      await sees('.results .wrong:first-child code', update);
    }
    await page.click('.tabs :text("Errors")');
    await sees('.errors li', `in query ${MARKUP}`);
    await sees('.errors li', /^locate.*at fe-1/);
    await sees('[aria-label="Failed updates"] samp', placeOf('gusts'));
    await press('Retry');
    await sees('.errors [role=alert]', 'remove has failed again');
  });

  it('adds a replica, which a reload keeps, and retries the update with the corrected code', async () => {
    await press('Add a replica');
    await up.untilSaid(/^rm-2 pid/m);
    await sees('[data-replica=rm-2] button', 'Kill');
    writeFileSync(
      file,
      SOURCE.replace('gusts', 'guests').replace(
        'z.object({ email })',
        'z.object({ email, on: z.iso.date().optional() })',
      ),
    );
    await page.waitForSelector('[name=on][type=date]');
    await press('Retry');
    await sees('.errors .hint', /^None\.$/);
    await sees('[data-replica=rm-2] .status', 'ACTIVE');
    await press('Tables');
    await sees('.tables nav button', /^guests1$/);
  });

  it('shows a reader the tables, but no errors', async () => {
    await visit('reader');
    await sees('.tables nav button', /^guests1$/);
    await press('Errors');
    await sees('.errors [role=alert]', 'role admin');
    await press('Tables');
  });

  it("shows an ordinary user neither rows, errors nor an operator's buttons", async () => {
    await visit('user');
    await sees('.tables [role=alert]', 'role admin');
    await press('Errors');
    await sees('.errors [role=alert]', 'role admin');
    await page.waitForSelector('[data-replica=rm-2] select:disabled');
    expect(await page.locator('.replicas :is(button, select):enabled:not(h2 *)').count()).to.equal(
      0,
    );
  });
});
