/** The template loses neither a restored task nor a photo. It runs without its service worker, which needs a plugin. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { reservePort } from '../../../lab/processes/ports.js';
import { until } from '../../../lab/processes/until.js';
import { installPacked, linkPackages } from '../../tooling/packed.js';
import { ProjectCopy } from '../../tooling/project-copy.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';
import { Cable } from './cable.js';
import { SCREENS } from './packed-page.js';
import { enter, press, sees } from './template-page.js';

const CONFIG = `export default { root: 'page', build: { outDir: '../dist', minify: false }, resolve: { dedupe: ['react'] } };`;

describe('the template on two devices', () => {
  let project: ProjectCopy | undefined;
  let server: ChildProcess | undefined;
  let port: number;
  let cable: Cable;

  /** Only a phone goes through the cable. */
  async function logIn(user: string, screen: keyof typeof SCREENS): Promise<Page> {
    const context = await (await sharedBrowser()).newContext({ viewport: SCREENS[screen] });
    const page = await context.newPage();
    if (screen === 'desktop') await page.clock.install();
    await page.goto(`http://127.0.0.1:${screen === 'phone' ? cable.port : port}/`);
    await enter(page, 'Name', user);
    await sees(page, 'Up to date');
    return page;
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    project = new ProjectCopy([]);
    const cwd = project.path('tasks');
    await project.run(process.execPath, [await installPacked(project), 'new', 'tasks', '--app']);
    linkPackages(project, ['kysely', 'react', 'react-dom', 'vite', 'zod']);
    project.write('tasks/vite.config.ts', CONFIG);
    const vite = ['../node_modules/vite/bin/vite.js', 'build'];
    const built = await project.run(process.execPath, vite, { cwd });
    expect(built.status, built.stderr).to.equal(0);
    [port, cable] = [await reservePort(), await Cable.open()];
    cable.target = port;
    server = spawn(process.execPath, ['dev.js', '--preview', '--port', String(port)], { cwd });
    let said = '';
    for (const stream of [server.stdout, server.stderr])
      stream?.on('data', (text) => (said += text));
    await until('the server', async () => {
      expect(server?.exitCode, said).to.equal(null);
      return said.includes('Console:');
    });
  });

  afterEach(closePages);

  after(async () => {
    cable?.close();
    if (server?.kill() === true) await once(server, 'close');
    project?.remove();
  });

  it('keeps a task that an offline device has restored, however long the other device waits', async () => {
    const [phone, desktop] = [await logIn('ann', 'phone'), await logIn('ann', 'desktop')];
    await enter(phone, 'New task', 'Milk');
    await press(phone, 'Remove');
    await sees(desktop, 'Undo');
    cable.cut();
    await sees(phone, 'Offline');
    await press(phone, 'Undo');
    await desktop.clock.fastForward('30:00');
    // The desktop sends its updates in order, so this task follows any deletion.
    await enter(desktop, 'New task', 'Tea');
    await sees(await logIn('bob', 'desktop'), 'Tea');
    cable.mend();
    await sees(phone, 'Tea');
    await sees(phone, 'Up to date');
    expect(await phone.locator('label').allTextContents()).to.deep.equal(['Milk', 'Tea']);
    await desktop.getByLabel('Milk').waitFor();
  });

  it('warns of an unsent photo before its user leaves, and lets that user save and discard it', async () => {
    const [phone, desktop] = [await logIn('cleo', 'phone'), await logIn('dan', 'desktop')];
    await enter(desktop, 'New list', 'Garden');
    await sees(desktop, 'Shared by dan');
    await enter(desktop, 'New task', 'Seeds');
    await sees(desktop, 'Up to date');
    await enter(desktop, 'Colleague', 'cleo');
    await phone.getByRole('link', { name: 'Garden (1)' }).click();
    await phone.getByLabel('Seeds').waitFor();
    cable.cut();
    const buffer = await phone.screenshot();
    await phone
      .locator('[type=file]')
      .setInputFiles({ name: 'bed.png', mimeType: 'image/png', buffer });
    await sees(phone, 'Photo not sent yet');
    const asked = phone
      .waitForEvent('dialog')
      .then(async (dialog) => (await dialog.accept(), dialog.message()));
    await press(phone, 'Leave the list');
    expect(await asked).to.include('A photo is not sent yet');
    // The upload might beat the phone's own departure.
    desktop.on('dialog', (dialog) => void dialog.accept());
    await press(desktop, 'Remove cleo');
    await until('the removal', async () =>
      /Up to date(?![^]*cleo)/.test(await desktop.innerText('main')),
    );
    cable.mend();

    await sees(phone, 'A photo was not sent. This list is not shared with you.');
    expect(await phone.innerText('header')).not.to.include('may not be saved');
    const [download] = await Promise.all([
      phone.waitForEvent('download'),
      phone.click('text=Save bed.png'),
    ]);
    expect(readFileSync(await download.path()).equals(buffer)).to.equal(true);
    await press(phone, 'Discard');
    await phone.getByText('was not sent').waitFor({ state: 'detached' });
    await phone.reload();
    await sees(phone, 'Up to date');
    expect(await phone.innerText('header')).not.to.match(/not sent|may not be saved/);
  });
});
