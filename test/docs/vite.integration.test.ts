/** Creates the application of docs/coding/vite.md from the packed package, and drives it in Chromium. */

import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, extname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { connect, createToken } from '../../src/index.js';
import { unverifiedClaims } from '../../src/platform/access/tokens.js';
import { problemAt } from '../../src/tools/cli/ports.js';
import { until } from '../tools/cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from '../tools/page/browser.js';
import { sendUpdate } from '../tools/page/sent-update.js';
import { ExampleProject, portFor } from './example-project.js';
import { withFewerTrials } from './fewer-trials.js';
import { blocks, read, ROOT } from './pages.js';

const RECIPE = 'docs/coding/vite.md';

const PWA_PLUGIN = join(ROOT, 'node_modules/vite-plugin-pwa/package.json');
const TYPES: Readonly<Record<string, string>> = {
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.wasm': 'application/wasm',
};

const SMALL_SERVICE = `import { defineService } from 'hearsay';
import { z } from 'zod';
const tables = { users: { key: { user: z.string() } } };
const me = { args: z.object({}), run: (_db, _args, { user }) => user };
export const service = defineService({ name: 'tasks', version: 1, tables, queries: { me }, updates: {} });`;

type Manifest = Record<'dependencies' | 'devDependencies' | 'scripts', Record<string, string>>;

describe('docs/coding/react.md', () => {
  it('shows the code of the template', () => {
    const [store, list] = blocks('docs/coding/react.md', 'tsx');
    expect(read('examples/task-app/page/store.ts')).to.equal(store);
    expect(read('examples/task-app/page/list.tsx')).to.include(list);
  });
});

