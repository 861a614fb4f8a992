/** Runs docs/coding/vite.md in Chromium, with the files and commands of that page and of the pages that it builds on. */

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { type Browser, chromium, type Page } from 'playwright-core';
import { until } from '../tools/cli/hearsay-process.js';
import { ARGUMENTS, executablePath } from '../tools/page/browser.js';
import { ExampleProject, portFor } from './example-project.js';

const SERVICE = 'docs/coding/services.md';
const RECIPE = 'docs/coding/vite.md';

describe(RECIPE, () => {
  let project: ExampleProject;
  let browser: Browser;
  let page: Page;

  async function visit(): Promise<void> {
    page = await (browser.contexts()[0] ?? (await browser.newContext())).newPage();
    await page.goto(`http://127.0.0.1:${portFor(4173)}/`);
  }

  async function enter(fields: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, text] of Object.entries(fields)) await page.getByPlaceholder(name).fill(text);
    await page.keyboard.press('Enter');
  }

  const logIn = (Password: string): Promise<void> => enter({ Name: 'ann', Password });

  before(async function () {
    if (executablePath === undefined) return this.skip();
    project = new ExampleProject([SERVICE, 'docs/coding/react.md', RECIPE]);
    project.write('package.json', '{ "type": "module" }');
    await project.typeFrom(SERVICE, 'npm install');
    await project.follow('docs/coding/react.md');
    await project.follow(RECIPE);
    browser = await chromium.launch({ executablePath, args: ARGUMENTS });
    await visit();
    await page.evaluate('navigator.serviceWorker.ready');
  });

  after(async () => {
    await browser?.close();
    await project?.stopAll();
    project?.remove();
  });

  it('rejects a wrong password', async () => {
    const alerted = page.waitForEvent('dialog').then(async (dialog) => {
      await dialog.dismiss();
      return dialog.message();
    });
    await logIn('wrong horse');
    expect(await alerted).to.equal('The login failed');
  });

  it('loads offline after one visit, and sends its edits after the next login', async () => {
    await logIn('correct horse');
    await enter({ 'New task': 'Milk' });
    await page.getByLabel('Milk').waitFor();
    await page.getByText('connected, 0 pending').waitFor();
    await project.stopAll();
    await page.reload();

    await page.getByLabel('Milk').click();
    await enter({ 'New task': 'Tea' });
    await page.getByText('offline, 2 pending').waitFor();
    expect(await page.locator('label').allTextContents()).to.deep.equal([' Milk', ' Tea']);

    // The restarted login server has forgotten the session.
    const servers = ['npx hearsay serve', 'node login.js &', 'npx vite preview'];
    await Promise.all(servers.map((start) => project.typeFrom(RECIPE, start)));
    await logIn('correct horse');
    await page.getByText('connected, 0 pending').waitFor();

    await page.getByText('Log out').click();
    await logIn('correct horse');
    await page.getByLabel('Tea').waitFor();
    expect(await page.getByLabel('Milk').isChecked()).to.equal(true);
  });

  it('ends the session of an offline logout when the network returns', async () => {
    const isLoggedIn = "fetch('/auth/token', { method: 'POST' }).then(({ ok }) => ok)";
    expect(await page.evaluate(isLoggedIn)).to.equal(true);
    await page.context().setOffline(true);
    await page.getByText('Log out').click();
    await page.getByPlaceholder('Name').waitFor();
    await page.context().setOffline(false);
    await until('the end of the session', async () => !(await page.evaluate(isLoggedIn)) || null);
    await logIn('correct horse');
    await page.getByLabel('Tea').waitFor();
  });

  it('switches to a new build once its tabs have closed, and deletes the old build', async () => {
    const html = readFileSync(project.path('index.html'), 'utf8');
    project.write('index.html', html.replace('To do', 'New list'));
    await project.typeFrom(RECIPE, 'npx vite build');
    await page.reload();
    await page.evaluate('navigator.serviceWorker.ready.then((found) => found.update())');
    const isWaiting = 'navigator.serviceWorker.ready.then(({ waiting }) => waiting && true)';
    await until('the download', () => page.evaluate<true | null>(isWaiting));
    await project.stopAll();
    await page.reload();
    expect(await page.title()).to.equal('To do');

    await until('the new build', async () => {
      await page.close();
      await visit();
      return (await page.title()) === 'New list' || null;
    });
    await page.getByText('offline, 0 pending').waitFor();
    expect(await page.evaluate('caches.keys()')).to.have.length(1);
  });
});
