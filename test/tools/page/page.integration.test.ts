/** The page in a real browser, against a cluster that `hearsay up` started. */

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { read } from '../../docs/pages.js';
import { HearsayProcess, until } from '../cli/hearsay-process.js';
import { runCommand } from '../cli/run-command.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

const PATIENCE_MS = 60_000;
const USER = '42"><b>$&é';

describe('the page', () => {
  let cluster: HearsayProcess;
  let browser: Browser;
  let page: Page;
  /** What the browser complained of. */
  let complaints: string[];

  before(async function () {
    if (executablePath === undefined) return this.skip();
    const words = ['--ephemeral', '--no-client', '--service', 'kv'];
    cluster = new HearsayProcess('up', '1', '3', USER, ...words);
    await cluster.untilSaid(/^ready$/m);
    browser = await sharedBrowser();
  });

  after(async () => {
    await closePages();
    await HearsayProcess.endAll();
  });

  beforeEach(async () => {
    complaints = [];
    page = await browser.newPage();
    page.setDefaultTimeout(PATIENCE_MS);
    page.on('console', (message) => {
      if (message.type() === 'error') complaints.push(message.text());
    });
    page.on('pageerror', (error) => complaints.push(error.message));
    await page.goto(address());
    await page.waitForSelector('[data-replica=rm-3]');
  });

  afterEach(async function () {
    await page?.close();
    if (this.currentTest?.state === 'passed') expect(complaints).to.deep.equal([]);
  });

  const address = (): string => (cluster.urls('fe')[0] ?? '').replace('ws:', 'http:');

  async function ask(operation: string, fields: Readonly<Record<string, string>>): Promise<void> {
    await page.selectOption('.operations select', operation);
    for (const [name, text] of Object.entries(fields)) await page.fill(`[name=${name}]`, text);
    await page.click('.operations [type=submit]');
    await page.waitForSelector(
      `.results li:first-child code:text-is("${wordsOf(operation, fields)}")`,
    );
  }

  const wordsOf = (operation: string, fields: Readonly<Record<string, string>>): string =>
    [operation, ...Object.entries(fields).map(([name, text]) => `${name}=${text}`)].join(' ');

  it('leads to the playground, which can be saved as one file', async () => {
    await page.click('text=Playground');
    await page.click('button:text-is("Next")');
    expect(await page.textContent('.sentence')).to.include('sends update Ann:1');
    await page.click('button:text-is("Help")');
    const [download] = await Promise.all([page.waitForEvent('download'), page.click('[download]')]);
    expect(download.suggestedFilename()).to.equal('hearsay-playground.html');
    expect(readFileSync(await download.path(), 'utf8')).to.equal(
      read('dist/src/page/files/playground.html'),
    );
  });

  it('starts as the user of the launch, and remembers a change', async () => {
    const user = page.getByLabel('user', { exact: true });
    expect(await user.inputValue()).to.equal(USER);
    await user.fill('7');
    // The page redraws while the field is being edited.
    await runCommand(
      'update',
      'set',
      'key=a',
      'value=1',
      '--frontend',
      cluster.urls('fe')[0] ?? '',
    );
    await page.waitForSelector('[data-replica=rm-1] .timestamp:has-text(":")');
    await user.blur();
    await until('the page to store the user', () =>
      page.evaluate<true | null>("Object.values(localStorage).includes('7') || null"),
    );
    await page.reload();
    expect(await user.inputValue()).to.equal('7');
  });

  it('shows an update that is made on it at every replica', async () => {
    await ask('set', { key: 'film', value: 'Metropolis' });
    for (const name of ['rm-1', 'rm-2', 'rm-3']) {
      await page.waitForSelector(`[data-replica=${name}] .timestamp:has-text(":")`);
    }
    await page.waitForSelector('text=All have the same state.');
    await ask('get', { key: 'film' });
    expect(await page.textContent('.results li:first-child output')).to.equal('"Metropolis"');
  });

  it('keeps a changed entry of a timestamp readable while its highlight fades', async () => {
    // A canvas blends the layers, and returns any colour as bytes.
    const colours = `(() => {
      const entry = Object.assign(document.createElement('span'), { className: 'moved' });
      document.querySelector('.timestamp').append(entry);
      const [fading] = entry.getAnimations();
      const canvas = new OffscreenCanvas(1, 1).getContext('2d');
      const paint = (...layers) => {
        for (canvas.fillStyle of layers) canvas.fillRect(0, 0, 1, 1);
        return [...canvas.getImageData(0, 0, 1, 1).data];
      };
      const card = getComputedStyle(entry.closest('.card')).backgroundColor;
      return Array.from({ length: 16 }, (_, step) => {
        fading.currentTime = 100 * step;
        const { color, backgroundColor } = getComputedStyle(entry);
        return [paint(color), paint(card, backgroundColor)];
      });
    })()`;
    const lightOf = (bytes: number[]): number =>
      [0.2126, 0.7152, 0.0722].reduce(
        (sum, weight, at) => sum + weight * ((bytes[at] ?? 0) / 255) ** 2.2,
        0.05,
      );
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      for (const pair of await page.evaluate<number[][][]>(colours)) {
        const lights = pair.map(lightOf);
        expect(
          Math.max(...lights) / Math.min(...lights),
          `contrast of ${pair.join(' on ')}`,
        ).to.be.above(4.5);
      }
    }
  });

  it('tells the way of an update that is chosen', async () => {
    await ask('set', { key: 'film', value: 'M' });
    await page.focus('canvas');
    // The last events of an update are those of its second records: the keys go back to it.
    for (let steps = 0; steps < 200 && (await page.$('.way')) === null; steps++) {
      await page.keyboard.press('ArrowLeft');
    }
    await page.waitForSelector('.way :text("accepted by")');
    await page.waitForSelector('.way :text("rm-")');
  });

  it('turns a replica grey that is set offline, and requests go elsewhere', async () => {
    await page.selectOption('[data-replica=rm-2] select', 'OFFLINE');
    await page.waitForSelector('[data-replica=rm-2].gone');
    await ask('set', { key: 'film', value: 'Nosferatu' });
    await page.waitForSelector('.results li:first-child output:text-is("done")');
    await page.selectOption('[data-replica=rm-2] select', 'auto');
    await page.waitForSelector('[data-replica=rm-2]:not(.gone)');
  });

  it('shows a replica that stands still as gone, and one that was killed until it is back', async () => {
    const rm2 = '[data-replica=rm-2]';
    await page.click(`${rm2} button:text("Pause")`);
    await page.waitForSelector(`${rm2}.gone`);
    await ask('set', { key: 'film', value: 'Sunrise' });
    await page.waitForSelector('.results li:first-child output:text-is("done")');
    await page.click(`${rm2} button:text("Resume")`);
    await page.waitForSelector(`${rm2}:not(.gone)`);
    await page.click(`${rm2} button:text("Kill")`);
    await page.waitForSelector(`${rm2}.gone`);
    await page.waitForSelector(`${rm2}:not(.gone)`);
    await page.waitForSelector('text=All have the same state.');
  });

  it('lets a replica fetch what it lacks before it answers, while gossip is off', async () => {
    await page.click('button:text("Switch gossip off")');
    await page.waitForSelector('button:text("Switch gossip on")');
    await ask('set', { key: 'film', value: 'Faust' });
    const lagging = await page.waitForSelector('[data-replica]:has(.lag:text("behind"))');
    const name = await lagging.getAttribute('data-replica');
    const others = ['rm-1', 'rm-2', 'rm-3'].filter((each) => each !== name);
    for (const other of others) {
      await page.selectOption(`[data-replica=${other}] select`, 'OFFLINE');
      await page.waitForSelector(`[data-replica=${other}].gone`);
    }
    await page.selectOption('.operations select', 'get');
    await page.selectOption('[aria-label="consistency"]', 'causal');
    await ask('get', { key: 'film' });
    expect(await page.textContent('.results li:first-child output')).to.equal('"Faust"');
    for (const other of others) await page.selectOption(`[data-replica=${other}] select`, 'auto');
    await page.click('button:text("Switch gossip on")');
    await page.waitForSelector('text=All have the same state.');
  });

  it('cuts a replica off, and connects it again', async () => {
    const rm2 = '[data-replica=rm-2]';
    await page.click(`${rm2} button:text("Cut off")`);
    await page.waitForSelector(`${rm2}.gone`);
    await ask('set', { key: 'film', value: 'Greed' });
    await page.waitForSelector('.results li:first-child output:text-is("done")');
    await page.click(`${rm2} button:text("Connect")`);
    await page.waitForSelector(`${rm2}:not(.gone)`);
    await page.waitForSelector('text=All have the same state.');
  });

  it('shows what users wrote as text', async () => {
    const value =
      '<img src=x onerror="document.title=\'broken\'"><script>document.title="broken"</script>';
    const set = await runCommand(
      'update',
      'set',
      'key=evil',
      `value=${value}`,
      '--frontend',
      cluster.urls('fe')[0] ?? '',
    );
    expect(set.status, set.stderr).to.equal(0);
    await ask('get', { key: 'evil' });
    expect(await page.textContent('.results li:first-child output')).to.equal(
      JSON.stringify(value),
    );
    expect(await page.title()).to.equal('hearsay');
  });

  it('looks inside the replicas only while that tab is open, and shows arguments as text', async () => {
    // Counts the answers, which alone have this key.
    let inspections = 0;
    let statuses = 0;
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => {
        if (payload.includes('omittedOrigins')) inspections++;
        if (payload.includes('lagRecords')) statuses++;
      }),
    );
    const inspectionsAfterTwoStatuses = async (): Promise<number> => {
      const awaited = statuses + 2;
      await until('two statuses', () => statuses >= awaited || null);
      return inspections;
    };
    await page.reload();
    await ask('set', { key: 'inside', value: '<img src=x>' });
    expect(await inspectionsAfterTwoStatuses()).to.equal(0);
    await page.click('.tabs :text("Inside")');
    const newest = page.locator('[aria-label="Inside rm-3"] [data-status=discardable]').first();
    await newest.filter({ hasText: 'set key="inside" value="<img src=x>"' }).waitFor();
    expect(await page.locator('.inside img').count()).to.equal(0);
    await page.click('.tabs :text("Events")');
    const atClosing = await inspectionsAfterTwoStatuses();
    expect(atClosing).to.be.above(0);
    expect(await inspectionsAfterTwoStatuses()).to.equal(atClosing);
  });

  it('is left out with --no-page', async () => {
    const place = ['--name', 'fe-9', '--listen', '127.0.0.1:0', '--service', 'kv'];
    const join = ['--join', (cluster.urls('rm')[0] ?? '').replace('ws://', '')];
    const plain = new HearsayProcess('frontend', ...place, ...join, '--no-page');
    const [, address] = await plain.untilSaid(/is ready at ws:\/\/(\S+)/);
    expect((await fetch(`http://${address}/`)).status).to.equal(404);
    expect((await fetch(`http://${address}/readyz`)).status).to.equal(200);
  });
});