describe(`the login server of ${RECIPE}`, () => {
  it('gives tokens for the database only between a login with the right password and the logout', async () => {
    const project = new ExampleProject([RECIPE]);
    const post = (path: string, body: object, cookie = ''): Promise<Response> =>
      fetch(`http://127.0.0.1:${portFor(3000)}/auth/${path}`, {
        method: 'POST',
        headers: { cookie },
        body: JSON.stringify(body),
      });
    try {
      project.write('package.json', '{ "type": "module" }');
      await project.type('npm install ../hearsay-*.tgz zod');
      project.write('service.ts', SMALL_SERVICE);
      await project.typeFrom(RECIPE, 'npx hearsay key make');
      await project.typeFrom(RECIPE, 'cp node_modules');
      const server = readFileSync(project.path('login.js'), 'utf8');
      project.write('login.js', server.replaceAll('3000', String(portFor(3000))));
      for (const start of ['node login.js ann', 'node login.js &', 'node_modules/.bin/hearsay'])
        await project.typeFrom(RECIPE, start);
      expect((await post('login', { user: 'ann', password: '' })).status).to.equal(401);
      const { headers } = await post('login', { user: 'ann', password: 'correct horse' });
      const [cookie] = headers.getSetCookie();
      const token = await (await post('token', {}, cookie)).text();
      const answer = await fetch(`http://127.0.0.1:${portFor(7100)}/v1/query/me`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}`, origin: 'https://app.example.com' },
        body: '{}',
      });
      expect(await answer.json()).to.include({ value: 'ann' });
      project.write('next.ts', SMALL_SERVICE);
      const release =
        blocks(RECIPE, 'sh').find((block) => block.includes('hearsay try')) ?? 'false';
      await project.type(release.trim().replaceAll('\n', ' && '));
      await post('logout', {}, cookie);
      expect((await post('token', {}, cookie)).status).to.equal(401);
    } finally {
      await project.stopAll();
      project.remove();
    }
  });
});

describe('the application of `hearsay new --app`', () => {
  let project: ExampleProject;
  let browser: Browser;
  let page: Page;

  const textOf = (file: string): string => readFileSync(project.path(file), 'utf8');
  const manifestIn = (folder: string): Manifest =>
    JSON.parse(textOf(`${folder}/package.json`)) as Manifest;

  function edit(file: string, before: string, after: string): void {
    expect(textOf(file)).to.include(before);
    project.write(file, textOf(file).replace(before, after));
  }

  /** Stands in for `npm install`, which needs a network. Only declared packages are there. */
  function link(packages: object): void {
    for (const name of Object.keys(packages)) {
      const path = project.path(`node_modules/${name}`);
      mkdirSync(dirname(path), { recursive: true });
      if (!existsSync(path)) symlinkSync(join(ROOT, 'node_modules', name), path);
    }
  }

  /** Runs a script without npm, whose shell would not pass a signal on. */
  async function start(script: string, port: number): Promise<void> {
    const steps = manifestIn('.').scripts[script]?.split(' && ') ?? [];
    const server = `${steps.pop()} --port ${portFor(port)} &`;
    for (const line of [...steps, server]) await project.type(line);
  }

  async function stop(): Promise<void> {
    await project.stopAll();
    expect(await problemAt(`ws://127.0.0.1:${portFor(7100)}`)).to.equal('nothing listens there');
  }

  async function visit(port: number): Promise<void> {
    page = await (browser.contexts()[0] ?? (await browser.newContext())).newPage();
    await page.goto(`http://127.0.0.1:${portFor(port)}/`);
  }

  async function enter(placeholder: string, text: string): Promise<void> {
    await page.getByPlaceholder(placeholder, { exact: true }).fill(text);
    await page.keyboard.press('Enter');
  }

  const serveBuild = (): Promise<void> =>
    project.type(`node dev.js --preview --port ${portFor(4173)} &`);
  const goTo = (path: string): Promise<unknown> => page.goto(new URL(path, page.url()).href);
  const titles = (): Promise<string[]> => page.locator('label').allTextContents();
  const storedFiles = (): Promise<string[]> =>
    page.evaluate(`caches.open('workbox-precache-v2-' + origin + '/')
      .then((cache) => cache.keys()).then((requests) => requests.map(({ url }) => url))`);
  const logIn = (user: string): Promise<void> => enter('Name', user);
  const allSent = (): Promise<void> => page.getByText('Up to date').waitFor();

  before(async function () {
    if (executablePath === undefined || !existsSync(PWA_PLUGIN)) return this.skip();
    project = new ExampleProject([]);
    await project.type(`npm pack --ignore-scripts '${ROOT}' && tar -xzf hearsay-*.tgz
      mkdir -p node_modules/.bin && mv package node_modules/hearsay && cd node_modules/.bin
      ln -s ../hearsay/dist/src/program/main.js hearsay && ln -s '${ROOT}'/node_modules/.bin/{tsc,vite,vitest} .`);
    link(manifestIn('node_modules/hearsay').dependencies);
    await project.type('npx hearsay new tasks --app && mv tasks/* .');
    link({ ...manifestIn('.').dependencies, ...manifestIn('.').devDependencies });
    browser = await sharedBrowser();
  });

  after(async () => {
    await closePages();
    await project?.stopAll();
    project?.remove();
  });

  it('compiles strictly, and passes its tests', async () => {
    project.write('service.test.ts', withFewerTrials(textOf('service.test.ts')));
    await project.type('npm test');
    const { version } = JSON.parse(readFileSync(PWA_PLUGIN, 'utf8')) as { version: string };
    expect(manifestIn('.').devDependencies).to.include({ 'vite-plugin-pwa': version });
  });

  it('builds no page if its service cannot load', async () => {
    const service = textOf('service.ts');
    edit('service.ts', 'columns: { name } }', 'columns: { name, list } }');
    await project.type('! npm run build 2> problem.txt');
    project.write('service.ts', service);
    expect(textOf('problem.txt')).to.include('cannot be loaded: service.ts');
    expect(existsSync(project.path('dist'))).to.equal(false);
  });

  it('logs users in during development, and applies the rule to them', async () => {
    await start('dev', 5173);
    await visit(5173);
    await logIn('Zoë; 東京');
    await sendUpdate(page, () => enter('New task', 'Milk'));
    await sendUpdate(page, () => page.getByText('Star').click());
    await page.getByText('Starred').waitFor();
    await page.getByText('Log out').click();
    await logIn('ann');
    await page.getByText('Star', { exact: true }).waitFor();
    expect(await page.getByText('Remove').count()).to.equal(0);
    await project.typeFrom(RECIPE, 'npx hearsay sql');
  });

  it('prints a link to the console, which stays closed without that link', async () => {
    const [link = ''] = /http:\S+#token=\S+/.exec(project.serverOutput) ?? [];
    const tab = await browser.newPage();
    await tab.goto(link.replace(/#.*/, ''));
    await tab.getByRole('alert').getByText(/token/).waitFor();
    await tab.goto(link);
    await tab.click('.tabs :text("Tables")');
    await tab.click('.tables nav :text-is("tasks")');
    await tab.getByRole('cell', { name: 'Milk' }).waitFor();
    await tab.close();
  });

  it('shows a refused edit, saves its text, and sends it again', async () => {
    const token = await createToken({ keyFile: project.path('dev.key'), user: 'rival' });
    await using rival = await connect(`ws://127.0.0.1:${portFor(7100)}`, { token });
    const [milk] = (await rival.query('list', { list: 'everyone' })).value as { id: string }[];
    const task = { list: 'everyone', id: milk?.id };
    // The page must not learn of the rival before the click.
    await page.route('**/auth/token', (route) => route.abort());
    await page.reload();
    await page.getByText('Take').click();
    await rival.update('take', task);
    await page.unrouteAll();
    await page.getByText('“Milk” was not saved. This task is already taken.').waitFor();
    await page.getByText('Details').click();
    await page.getByText(/take \{\s+"list"/).waitFor();
    const [file] = await Promise.all([
      page.waitForEvent('download'),
      page.getByText('Save the text').click(),
    ]);
    expect(readFileSync(await file.path(), 'utf8')).to.match(
      /^list: everyone\nid: \S+\ntitle: Milk\n$/,
    );
    await sendUpdate(page, () => page.getByText('Retry').click());
    await page.getByText('Dismiss').click();
    await page.getByText('Not saved').waitFor({ state: 'detached' });
    await rival.update('release', task);
  });

  it('queues no photo of a wrong type or size', async () => {
    const input = page.locator('[type=file]').first();
    await input.setInputFiles({ name: 'a.gif', mimeType: 'image/gif', buffer: Buffer.alloc(1) });
    await page.getByText('Choose one of these types').waitFor();
    project.write('large.png', 'x'.repeat(20e6 + 1));
    await input.setInputFiles(project.path('large.png'));
    await page.getByText('at most 20 MB').waitFor();
    await allSent();
  });

  it('attaches a photo, and downloads it after a logout', async () => {
    const buffer = await page.screenshot();
    await page
      .locator('[type=file]')
      .first()
      .setInputFiles({ name: 'site.png', mimeType: 'image/png', buffer });
    const isShown = 'document.querySelector("li img")?.naturalWidth > 0';
    await page.waitForFunction(isShown);
    await allSent();
    await page.getByText('Log out').click();
    await logIn('ann');
    await page.waitForFunction(isShown);
  });

  it('enlarges and removes a photo, on a phone', async () => {
    const desktop = page.viewportSize() ?? { width: 0, height: 0 };
    const fits = 'document.documentElement.scrollWidth <= innerWidth';
    await page.setViewportSize({ width: 340, height: 640 });
    expect(await page.evaluate('document.querySelector("li img").naturalWidth')).to.equal(160);
    expect(await page.evaluate(fits)).to.equal(true);
    await page.getByLabel('Enlarge the photo').click();
    await page.waitForFunction(
      `document.querySelector("dialog img").naturalWidth === ${desktop.width}`,
    );
    expect((await page.locator('dialog').boundingBox())?.width).to.be.within(280, 340);
    await sendUpdate(page, () => page.getByText('Remove the photo').click());
    expect(await page.locator('li img').count()).to.equal(0);
    await page.setViewportSize(desktop);
  });

  it('lets a user take a task, and marks the field of a taken nickname', async () => {
    await sendUpdate(page, () => enter('Nickname', 'Ace'));
    await sendUpdate(page, () => page.getByText('Take').click());
    await page.getByText('→ ace').waitFor();
    await page.getByText('Log out').click();
    await logIn('bob');
    await enter('Nickname', 'ACE');
    await page.getByText('This nickname is already taken.').waitFor();
    await page.reload();
    expect(await page.locator('[aria-invalid=true]').inputValue()).to.equal('ACE');
    expect(await page.getByText('Not saved').count()).to.equal(0);
    await sendUpdate(page, () => enter('Nickname', 'Bee'));
    await page.locator('[aria-invalid=false][value=bee]').waitFor();
    expect(project.serverOutput).not.to.match(/warn/i);
  });

  it('reloads a changed service and a changed page, and keeps the data', async () => {
    edit('service.ts', "'title', 'author'", "'title', 'title as author'");
    await page.locator('small', { hasText: 'Milk' }).waitFor();
    edit('page/photo.tsx', '>Photo<', '>Picture<');
    await page.getByText('Picture').waitFor();
    await page.close();
    await stop();
  });

  it('loads offline after one visit, and sends its edits after the next login', async () => {
    mkdirSync(project.path('page/public'));
    project.write('page/public/help.html', 'How to tick a task');
    await start('preview', 4173);
    await visit(4173);
    await page.evaluate('navigator.serviceWorker.ready');
    await logIn('ann');
    await page.getByLabel('Milk').waitFor();
    await sendUpdate(page, () => enter('New task', 'Bread'));
    await page.getByLabel('Bread').waitFor();
    expect(await page.getByText('Reload').count()).to.equal(0);
    await stop();
    await goTo('/tasks/ann@example.com?open=1');

    await page.getByLabel('Milk').click();
    await enter('New task', 'Tea');
    await page.getByText('Offline, with 2 changes').waitFor();
    expect(await titles()).to.deep.equal(['Milk', 'Bread', 'Tea']);
    await page.getByRole('searchbox').pressSequentially('"TÉ');
    await page.getByLabel('Milk').waitFor({ state: 'detached' });
    expect(await titles()).to.deep.equal(['Tea']);
    await page.keyboard.type('x');
    await page.getByText('No task has these words.').waitFor();
    await page.getByRole('searchbox').clear();
    await page.getByLabel('Milk').waitFor();

    await page.context().clearCookies();
    await serveBuild();
    await logIn('ann');
    await allSent();

    await page.getByText('Log out').click();
    await logIn('bob');
    await page.getByLabel('Tea').waitFor();
    expect(await page.getByLabel('Milk').isChecked()).to.equal(true);
  });

  it('creates and fills a list offline, and brings it to a colleague before that list is opened', async () => {
    const link = page.getByRole('link', { name: 'Garden (2)' });
    const buffer = await page.screenshot();
    await stop();
    await enter('New list', 'Garden');
    await page.getByText('Shared by bee (bob)').waitFor();
    for (const title of ['Seeds', 'Spade']) await enter('New task', title);
    await page
      .locator('[type=file]')
      .first()
      .setInputFiles({ name: 'bed.png', mimeType: 'image/png', buffer });
    await page.locator('li img').waitFor();
    await enter('Colleague', 'ann');
    await page.getByText('Offline, with 7 changes').waitFor();
    await page.getByRole('link', { name: 'Everyone' }).click();
    await page.reload();
    await link.click();
    await page.getByText('Shared by ace (ann), bee (bob)').waitFor();
    await page.locator('li img').waitFor();
    await serveBuild();
    await allSent();
    expect(await page.getByRole('alert').count()).to.equal(0);

    const address = page.url();
    await page.getByText('Log out').click();
    await logIn('dan');
    await allSent();
    await page.goto(address);
    await page.getByText('This list is not shared with you.').waitFor();
    await page.getByRole('link', { name: 'Everyone' }).click();
    await page.getByText('Log out').click();
    await logIn('ann');
    await link.waitFor();
    await stop();
    await page.reload();
    await link.click();
    await page.getByLabel('Spade').waitFor();
    expect(await titles()).to.deep.equal(['Seeds', 'Spade']);
    await serveBuild();
    await page.waitForFunction('document.querySelector("li img")?.naturalWidth > 0');
  });

  it('leaves public files and the login to their servers', async () => {
    expect((await storedFiles()).join()).not.to.include('help');
    await goTo('/help');
    await page.getByText('How to tick a task').waitFor();
    await goTo('/auth/token');
    expect(unverifiedClaims(await page.innerText('body'))).not.to.equal(null);
    await goTo('/');
    await allSent();
  });

  it('asks for tokens past the worker, because a woken worker delays the next build', async () => {
    const routes = await page.evaluate<string[]>(
      "performance.getEntriesByName(origin + '/auth/token').map((entry) => entry.workerMatchedSourceType)",
    );
    expect([...new Set(routes)]).to.deep.equal(['network']);
  });

  it('ends the session of an offline logout when the network returns', async () => {
    const isLoggedIn = "fetch('/auth/token', { method: 'POST' }).then(({ ok }) => ok)";
    expect(await page.evaluate(isLoggedIn)).to.equal(true);
    await page.context().setOffline(true);
    await page.getByText('Log out').click();
    await page.getByPlaceholder('Name', { exact: true }).waitFor();
    await page.context().setOffline(false);
    await until('the end of the session', async () => !(await page.evaluate(isLoggedIn)) || null);
    await logIn('ann');
    await page.getByLabel('Tea').waitFor();
  });

  it('offers a release with a new column, and sends the edits that the old build has queued', async () => {
    await stop();
    const steps = ['One', 'Two', 'Three', 'Four', 'Five'];
    for (const title of steps) await enter('New task', title);
    await page.getByLabel('Tea').click();
    await page.getByText('Offline, with 6 changes').waitFor();
    const all = ['Milk', 'Bread', 'Tea', ...steps];
    const oldFiles = await storedFiles();

    edit('service.ts', 'version: 1,', "version: 2, migrations: { 2: '' },");
    edit(
      'service.ts',
      ' added: z.string(),',
      " added: z.string(), note: z.string().default('plain'),",
    );
    edit('service.ts', "'title as author'", "'note as author'");
    await project.type('npx vite build');
    // Without a token, the page gets the new build but cannot send its edits.
    await page.context().route('**/auth/token', (route) => route.abort());
    await serveBuild();
    await page.reload();
    await page.getByRole('button', { name: 'Reload' }).click();
    await page.getByText('Offline, with 6 changes').waitFor();
    await page.context().setOffline(true);
    await page.reload();
    await page.getByText('Offline, with 6 changes').waitFor();
    await page
      .getByText('plain')
      .nth(all.length - 1)
      .waitFor();
    expect(await titles()).to.deep.equal(all);

    await page.context().setOffline(false);
    await page.context().unrouteAll();
    await allSent();
    await page.getByText('Log out').click();
    await logIn('bob');
    await page.getByLabel('Five').waitFor();
    expect(await titles()).to.deep.equal(all);
    expect(await page.getByText('plain').count()).to.equal(all.length);
    expect(await page.getByLabel('Tea').isChecked()).to.equal(true);
    expect(await page.getByText('Reload').count()).to.equal(0);
    expect(await storedFiles())
      .to.have.length(oldFiles.length)
      .and.not.to.have.members(oldFiles);
  });

  it('keeps its build while the host lacks a file of the next build', async () => {
    edit('page/photo.tsx', '>Picture<', '>Image<');
    await project.type(
      'npx vite build --outDir ../next && rm next/assets/*.js && cp -r next/. dist',
    );
    const state = await page.evaluate(`navigator.serviceWorker.ready.then(async (registration) => {
      const { installing } = await registration.update();
      return new Promise((resolve) => (installing.onstatechange = () => resolve(installing.state)));
    })`);
    expect(state).to.equal('redundant');
    await page.reload();
    await page.getByText('Picture').first().waitFor();
    await page.getByText('could not store the latest version').waitFor();
  });

  it('reports missing rows instead of showing an empty list', async () => {
    await page.routeWebSocket(/\/db/, (socket) => socket.close());
    await page.getByText('Log out').click();
    await page.getByPlaceholder('Name', { exact: true }).waitFor();
    await page.reload();
    await logIn('carol');
    await page.getByText('The tasks are not on this device').waitFor();
  });

  describe('on a host with a cache, a stamping step and a login proxy', () => {
    const host = {
      folder: 'first',
      staleFolder: '',
      isLoggedIn: true,
      sent: new Map<string, number>(),
    };
    const server = createServer(({ url = '/' }, response) => {
      const { pathname, searchParams } = new URL(url, 'http://host');
      if (pathname === '/oauth2/start') {
        host.isLoggedIn = true;
        return response.writeHead(302, { location: searchParams.get('to') ?? '/' }).end();
      }
      const login = `/oauth2/start?to=${encodeURIComponent(url)}`;
      if (!host.isLoggedIn)
        return response
          .writeHead(401, { 'content-type': 'text/html' })
          .end(`<a href="${login}">Sign in</a>`);
      const isFile = pathname !== '/' && existsSync(project.path(host.folder + pathname));
      const file = isFile ? pathname : '/index.html';
      const folder = (file === '/index.html' && host.staleFolder) || host.folder;
      const stamp = file.endsWith('.js') ? '\n//# debugId=1' : '';
      const body = Buffer.concat([readFileSync(project.path(folder + file)), Buffer.from(stamp)]);
      host.sent.set(file, gzipSync(body).length);
      const type = TYPES[extname(file)] ?? 'text/html';
      return response
        .writeHead(200, { 'content-type': type, 'cache-control': 'no-store' })
        .end(body);
    });

    before(async () => {
      await page.close();
      await stop();
      await project.type('npx vite build --outDir ../first');
      edit('page/main.tsx', '</h1>', ' second</h1>');
      await project.type('npx vite build --outDir ../second');
      await once(server.listen(0, '127.0.0.1'), 'listening');
      page = await browser.newPage();
      await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
      await page.waitForFunction('navigator.serviceWorker.controller !== null');
    });

    after(() => server.close().closeAllConnections());

    it('rejects an old index.html, and then downloads the release in less than 370 kB', async () => {
      Object.assign(host, { folder: 'second', staleFolder: 'first', sent: new Map() });
      await page.reload();
      await page.getByText('could not store the latest version').waitFor();
      host.staleFolder = '';
      await page.reload();
      await page.getByRole('button', { name: 'Reload' }).click();
      await page.getByText('tasks second').waitFor();
      expect([...host.sent.values()].reduce((sum, size) => sum + size)).to.be.within(
        100_000,
        370_000,
      );
    });

    it("leads to the proxy's login, and afterwards loads offline", async () => {
      host.isLoggedIn = false;
      await page.reload();
      await page.getByText('Continue').click();
      await page.getByText('Sign in').click();
      await page.getByText('tasks second').waitFor();
      server.close().closeAllConnections();
      await page.reload();
      await page.getByText('tasks second').waitFor();
    });
  });
});
