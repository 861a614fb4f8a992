/** The template in production, in two browsers. Each button gets a double click. The tests of a browser run in order. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Agent, request } from 'undici';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { createToken } from '../../../src/index.js';
import { nginxPath } from '../../integration/support/nginx.js';
import { PROJECT } from '../../tooling/project-copy.js';
import { executablePath, firefoxPath } from './browser.js';
import { SCREENS } from './packed-page.js';
import { LOGINS, PASSWORD, TemplateSite } from './template-site.js';
import { type Browser, BROWSERS, Visitor } from './visitor.js';

interface Task {
  readonly id: string;
  readonly title: string;
  readonly done: boolean;
  readonly removed: boolean;
  readonly photo: unknown;
}

const RUNS = [
  ['Chromium', 'phone'],
  ['Firefox', 'desktop'],
] as const;

describe('the template behind TLS and the login server', () => {
  let site: TemplateSite;

  before(async function () {
    const hasPlugin = existsSync(join(PROJECT, 'node_modules/vite-plugin-pwa'));
    if (!hasPlugin || [executablePath, firefoxPath, nginxPath].includes(undefined))
      return this.skip();
    site = new TemplateSite();
    await site.deploy();
  });

  after(() => site?.close());

  describe('nginx.conf', () => {
    let dispatcher: Agent;

    async function ask(path: string, options: Parameters<typeof request>[1] = {}) {
      const url = path.startsWith('/') ? site.nginx.url + path : path;
      const { statusCode, headers, body } = await request(url, { ...options, dispatcher });
      return { status: statusCode, headers, text: await body.text() };
    }

    before(() => {
      // The browsers have another address, so these requests do not use up their logins.
      dispatcher = new Agent({ connect: { ca: site.nginx.ca }, localAddress: '127.0.0.2' });
    });

    after(() => dispatcher?.close());

    it('redirects HTTP to HTTPS', async () => {
      const { status, headers } = await ask(`http://127.0.0.1:${site.plainPort}/a?b`);
      expect([status, headers['location']]).to.deep.equal([301, 'https://127.0.0.1/a?b']);
    });

    it('answers every link with the page, and lets browsers revalidate the page and the worker', async () => {
      for (const path of ['/', '/index.html', '/lists/7', '/service.ts', '/service-worker.js']) {
        const { status, headers, text } = await ask(path);
        expect([status, headers['cache-control']], path).to.deep.equal([200, 'no-cache']);
        expect(text.includes('<title>tasks</title>'), path).to.equal(!path.endsWith('.js'));
      }
    });

    it('compresses the assets, lets browsers keep them, and answers 404 for a missing asset', async () => {
      const types = [];
      for (const name of readdirSync(site.project.path('tasks/dist/assets'))) {
        const { headers } = await ask(`/assets/${name}`, {
          headers: { 'accept-encoding': 'gzip' },
        });
        expect(headers, name).to.include({ 'content-encoding': 'gzip' });
        // One hash in a thousand has only lower-case letters, and looks like a word.
        if (!/-[a-z-]{8}\.\w+$/.test(name))
          expect(headers, name).to.include({ 'cache-control': 'max-age=31536000' });
        types.push(headers['content-type']);
      }
      expect(types).to.include.members(['application/wasm', 'text/css']);
      for (const path of ['/assets/index-A1b2C3d4.js', '/assets/logo.png']) {
        const { status, headers } = await ask(path);
        expect([status, headers['cache-control']], path).to.deep.equal([404, undefined]);
      }
    });

    it("passes queries, hides the operators' pages, and logs no token", async () => {
      const keyFile = site.project.path('login.key');
      const token = await createToken({ keyFile, user: 'eve', role: 'admin' });
      const headers = { authorization: `Bearer ${token}` };
      const query = await ask('/db/v1/query/me', { method: 'POST', headers, body: '{}' });
      expect(query.status, query.text).to.equal(200);
      for (const path of [
        '',
        'metrics',
        'metrics/',
        'v1/..%2Fmetrics',
        'readyz',
        'playground.html',
      ])
        expect((await ask(`/db/${path}`, { headers })).status, path).to.equal(404);
      // nginx itself rejects this body, and would write the URL to its error log.
      const large = { method: 'POST', body: 'x'.repeat(2 ** 21 + 1) } as const;
      expect((await ask(`/db/v1/query/large?token=${token}`, large)).status).to.equal(413);
      await until('the log', async () => site.nginx.logs().includes('/db/v1/query/large'));
      expect(site.nginx.logs()).not.to.include(token);
    });

    it('leaves the size of an upload to the front end', async () => {
      const upload = { method: 'PUT', body: 'x'.repeat(2 ** 21 + 1) } as const;
      const { status, text } = await ask(`/db/v1/files/ofList/${'0'.repeat(64)}`, upload);
      expect(status, text).to.equal(403);
    });

    it('limits the login attempts of an address, but not its requests for tokens', async () => {
      const attempt = { method: 'POST', body: '{"user": "eve", "password": "guess"}' } as const;
      await site.addAccount('dora');
      const answers = await Promise.all(
        Array.from({ length: 2 * LOGINS }, () => ask('/auth/login', attempt)),
      );
      expect(new Set(answers.map(({ status }) => status))).to.deep.equal(new Set([401, 429]));
      expect((await ask('/auth/token', attempt)).status).to.equal(401);
    });
  });

  for (const [name, screen] of RUNS) {
    describe(`in ${name}, on a ${screen}`, () => {
      const [ann, bob, cleo] = ['ann', 'bob', 'cleo'].map(
        (user) => `${user}-${name.toLowerCase()}`,
      ) as [string, string, string];
      const exceptions: string[] = [];
      let browser: Browser;
      let visitor: Visitor;
      let colleague: BackupClient;
      let twin: BackupClient;
      let list = '';

      const tasks = async (client = twin) =>
        (await client.query('list', { list }, { consistency: 'fresh' })).value as Task[];
      const titles = async (client = twin) => (await tasks(client)).map(({ title }) => title);
      const isSaved = (what: string, holds: (tasks: Task[]) => boolean) =>
        until(what, async () => holds(await tasks()));

      async function submit(placeholder: string, text: string, action: string): Promise<void> {
        await visitor.fill(placeholder, text);
        await visitor.press(action);
      }

      async function logIn(user: string, password = PASSWORD): Promise<void> {
        await visitor.fill('Name', user);
        await submit('Password', password, 'Log in');
      }

      async function goOffline(): Promise<void> {
        await visitor.sees('Up to date');
        site.cable.cut();
        await visitor.sees('Offline');
      }

      before(async () => {
        await Promise.all([ann, cleo].map((user) => site.addAccount(user)));
        [colleague, twin] = [await site.connect(bob), await site.connect(ann)];
        await colleague.update('join', {});
        browser = await (BROWSERS[name] as (typeof BROWSERS)[string])(
          site.project.path(name),
          (message) => exceptions.push(message),
        );
        visitor = new Visitor(browser.tab);
        await visitor.tab.resize(SCREENS[screen]);
        await visitor.tab.goto(site.url);
        await until('the service worker', () =>
          visitor.tab.evaluate('navigator.serviceWorker.controller !== null'),
        );
      });

      afterEach(async () => {
        site.cable.mend();
        expect(exceptions.splice(0)).to.deep.equal([]);
        expect(
          await visitor.tab.evaluate('document.documentElement.scrollWidth <= innerWidth'),
        ).to.equal(true);
      });

      after(() => browser?.quit());

      it('tells a wrong password from a lost network, and trims the name', async () => {
        await logIn(ann, 'cow');
        await visitor.sees('The name or the password is wrong.');
        site.cable.cut();
        await logIn(ann);
        await visitor.sees('The server cannot be reached.');
        site.cable.mend();
        await logIn(` ${ann} `);
        await visitor.sees('Up to date');
      });

      it('creates a list and its tasks once, through lost replies, a cut and a reload', async () => {
        await submit('New list', 'Diary', 'Create');
        await visitor.sees(`Shared by ${ann}`);
        await visitor.sees('Up to date');
        list = await visitor.tab.evaluate(
          "new URLSearchParams(location.hash.slice(1)).get('list')",
        );
        await until('the list', async () =>
          JSON.stringify((await twin.query('myLists')).value).includes(list),
        );
        await visitor.fill('New task', 'Secret plan');
        site.cable.loseReplies();
        await visitor.press('Add');
        // On a slow machine, the token may expire first.
        await until(
          'the task',
          async () => (await tasks()).length > 0 || (await visitor.text()).includes('Offline'),
        );
        site.cable.cut();
        for (const title of ['Milk', 'Tea']) await submit('New task', title, 'Add');
        await visitor.press('Star', 'Milk');
        await visitor.sees('Offline, with');
        await visitor.tab.reload();
        await visitor.sees('★ Starred');
        site.cable.mend();
        await visitor.sees('Up to date');
        expect(await titles()).to.deep.equal(['Secret plan', 'Milk', 'Tea']);
        expect((await twin.query('myLists')).value).to.have.length(1);
      });

      it('removes one task, restores it with its star after a reload, and deletes it for good on request', async () => {
        await visitor.press('Remove', 'Milk');
        await isSaved('the removal', (all) => all.some(({ removed }) => removed));
        expect((await tasks()).map(({ removed }) => removed)).to.deep.equal([false, true, false]);
        await visitor.tab.reload();
        await visitor.press('Undo');
        await isSaved('the undo', (all) => all.every(({ removed }) => !removed));
        await visitor.sees('★ Starred');
        expect(
          (await tasks()).filter(({ done }) => done),
          'ticked by a second click',
        ).to.deep.equal([]);
        await visitor.press('Remove', 'Milk');
        await visitor.confirming(true, () => visitor.press('Delete for good'));
        await isSaved('the deletion', ({ length }) => length === 2);
      });

      it('invites only a known user, and removes a member', async () => {
        await submit('Colleague', cleo, 'Invite');
        await visitor.sees('Nobody has logged in with this name yet.');
        await submit('Colleague', bob, 'Invite');
        await until('the invitation', () =>
          titles(colleague).then(
            () => true,
            () => false,
          ),
        );
        expect(await visitor.confirming(true, () => visitor.press(`Remove ${bob}`))).to.have.length(
          1,
        );
        await until('the removal', () =>
          titles(colleague).then(
            () => false,
            () => true,
          ),
        );
        await visitor.fill('Colleague', `${bob}\n`);
        await until('the invitation', () =>
          titles(colleague).then(
            () => true,
            () => false,
          ),
        );
      });

      it("shows refusals and the offline state in view, with the task's title and in plain words", async () => {
        for (let number = 1; number <= 15; number++)
          await colleague.update('add', { list, id: `${number}`, title: `Chore ${number}.` });
        await visitor.sees('Chore 15.');
        await goOffline();
        await visitor.press('Take', 'Chore 14.');
        await visitor.clickOnce('label', 'Chore 15.');
        await visitor.sees('Offline, with 2 changes to send');
        expect(await visitor.hasInView('[role=status]', 'Offline')).to.equal(true);
        await colleague.update('take', { list, id: '14' });
        for (const update of ['remove', 'purge'])
          await colleague.update(update, { list, id: '15' });
        site.cable.mend();
        await visitor.sees('Your change to “Chore 14.” was not saved. This task is already taken.');
        await visitor.sees('Your change to “Chore 15.” was not saved. This task was removed.');
        expect(await visitor.hasInView('[role=alert]', 'was not saved')).to.equal(true);
        await visitor.press('Dismiss');
        await until(
          'one refusal',
          async () => (await visitor.text()).split('was not saved').length === 2,
        );
        await visitor.tab.reload();
        await visitor.press('Dismiss');
        await visitor.misses('was not saved');
      });

      it("keeps a photo through a cut, a reload and another user's change, and removes it", async () => {
        const photosIn = (all: Task[]) => all.filter(({ photo }) => photo !== null).length;
        await goOffline();
        await visitor.tab.evaluate(`(async () => {
          const canvas = new OffscreenCanvas(40, 30);
          canvas.getContext('2d').fillRect(0, 0, 20, 20);
          const chosen = new DataTransfer();
          chosen.items.add(new File([await canvas.convertToBlob()], 'a.png', { type: 'image/png' }));
          const row = [...document.querySelectorAll('li')].find((each) => each.textContent.includes('Chore 13.'));
          const input = row.querySelector('input[type=file]');
          input.files = chosen.files;
          input.dispatchEvent(new Event('change', { bubbles: true }));
        })()`);
        await until('the thumbnail', () =>
          visitor.tab.evaluate("document.querySelector('.thumbnail img') !== null"),
        );
        await visitor.tab.reload();
        await colleague.update('take', { list, id: '13' });
        site.cable.mend();
        await isSaved('the photo', (all) => photosIn(all) === 1);
        await visitor.clickOnce('.thumbnail', '');
        await visitor.press('Remove the photo');
        await isSaved('no photo', (all) => photosIn(all) === 0);
      });

      it('retries all refusals through a cut and a reload, and lists each once', async () => {
        const refusals = async () => (await visitor.text()).split('was not saved').length - 1;
        await goOffline();
        for (const id of ['11', '12']) {
          await visitor.press('Take', `Chore ${id}.`);
          await colleague.update('take', { list, id });
        }
        site.cable.mend();
        await until('two refusals', async () => (await refusals()) === 2);
        await goOffline();
        await visitor.press('Retry all');
        await visitor.sees('Offline, with 2 changes to send');
        await visitor.tab.reload();
        site.cable.mend();
        await visitor.sees('Up to date');
        for (const left of [2, 1]) {
          await until(`${left} refusals`, async () => (await refusals()) === left);
          await visitor.press('Dismiss');
        }
        await visitor.misses('was not saved');
      });

      it('shows a nickname that was saved after a refused one, and a refusal after a saved one', async () => {
        const [taken, first, second] = ['ace', 'bee', 'cat'].map((text) => text + screen) as [
          string,
          string,
          string,
        ];
        await colleague.update('rename', { nickname: taken });
        for (const nicknames of [
          [taken, first],
          [second, taken],
        ]) {
          await goOffline();
          for (const nickname of nicknames) await visitor.fill('Nickname', `${nickname}\n`);
          await visitor.sees('2 changes');
          site.cable.mend();
          await visitor.sees('Up to date');
          await visitor.tab.reload();
          await until(
            'the nickname',
            async () => (await visitor.valueOf('Nickname')) === nicknames[1],
          );
        }
        await visitor.sees(`This nickname is already taken. Yours is still ${second}.`);
      });

      it('saves on with two of the three replicas', async () => {
        const operator = await site.connect('operator', 'admin');
        await operator.control('rm-1', 'kill');
        await visitor.press('Take', 'Tea');
        await until('the assignee', async () =>
          JSON.stringify(await tasks().catch(() => [])).includes(`"assignee":"${ann}"`),
        );
      });

      it('warns of unsent changes at a logout, and sends them after the next login', async () => {
        await goOffline();
        await submit('New task', 'Late', 'Add');
        await visitor.sees('1 change to send');
        expect((await visitor.confirming(false, () => visitor.press('Log out'))).join()).to.include(
          'has not sent 1 change',
        );
        await visitor.confirming(true, () => visitor.press('Log out'));
        await visitor.sees('This device keeps 1 change');
        expect(await visitor.tab.evaluate('location.hash')).to.equal('');
        site.cable.mend();
        await logIn(ann);
        await isSaved('the late task', (all) => all.some(({ title }) => title === 'Late'));
      });

      it('leaves the next user no row, draft or address after the session has ended', async () => {
        await visitor.clickOnce('a', 'Diary');
        await visitor.sees('Secret plan');
        await visitor.fill('New task', 'Half a thought');
        await visitor.fill('New list', 'Half a list');
        await until('the stored row', () => visitor.stores('Secret plan'));
        await site.endSessions();
        await visitor.sees('Your session has ended.');
        expect(await visitor.text()).not.to.match(/Secret|Diary/);
        expect(await visitor.stores('Secret plan')).to.equal(false);
        await logIn(cleo);
        await visitor.sees('Up to date');
        expect(await visitor.tab.evaluate('location.hash')).to.equal('');
        expect([
          await visitor.valueOf('New task'),
          await visitor.valueOf('New list'),
        ]).to.deep.equal(['', '']);
      });

      it('closes a list for a member who is removed, and lets a member leave', async () => {
        const invite = () =>
          until('the invitation', () =>
            colleague.update('invite', { list, user: cleo }).then(
              () => true,
              () => false,
            ),
          );
        await invite();
        await visitor.clickOnce('a', 'Diary');
        await visitor.sees('Secret plan');
        await colleague.update('dismiss', { list, user: cleo });
        await visitor.sees('This list is not shared with you.');
        expect(await visitor.text()).not.to.include('Secret plan');
        await invite();
        await visitor.sees('Secret plan');
        await visitor.confirming(true, () => visitor.press('Leave the list'));
        await visitor.misses('Diary');
        await until(
          'the departure',
          async () =>
            !JSON.stringify((await colleague.query('members', { list })).value).includes(cleo),
        );
        await visitor.misses('not shared');
      });
    });
  }
});
