/** examples/board in Chromium. Set BOARD_PICTURES to a folder to get screenshots. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Browser, Locator, Page } from 'playwright-core';
import { connect } from '../../../src/client/connect.js';
import { nginxPath } from '../../integration/support/nginx.js';
import { until } from '../cli/hearsay-process.js';
import { BoardSite } from './board-site.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';
import { sendUpdate } from './sent-update.js';

const TOKEN_SECONDS = 6;
const board = 'Launch';

async function enter(field: Locator, text: string): Promise<void> {
  await field.fill(text);
  await field.press('Enter');
}

const submit = (page: Page, placeholder: string, text: string): Promise<void> =>
  enter(page.getByPlaceholder(placeholder), text);
/** Counts from the oldest task, which the page shows last. */
const taskOf = (page: Page, index: number): Locator =>
  page.locator(`xpath=(//*[@id='tasks']//li)[last() - ${index}]`);

const TASKS = `[...document.querySelectorAll('#tasks li')].map(({ children: [done, title, ...notes] }) =>
  [done.checked ? 'done' : 'open', title.value, ...notes.slice(0, -2).map((note) => note.textContent)].join(', '))`;

const TITLES = `[...document.querySelectorAll('#tasks [aria-label=Title]')].map(({ value }) => value)`;

async function untilShown(pages: readonly Page[], tasks: readonly string[]): Promise<void> {
  for (const page of pages) {
    let shown: string[] = [];
    await until('the tasks', async () => {
      shown = await page.evaluate<string[]>(TASKS);
      return shown.toSorted().join() === tasks.toSorted().join() || null;
    }).finally(() => expect(shown, shown.join('; ')).to.have.members(tasks));
  }
}

const tokenOf = (page: Page): Promise<string> =>
  page.evaluate("fetch('token', { method: 'POST' }).then((answer) => answer.text())");

async function takePicture(page: Page, name: string): Promise<void> {
  const folder = process.env.BOARD_PICTURES;
  if (folder) await page.screenshot({ path: join(folder, `board-${name}.png`) });
}

