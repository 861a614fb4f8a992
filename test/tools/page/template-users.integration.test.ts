/** The template in production says only what is true about its state and its users, and works by keyboard. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { nginxPath } from '../../integration/support/nginx.js';
import { PROJECT } from '../../tooling/project-copy.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';
import { SCREENS } from './packed-page.js';
import { enter, press, sees } from './template-page.js';
import { PASSWORD, TemplateSite } from './template-site.js';

describe("the template's users, behind TLS and the login server", () => {
  let site: TemplateSite;
  let visits = 0;

  before(async function () {
    const hasPlugin = existsSync(join(PROJECT, 'node_modules/vite-plugin-pwa'));
    if (!hasPlugin || executablePath === undefined || nginxPath === undefined) return this.skip();
    site = new TemplateSite();
    await site.deploy();
  });

  after(() => site?.close());

  for (const [screen, viewport] of Object.entries(SCREENS)) {
    describe(`on a ${screen}`, () => {
      const exceptions: string[] = [];
      let ann: string;
      let bob: string;
      let list: string;
      let colleague: BackupClient;
      let page: Page;

      const tasks = async () =>
        (await colleague.query('list', { list }, { consistency: 'fresh' })).value as Record<
          string,
          unknown
        >[];
      const row = (hasText: string) => page.locator('li', { hasText });

      async function logIn(user = ann): Promise<void> {
        await page.getByPlaceholder('Name', { exact: true }).fill(user);
        await enter(page, 'Password', PASSWORD);
      }

      /** Logs Ann in, and opens a list of Bob's. */
      async function openSharedList(): Promise<void> {
        await logIn();
        await colleague.update('create', { list, name: 'Diary' });
        await until('the invitation', () =>
          colleague.update('invite', { list, user: ann }).then(Boolean, () => false),
        );
        await page.getByRole('link', { name: 'Diary' }).click();
        await sees(page, 'Shared by');
      }

      beforeEach(async () => {
        [ann, bob, list] = [`ann${++visits}`, `Bob${visits}`, `list${visits}`];
        await site.addAccount(ann);
        colleague = await site.connect(bob);
        await colleague.update('join', {});
        // Requests that pass a service worker cannot be routed.
        const options = { viewport, ignoreHTTPSErrors: true, serviceWorkers: 'block' } as const;
        page = await (await (await sharedBrowser()).newContext(options)).newPage();
        page.on('pageerror', ({ message }) => exceptions.push(message));
        page.on('dialog', (dialog) => void dialog.accept());
        await page.goto(site.url);
      });

      afterEach(async () => {
        const fits = await page.evaluate('document.documentElement.scrollWidth <= innerWidth');
        site.cable.mend();
        await closePages();
        expect(exceptions.splice(0)).to.deep.equal([]);
        expect(fits, 'the page fits its screen').to.equal(true);
      });

      it('is not up to date before the rows have arrived', async () => {
        const held: (() => void)[] = [];
        let isSlow = true;
        await page.routeWebSocket(/\/db/, (socket) => {
          const server = socket.connectToServer();
          let frames = 0;
          // The first frame is the front end's greeting.
          server.onMessage((frame) =>
            isSlow && frames++ > 0 ? held.push(() => socket.send(frame)) : socket.send(frame),
          );
        });
        await page.reload();
        await logIn();
        await page.locator('[role=status].connected').waitFor();
        expect(await page.innerText('[role=status]')).to.equal('Loading…');
        isSlow = false;
        for (const send of held) send();
        await sees(page, 'Up to date');
      });

      it('names each user in one way, and lets no nickname pass for another user', async () => {
        await openSharedList();
        for (let id = 1; id <= 20; id++)
          await colleague.update('add', { list, id: `${id}`, title: `Chore ${id}.` });
        await sees(page, 'Chore 20.');
        await enter(page, 'Nickname', '   ');
        expect(await page.innerText('header')).to.equal('Up to date');
        expect(await page.evaluate('nickname.validity.valid')).to.equal(false);
        site.cable.cut();
        await enter(page, 'Nickname', bob.toUpperCase());
        await row('Chore 20.').scrollIntoViewIfNeeded();
        site.cable.mend();
        const refusal = await page
          .getByText("This nickname is another user's login name.")
          .boundingBox();
        expect(refusal?.y).to.be.within(0, viewport.height / 2);
        await press(page, 'Change it');
        await page.keyboard.press('Control+A');
        await page.keyboard.type(`ace${visits}\n`);
        await enter(page, 'New task', 'Milk');
        await row('Milk').getByText('Take').click();
        const name = `ace${visits} (${ann})`;
        await sees(page, `→ ${name}`);
        expect(await row('Milk').locator('small').allTextContents()).to.deep.equal([
          name,
          `→ ${name}`,
        ]);
      });

      it('invites by a nickname or in another case, unless that names two users', async () => {
        const [twin, cleo] = [
          await site.connect(bob.toUpperCase()),
          await site.connect(`cleo${visits}`),
        ];
        for (const client of [twin, cleo]) await client.update('join', {});
        await cleo.update('rename', { nickname: `cat${visits}` });
        await logIn();
        await sees(page, 'Up to date');
        await enter(page, 'New list', 'Garden');
        await enter(page, 'Colleague', bob.toLowerCase());
        await sees(page, `Type the exact login name: ${twin.user} or ${bob}.`);
        await enter(page, 'Colleague', `Cat${visits}`);
        await enter(page, 'Colleague', cleo.user.toUpperCase());
        await sees(page, `cat${visits} (${cleo.user}) is a member already.`);
        await until('the invitation', async () =>
          JSON.stringify((await cleo.query('myLists')).value).includes('Garden'),
        );
      });

      it("offers to remove and release another member's task only once that member has left", async () => {
        await openSharedList();
        await colleague.update('add', { list, id: 'a', title: 'Milk' });
        await colleague.update('take', { list, id: 'a' });
        await sees(page, `→ ${bob}`);
        expect(await row('Milk').getByRole('button').allTextContents()).to.deep.equal([
          'Photo',
          'Star',
        ]);
        await colleague.update('dismiss', { list, user: bob });
        for (const action of ['Release', 'Remove', 'Undo', 'Take', 'Remove', 'Delete for good'])
          await press(page, action);
        await row('Milk').waitFor({ state: 'detached' });
        await sees(page, 'Up to date');
        expect(await page.locator('header [role=alert]').count()).to.equal(0);
      });

      it("names a limit of attempts, and lets no slow logout end the next user's session", async () => {
        await page.route('**/auth/login', (route) => route.fulfill({ status: 429 }), { times: 1 });
        await logIn();
        await sees(page, 'too many attempts');
        await logIn();
        await sees(page, 'Up to date');
        const { promise: isLoggedIn, resolve } = Promise.withResolvers<void>();
        // Many servers answer a logout by deleting the cookie, whichever session it then holds.
        const headers = { 'Set-Cookie': 'session=; Path=/auth; Secure' };
        await page.route('**/auth/logout', (route) =>
          isLoggedIn.then(() => route.fulfill({ headers })),
        );
        const logout = page.waitForRequest('**/auth/logout');
        await press(page, 'Log out');
        await site.addAccount(bob);
        await logIn(bob);
        await sees(page, 'Up to date');
        resolve();
        await (await logout).response();
        expect(
          await page.evaluate(
            "fetch('/auth/token', { method: 'POST' }).then(({ status }) => status)",
          ),
        ).to.equal(200);
      });

      it('sends its changes with a new token after the old token has expired', async () => {
        const answer = page.waitForResponse('**/auth/token');
        await openSharedList();
        const token = await (await answer).text();
        site.cable.cut();
        await enter(page, 'New task', 'Milk');
        await sees(page, 'Offline, with 1 change');
        await until('the end of the token', async () => !(await site.accepts(token)));
        site.cable.mend();
        await until('the task', async () => (await tasks()).length === 1);
        await sees(page, 'Up to date');
      });

      it('works by keyboard alone', async () => {
        const { keyboard } = page;
        const focused = () =>
          page.evaluate<string>(`((on) => on === document.body ? '' :
          on.placeholder || (on.closest('label') ?? on).textContent)(document.activeElement)`);
        async function tabTo(name: string): Promise<void> {
          for (let presses = 0; presses < 40 && (await focused()) !== name; presses++)
            await keyboard.press('Tab');
          expect(await focused()).to.equal(name);
        }
        async function type(placeholder: string, text: string, result: string): Promise<void> {
          await tabTo(placeholder);
          await keyboard.type(text);
          await sees(page, result);
        }
        await type('Name', ann, 'Log in');
        await type('Password', `${PASSWORD}\n`, 'Up to date');
        await type('New list', 'Garden\n', 'Shared by');
        await type('New task', 'Seeds\n', 'Seeds');
        await type('Seeds', ' ', 'Garden (0)');
        for (const [action, next] of [
          ['Take', 'Release'],
          ['Star', '★ Starred'],
          ['Remove', 'Undo'],
          ['Undo', 'Remove'],
        ] as const) {
          await type(action, '\n', next);
          expect(await focused(), `the focus after ${action}`).to.equal(next);
        }
        const chooser = page.waitForEvent('filechooser');
        await tabTo('Photo');
        const buffer = await page.screenshot();
        await keyboard.press('Enter');
        await (await chooser).setFiles({ name: 'bed.png', mimeType: 'image/png', buffer });
        await page.locator('.thumbnail img').waitFor();
        await type('Colleague', `${bob}\n`, `Remove ${bob}`);
        list = new URLSearchParams(new URL(page.url()).hash.slice(1)).get('list') ?? '';
        await sees(page, 'Up to date');
        expect(await tasks()).to.have.length(1);
        expect((await tasks())[0]).to.include({
          title: 'Seeds',
          done: true,
          assignee: ann,
          removed: false,
        });
        await type('Log out', '\n', 'Log in');
      });
    });
  }
});
