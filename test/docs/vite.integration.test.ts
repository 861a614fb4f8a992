/** Runs docs/coding/vite.md in Chromium, with the page's own files and commands. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { type Browser, chromium, type Page } from 'playwright-core';
import { reservePort } from '../../lab/processes/ports.js';
import { ProjectCopy } from '../tooling/project-copy.js';
import { PROGRAM, until } from '../tools/cli/hearsay-process.js';
import { ARGUMENTS, executablePath } from '../tools/page/browser.js';
import { read, ROOT } from './pages.js';

const RECIPE = read('docs/coding/vite.md');
const FILES = new Map(
  Array.from(
    RECIPE.matchAll(/^`([\w.-]+)`:\n\n```\w+\n(.*?)^```$/gms),
    ([, name = '', text = '']) => [name, text],
  ),
);
const VITE = join(dirname(fileURLToPath(import.meta.resolve('vite/package.json'))), 'bin/vite.js');
const API = `http://127.0.0.1:${process.env.HEARSAY_FIRST_PORT}`;
const YEAR_MS = 365 * 86_400_000;
/** The accuracy that the page states. */
const ERROR_MS = 2000;

const WRONG_CLOCK = `{
  const real = Date.now;
  Date.now = () => real() + Number(localStorage.getItem('errorMs') ?? ${-YEAR_MS});
}`;

interface Sale {
  readonly soldAtMs: number;
  readonly sentAtMs: number;
}

describe('the recipe in docs/coding/vite.md', function () {
  this.timeout(120_000);
  let project: ProjectCopy;
  let browser: Browser;
  let port: number;
  let page: Page;
  let log = '';
  const running = new Set<ChildProcess>();

  /** Starts the page's command that begins with `npx START`. */
  function npx(start: string, ...more: string[]): ChildProcess {
    const [line = ''] = new RegExp(`^npx ${start}.*`, 'm').exec(RECIPE) ?? [];
    const [, program, ...words] = line.split(' ');
    const child = spawn(
      process.execPath,
      [program === 'vite' ? VITE : PROGRAM, ...words, ...more],
      {
        cwd: project.folder,
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
    child.stderr.on('data', (text) => (log += text));
    running.add(child.once('exit', () => running.delete(child)));
    return child;
  }

  async function serve(url: string, start: string, ...more: string[]): Promise<void> {
    const child = npx(start, ...more);
    await until(start, async () => {
      expect(child.exitCode, log).to.equal(null);
      return (await fetch(url).catch(() => null))?.ok === true || null;
    });
  }

  // From a linked clone, the command would keep its data in the clone.
  const startCluster = (): Promise<void> => serve(`${API}/readyz`, 'hearsay up', '--data', 'data');

  async function publish(): Promise<void> {
    expect(await once(npx('vite build'), 'exit'), log).to.deep.equal([0, null]);
    await serve(`http://127.0.0.1:${port}`, 'vite preview', '--port', String(port));
  }

  const stopAll = (): Promise<unknown> =>
    Promise.all([...running].filter((child) => child.kill()).map((child) => once(child, 'exit')));

  async function visit(): Promise<void> {
    page = await (browser.contexts()[0] ?? (await browser.newContext())).newPage();
    await page.addInitScript(WRONG_CLOCK);
    await page.goto(`http://127.0.0.1:${port}/`);
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    project = new ProjectCopy([]);
    project.write('package.json', '{ "type": "module" }');
    for (const [name, text] of FILES)
      project.write(name, text.replace('http://127.0.0.1:7100', API));
    mkdirSync(project.path('node_modules'));
    symlinkSync(ROOT, project.path('node_modules/hearsay'));
    symlinkSync(join(ROOT, 'node_modules/zod'), project.path('node_modules/zod'));
    port = await reservePort();
    browser = await chromium.launch({ executablePath, args: ARGUMENTS });
    await Promise.all([startCluster(), publish()]);
    await visit();
    await page.evaluate('navigator.serviceWorker.ready');
  });

  after(async () => {
    await browser?.close();
    await stopAll();
    project?.remove();
  });

  it('loads offline after one visit, and records the time of each sale despite a wrong clock', async () => {
    // A sale shows only once the store has an answer, which the page needs offline.
    await page.getByText('Sell tea').click();
    await page.locator('pre', { hasText: 'tea' }).waitFor();
    await page.getByText('connected, 0 pending').waitFor();
    await page.waitForFunction("localStorage.getItem('clock')");
    const measuredAtMs = await page.evaluate<number>('JSON.parse(localStorage.clock).measuredAtMs');
    await stopAll();
    await page.reload();

    const firstMs = Date.now();
    for (const [index, errorMs] of [-YEAR_MS, -20 * YEAR_MS, YEAR_MS].entries()) {
      await page.evaluate(`localStorage.setItem('errorMs', ${errorMs})`);
      await page.getByText('Sell tea').click();
      await page.getByText(`offline, ${index + 1} pending`).waitFor();
    }
    const lastMs = Date.now();
    expect(await page.textContent('pre')).to.match(/^(\S+ tea\n?){4}$/);

    await startCluster();
    await page.getByText('connected, 0 pending, 0 failed').waitFor();
    const response = await fetch(`${API}/v1/query/sales?user=ann`, { method: 'POST', body: '{}' });
    const { value: sales } = (await response.json()) as { value: Sale[] };
    expect(sales).to.have.length(4);
    const [steady, back, ahead] = [0, 1, 2].map((index) => sales.at(-2 - index));
    expect(steady?.soldAtMs).to.be.within(firstMs - ERROR_MS, lastMs);
    expect(back?.soldAtMs).to.equal(measuredAtMs);
    expect(ahead?.soldAtMs).to.equal(ahead?.sentAtMs).and.be.above(lastMs);
  });

  it('switches to a new build once its tabs have closed, and deletes the old build', async () => {
    await stopAll();
    project.write('index.html', FILES.get('index.html')?.replace('Till', 'New till') ?? '');
    await publish();
    await page.reload();
    await page.evaluate('navigator.serviceWorker.ready.then((found) => found.update())');
    const isWaiting = 'navigator.serviceWorker.ready.then(({ waiting }) => waiting && true)';
    await until('the download', () => page.evaluate<true | null>(isWaiting));
    await stopAll();
    await page.reload();
    expect(await page.title()).to.equal('Till');

    await until('the new build', async () => {
      await page.close();
      await visit();
      return (await page.title()) === 'New till' || null;
    });
    await page.getByText('offline, 0 pending').waitFor();
    expect(await page.evaluate('caches.keys()')).to.have.length(1);
  });
});