describe('the task board, from the packed package', () => {
  let site: BoardSite;
  let browser: Browser;
  const exceptions: string[] = [];

  before(async function () {
    if (executablePath === undefined || nginxPath === undefined) return this.skip();
    site = new BoardSite();
    await site.install();
    browser = await sharedBrowser();
  });

  afterEach(async () => {
    await closePages();
    expect(exceptions).to.deep.equal([]);
  });

  after(async () => {
    await site?.stop();
    site?.project.remove();
  });

  async function logIn(
    page: Page,
    name: string,
    password: string,
    button = 'Log in',
  ): Promise<void> {
    await page.getByPlaceholder('Name').fill(name);
    await page.getByPlaceholder('Password').fill(password);
    await page.getByText(button).click();
  }

  async function register(name: string, url = site.url): Promise<Page> {
    // Chromium does not know the test's certificate authority.
    const page = await browser.newPage({
      ignoreHTTPSErrors: true,
      viewport: { width: 960, height: 600 },
    });
    page.setDefaultTimeout(60_000);
    page.on('pageerror', ({ message }) => exceptions.push(message));
    await page.goto(url);
    await logIn(page, name, `secret of ${name}`, 'Create account');
    await page.waitForSelector(`#user:text-is("${name}")`);
    return page;
  }

  /** Calls the HTTP API from the page's origin, and returns the answer's text. */
  async function call(page: Page, path: string, args: object, token?: string): Promise<string> {
    const headers = {
      Authorization: `Bearer ${token ?? (await tokenOf(page))}`,
      'Content-Type': 'application/json',
    };
    const request = {
      url: `${site.api}/v1/${path}`,
      method: 'POST',
      headers,
      body: JSON.stringify(args),
    };
    return page.evaluate(async ({ url, ...init }) => (await fetch(url, init)).text(), request);
  }

  it('has no merge code in its service', () => {
    expect(readFileSync(site.project.path('service.js'), 'utf8')).not.to.match(
      /stamp [<>]|tombstone|forget|visibleState/i,
    );
  });

  it('runs on one machine, and checks passwords', async () => {
    const ann = await register('ann', await site.serve());
    await submit(ann, 'New board', board);
    await submit(ann, 'New task', 'Plan');
    await untilShown([ann], ['open, Plan, ann, ♥ 0']);
    await ann.getByLabel('Note', { exact: true }).click();
    await ann.getByLabel('Text of the note').fill('Ask Bob');
    await ann.getByLabel('Note', { exact: true }).click();
    await ann.getByLabel('Note', { exact: true }).click();
    expect(await ann.getByLabel('Text of the note').inputValue()).to.equal('Ask Bob');
    await ann.getByText('Log out').click();
    await logIn(ann, 'ann', 'a wrong guess');
    await ann.getByText('wrong name or password').waitFor();
    await logIn(ann, 'ann', 'a wrong guess', 'Create account');
    await ann.getByText('the name ann is taken').waitFor();
    expect(await tokenOf(ann)).to.equal('');
    await logIn(ann, 'ann', 'secret of ann');
    await ann.getByRole('link', { name: board }).waitFor();
  });

  it('pages through a long list, and shows each task once while another client edits', async () => {
    const url = await site.serve();
    const cara = await register('cara', url);
    const name = 'Backlog';
    await submit(cara, 'New board', name);
    await cara.waitForSelector(`#name:text-is("${name}")`);
    const [frontend] = JSON.parse(await (await fetch(`${url}/frontends`)).text()) as string[];
    await using other = await connect(frontend ?? '', {
      token: () => tokenOf(cara),
      timeoutMs: 60_000,
    });
    const titles = Array.from({ length: 170 }, (_, index) => `old ${index}`);
    // Tasks that are sent together share a millisecond, and must keep their order.
    await Promise.all(titles.map((title) => other.update('addTask', { board: name, title })));
    await cara.waitForFunction(`${TITLES}[0] === 'old 169' && ${TITLES}.length === 50`);
    await cara.evaluate(`window.lists = [];
      new MutationObserver(() => lists.push(${TITLES})).observe(tasks, { childList: true, subtree: true })`);

    const added: string[] = [];
    const removed = new Set<string>();
    const more = cara.getByText('Show more');
    while (!(await cara.evaluate<string[]>(TITLES)).includes('old 0')) {
      // The end of a page must survive the removal of the task that defined it.
      const id = await taskOf(cara, 0).getAttribute('id');
      const title = await taskOf(cara, 0).getByLabel('Title').inputValue();
      added.unshift(`new ${added.length}`);
      removed.add(title);
      await more.click();
      await other.update('removeTask', { board: name, id });
      await other.update('addTask', { board: name, title: added[0] });
      await cara.waitForFunction(
        `${TITLES}[0] === '${added[0]}' && !${TITLES}.includes('${title}') && !tasks.querySelector('p')`,
      );
    }
    const expected = [...added, ...titles.toReversed().filter((title) => !removed.has(title))];
    expect(added).to.have.length(3);
    expect(await cara.evaluate(TITLES)).to.deep.equal(expected);
    for (const list of await cara.evaluate<string[][]>('lists')) {
      const lasting = list.filter((title) => !removed.has(title) && !added.includes(title));
      expect(lasting.length).to.be.at.least(49);
      expect(lasting).to.deep.equal(expected.slice(added.length, added.length + lasting.length));
    }
    await takePicture(cara, 'pages');

    await cara.evaluate('navigator.serviceWorker.ready');
    await cara.context().setOffline(true);
    await cara.reload();
    await cara.getByText('offline', { exact: true }).waitFor();
    await cara.waitForFunction(`${TITLES}.length === ${expected.length}`);
  });

  it('opens and takes edits offline, lists refusals, and erases its answers at logout', async () => {
    const url = await site.serve();
    const dan = await register('dan', url);
    await sendUpdate(dan, () => submit(dan, 'New board', 'Trip'));
    for (const title of ['Book the train', 'Buy a map'])
      await sendUpdate(dan, () => submit(dan, 'New task', title));
    await untilShown([dan], ['open, Book the train, dan, ♥ 0', 'open, Buy a map, dan, ♥ 0']);
    await dan.evaluate('navigator.serviceWorker.ready');
    await site.stop();

    await dan.reload();
    await dan.getByText(/^cached /).waitFor();
    await taskOf(dan, 0).getByLabel('Done').click();
    await submit(dan, 'New task', 'Pack');
    await enter(taskOf(dan, 2).getByLabel('Title'), 'Pack the tent');
    await submit(dan, 'New member', 'zoe');
    await submit(dan, 'New board', 'Recipes');
    await dan.getByText('Recipes opens once').waitFor();
    await dan.getByRole('link', { name: 'Trip' }).click();
    await dan.reload();
    await untilShown(
      [dan],
      [
        'done, Book the train, pending, dan, ♥ 0',
        'open, Buy a map, dan, ♥ 0',
        'open, Pack the tent, pending, dan, ♥ 0',
      ],
    );
    for (const text of ['zoe pending', 'Recipes pending', 'offline, 5 pending'])
      await dan.getByText(text).waitFor();
    await takePicture(dan, 'offline');

    // The service refuses an empty title, so this task never shows.
    await submit(dan, 'New task', ' ');
    await dan.getByText('offline, 6 pending').waitFor();
    expect(await dan.locator('#tasks li').count()).to.equal(3);
    await site.serve();
    await untilShown(
      [dan],
      [
        'done, Book the train, dan, ♥ 0',
        'open, Buy a map, dan, ♥ 0',
        'open, Pack the tent, dan, ♥ 0',
      ],
    );
    await dan.getByRole('link', { name: 'Recipes', exact: true }).waitFor();
    await dan.locator('#members').getByText('zoe').waitFor({ state: 'detached' });
    await takePicture(dan, 'failures');
    await register('zoe', url);
    await dan.locator('.failure', { hasText: 'zoe has no account' }).getByText('Retry').click();
    await dan.locator('#members').getByText('zoe', { exact: true }).waitFor();
    await dan.locator('.failure', { hasText: '1 to 200 characters' }).getByText('Dismiss').click();
    await dan.waitForFunction("document.querySelector('.failure') === null");

    // Without its cookie, the page asks for the password and keeps the update.
    await dan.context().clearCookies();
    await dan.reload();
    await taskOf(dan, 1).getByTitle('Like').click();
    await dan.getByText('unauthorized, 1 pending').waitFor();
    await dan.getByPlaceholder('Password').fill('secret of dan');
    await dan.getByRole('button', { name: 'Log in' }).click();
    await dan.getByText('connected', { exact: true }).waitFor();
    await taskOf(dan, 1).getByText('♥ 1').waitFor();

    const boardUrl = dan.url();
    await dan.getByText('Log out').click();
    await dan.getByText('Create account').waitFor();
    await site.stop();
    await dan.evaluate("localStorage.setItem('user', 'dan')");
    await dan.goto(boardUrl);
    await dan.reload();
    await dan.getByText('Trip, which is not on this device yet').waitFor();
    expect(await dan.locator('#tasks li, nav a').count()).to.equal(0);
  });

  it('loses no edit behind nginx while tokens expire and processes die, and stays private', async () => {
    await site.deploy(TOKEN_SECONDS);
    const [ann, bob, eve] = [await register('ann'), await register('bob'), await register('eve')];
    await submit(ann, 'New board', board);
    await submit(ann, 'New member', 'bob');
    await bob.getByRole('link', { name: board }).click();
    await submit(ann, 'New task', 'Write notes');
    await submit(ann, 'New task', 'Order a cake');
    await untilShown([ann, bob], ['open, Write notes, ann, ♥ 0', 'open, Order a cake, ann, ♥ 0']);
    // This token outlives those with which both pages have connected.
    const oldToken = await tokenOf(ann);

    await submit(eve, 'New board', board);
    await eve.getByText('the name Launch is taken').waitFor();
    await eve.goto(ann.url());
    await eve.getByText('you are not a member of Launch').waitFor();
    const id = await taskOf(ann, 0).getAttribute('id');
    for (const [path, args] of Object.entries({
      'query/members': {},
      'query/tasks': {},
      'query/note': { id },
      'update/writeNote': { id, note: 'Eve was here' },
      'update/invite': { name: 'eve' },
      'update/addTask': { title: 'Eve was here' },
      'update/editTask': { id, done: true },
      'update/likeTask': { id },
      'update/removeTask': { id },
    })) {
      expect(await call(eve, path, { board, ...args }), path).to.include('you are not a member');
    }
    expect(await call(eve, 'query/account', { name: 'ann' })).to.include('only the login server');

    await until(
      'the token to expire',
      async () => (await call(ann, 'query/boards', {}, oldToken)).includes('UNAUTHORIZED') || null,
    );
    await Promise.all([ann, bob].map((page) => taskOf(page, 0).getByTitle('Like').click()));
    await untilShown([ann, bob], ['open, Write notes, ann, ♥ 2', 'open, Order a cake, ann, ♥ 0']);

    // While the only front end is frozen, neither user can see the other's edits.
    site.signal('fe-1', 'SIGSTOP');
    await enter(taskOf(ann, 0).getByLabel('Title'), 'Write the release notes');
    await taskOf(bob, 0).getByLabel('Done').click();
    await taskOf(ann, 1).getByLabel('Remove').click();
    await enter(taskOf(bob, 1).getByLabel('Title'), 'Order two cakes');
    await Promise.all([ann, bob].map((page) => taskOf(page, 0).getByTitle('Like').click()));
    await site.start('fe-2');
    site.signal('fe-1', 'SIGKILL');
    site.signal('rm-1', 'SIGKILL');
    await Promise.all([
      submit(ann, 'New task', 'Fix the <b> tag'),
      submit(bob, 'New task', 'Replace rm-1'),
    ]);

    const tasks = [
      'done, Write the release notes, ann, ♥ 4',
      'open, Fix the <b> tag, ann, ♥ 0',
      'open, Replace rm-1, bob, ♥ 0',
    ];
    await untilShown([ann, bob], tasks);
    for (const page of [ann, bob]) expect(await page.textContent('#error')).to.equal('');
    // A forced update needs the new primary, and a new page shows only what the cluster has stored.
    await submit(bob, 'New board', 'Garden');
    await bob.waitForSelector('#name:text-is("Garden")');
    await bob.getByRole('link', { name: board }).click();
    await taskOf(bob, 0).waitFor();
    await untilShown([bob], tasks);
    expect(await eve.locator('#tasks li, nav a').count()).to.equal(0);
    await takePicture(bob, 'online');

    // The first board may leave before the front end knows that the majority is gone.
    site.signal('rm-2', 'SIGKILL');
    for (const name of ['Attic', 'Cellar']) {
      await submit(bob, 'New board', name);
      await bob.locator('.waiting', { hasText: name }).waitFor();
    }
    await bob.getByRole('link', { name: board }).click();
    await submit(bob, 'New task', 'Go on');
    await untilShown([ann, bob], [...tasks, 'open, Go on, bob, ♥ 0']);
    await takePicture(bob, 'waiting');
    await bob.locator('.waiting', { hasText: 'Cellar' }).getByText('Withdraw').click();
    await bob.getByRole('link', { name: 'Cellar' }).waitFor({ state: 'detached' });
  });
});
