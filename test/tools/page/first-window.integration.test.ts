/** What a new user meets on the page of `./launch.sh 2 4`, in a window of 1280 by 720 pixels. */

import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { HearsayProcess, until } from '../cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

const NEWEST = '.results li:first-child';

describe('the first window of the page', () => {
  let cluster: HearsayProcess;
  let page: Page;

  before(async function () {
    if (executablePath === undefined) return this.skip();
    cluster = new HearsayProcess('up', '2', '4', '--ephemeral', '--no-client');
    await cluster.untilSaid(/^ready$/m);
  });

  after(async () => {
    await closePages();
    await HearsayProcess.endAll();
  });

  beforeEach(async () => {
    page = await (await sharedBrowser()).newPage({ viewport: { width: 1280, height: 720 } });
    await page.goto((cluster.urls('fe')[0] ?? '').replace('ws:', 'http:'));
    await page.waitForSelector('[data-replica=rm-4]');
    await untilField('film', 'Toy Story (1995)');
  });

  afterEach(() => page?.close());

  async function untilField(name: string, text: string): Promise<void> {
    await until(
      `${name} to be ${text}`,
      async () => (await page.inputValue(`[name=${name}]`)) === text || null,
    );
  }

  it('runs the examples without typing, and shows form, answer, diagram and replicas at once', async () => {
    await page.click('text=Run query');
    expect(await page.textContent(`${NEWEST} output`)).to.include('"mean"');
    await page.selectOption('.operations select', 'rate');
    await page.click('text=Run update');
    await page.waitForSelector(`${NEWEST} output:text-is("done")`);
    for (const part of ['.operations form', NEWEST, 'canvas', '.tabs', '.replicas']) {
      const { y = NaN, height = NaN } = (await page.locator(part).boundingBox()) ?? {};
      expect([y >= 0, y + height <= 720], part).to.deep.equal([true, true]);
    }
  });

  it('chooses a film by its title, with the keyboard or the mouse', async () => {
    await page.selectOption('.operations select', 'movie');
    for (const choose of [
      async () => {
        await page.keyboard.press('ArrowDown');
        await page.keyboard.press('Enter');
      },
      () => page.click('[role=option]:nth-child(2)'),
    ]) {
      await page.fill('[name=film]', 'the');
      const title = (await page.textContent('[role=option]:nth-child(2)')) ?? '';
      await choose();
      await untilField('film', title);
      await page.click('text=Run query');
      expect(await page.textContent(`${NEWEST} output`)).to.include(JSON.stringify(title));
    }
  });

  it('keeps no earlier film if the title is unknown, and finds the title of a number', async () => {
    await page.fill('[name=film]', 'qqqq');
    await page.waitForSelector('text=No film has these words');
    expect(await page.inputValue('[name=movieId]')).to.equal('');
    await page.fill('[name=movieId]', '1');
    await untilField('film', 'Toy Story (1995)');
  });
});
