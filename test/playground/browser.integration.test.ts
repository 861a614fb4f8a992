/** The playground's built file in a real browser, without a server. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import type { Locator, Page } from 'playwright-core';
import { addressOf } from '../../lab/playground/address.js';
import { Player } from '../../lab/playground/player.js';
import { SITUATIONS } from '../../lab/playground/situations.js';
import { STEPS_MAX, Timeline } from '../../lab/playground/timeline.js';
import { ROOT } from '../docs/pages.js';
import { closePages, executablePath, sharedBrowser } from '../tools/page/browser.js';
import { PREDICTIONS, sheetOf } from './solutions.js';

const FILE = join(ROOT, 'dist/src/page/files/playground.html');
const ADDRESS = pathToFileURL(FILE).href;

/** Presses an arrow key, and resolves with the stage's text once Preact has rendered. */
const PRESS = `(async (key) => {
  document.body.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
  await new Promise((resolve) => setTimeout(resolve));
  return document.querySelector('.stage').textContent;
})`;

describe('the playground', () => {
  let page: Page;
  /** Errors, and requests for anything but the file. */
  const complaints: string[] = [];

  before(async function () {
    if (executablePath === undefined) return this.skip();
    page = await (await sharedBrowser()).newPage({ viewport: { width: 1280, height: 720 } });
    page.on('console', (message) => message.type() === 'error' && complaints.push(message.text()));
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on(
      'request',
      (request) => request.url().startsWith(ADDRESS) || complaints.push(request.url()),
    );
    await page.goto(ADDRESS);
  });
  after(closePages);
  afterEach(() => expect(complaints.splice(0)).to.deep.equal([]));

  const sentence = (): Promise<string | null> => page.textContent('.sentence');

  async function follow(fragment: string): Promise<void> {
    await page.evaluate(`new Promise((resolve) => {
      addEventListener('hashchange', () => setTimeout(resolve), { once: true });
      location.hash = ${JSON.stringify(fragment)};
    })`);
  }

  const press = (key: string, times: number): Promise<string[]> =>
    page.evaluate(`(async () => {
      const texts = [];
      while (texts.length < ${times}) texts.push(await ${PRESS}('${key}'));
      return texts;
    })()`);

  /** Presses Tab until the control with this label or text has the focus. */
  async function tabTo(label: string, key = 'Tab'): Promise<void> {
    const focused = `document.activeElement.ariaLabel ?? document.activeElement.textContent`;
    for (let count = 0; (await page.evaluate(focused)) !== label; count++) {
      expect(count, `presses of ${key} until ${label}`).to.be.below(40);
      await page.keyboard.press(key);
    }
  }

  it('has at most 400 kB gzipped', () => {
    expect(gzipSync(readFileSync(FILE)).length).to.be.below(400_000);
  });

  it('begins with one server and six controls', async () => {
    expect(await sentence()).to.include('on one server');
    const controls = page.locator(':is(button, input, select, a, summary, [tabindex]):visible');
    expect(await controls.count()).to.be.within(1, 6);
  });

  for (const { name, title } of SITUATIONS) {
    it(`steps through “${title}” as in Node, and back through the same states`, async () => {
      const { steps } = new Timeline(addressOf(`situation=${name}&end`).plan);
      const [, ...shown] = steps.filter(({ isRoutine }) => !isRoutine);
      await page.getByLabel('Situation').selectOption(name);
      const start = await page.textContent('.stage');
      const forwards = await press('ArrowRight', shown.length);
      for (const [index, step] of shown.entries())
        expect(forwards[index]).to.include(step.sentence);
      const back = await press('ArrowLeft', shown.length);
      expect(back.toReversed()).to.deep.equal([start, ...forwards.slice(0, -1)]);
    });
  }

  it('works by keyboard, and replays the result from its address', async () => {
    await follow('situation=update&event=2&end');
    await tabTo('Link rm-1 to rm-3, open');
    await page.keyboard.press('Enter');
    await tabTo('Hold');
    await page.keyboard.press('Space');
    expect(await sentence()).to.equal('The link between rm-1 and rm-3 holds its messages.');
    await page.keyboard.press('Escape');
    await page.waitForSelector('[aria-label="Link rm-1 to rm-3, held"]:focus', {
      state: 'attached',
    });
    await tabTo('Message update from fe-1 to rm-1');
    await page.keyboard.press('Enter');
    expect(await page.textContent('.details')).to.include('rate 4★');
    await page.keyboard.press('Space');
    await page.waitForSelector('[data-topic=accepts]');
    await page.keyboard.press('Space');
    await tabTo('Kill');
    await page.keyboard.press('Enter');
    expect(await sentence()).to.equal('rm-1 is killed.');

    await page.waitForURL(/actions=2\.hold\.rm-1\.rm-3_\d+\.kill\.rm-1&/);
    const processes = await page.textContent('.processes');
    await page.reload();
    expect([await sentence(), await page.textContent('.processes')]).to.deep.equal([
      'rm-1 is killed.',
      processes,
    ]);
  });

  it('drops a message by keyboard', async () => {
    await follow('situation=update&event=2&end');
    await tabTo('Message update from fe-1 to rm-1');
    await page.keyboard.press('Enter');
    await tabTo('Drop this message');
    await page.keyboard.press('Enter');
    expect(await sentence()).to.equal('The message “update” from fe-1 to rm-1 is lost.');
    expect(await page.locator('.diagram .arrow.lost').count()).to.equal(1);
  });

  it('judges a prediction that is typed, and then offers another variant', async () => {
    const link = 'exercise=merge&variant=3&end';
    await follow(link);
    await page.locator('.task input').first().focus();
    const right = PREDICTIONS['merge']?.(sheetOf(new Player(link))) ?? [];
    for (const count of right)
      await page.keyboard.type(`${count}`).then(() => page.keyboard.press('Tab'));
    await page.keyboard.press('Enter');
    expect(await page.textContent('.verdict')).to.match(/^Right/);
    await page.waitForURL(new RegExp(`answer=${right.join('.')}&`));
    await tabTo('Another variant');
    await page.keyboard.press('Enter');
    expect(await page.locator('.task input:enabled').first().inputValue()).to.equal('');
    await page.waitForURL(/variant=\d+&event/);
    await page.goBack();
    await page.waitForSelector('.task[data-state=solved]');
  });

  it('judges a goal that is reached by keyboard', async () => {
    await follow('exercise=wait&variant=3&end');
    const use = async (target: Locator, key = 'Enter'): Promise<void> => {
      await target.press(key);
      await page.getByRole('button', { name: 'Skip' }).press('Enter');
    };
    const bob = page.getByRole('region', { name: 'Bob' });
    await use(page.getByLabel('Gossip is on'), 'Space');
    await use(bob.getByText('3★'));
    await page.getByLabel('Link Bob to fe-2').press('Enter');
    await use(page.getByRole('button', { name: 'Cut', exact: true }));
    expect(await page.textContent('.verdict')).to.include('used 3 of 6 actions');
    await use(bob.getByRole('button', { name: 'Read' }));
    expect(await page.textContent('.verdict')).to.include('Solved');
    expect(await sentence()).to.include('waits: the query needs');
  });

  it('takes a step back after 200 steps within 0.3 s', async () => {
    const ratings = Array.from({ length: 20 }, (_, index) => `${index * 14}.rate.Ann.3`);
    await follow(`situation=free&actions=${ratings.join('_')}&event=280&end`);
    const [, position] = /Step (\d+)/.exec((await page.textContent('.count')) ?? '') ?? [];
    expect(Number(position)).to.be.at.least(200);
    // The fastest of three, because other tests share the cores.
    const timesMs: number[] = await page.evaluate(`(async () => {
      const times = [];
      while (times.length < 3) {
        const began = performance.now();
        await ${PRESS}('ArrowLeft');
        await new Promise(requestAnimationFrame);
        times.push(performance.now() - began);
      }
      return times;
    })()`);
    expect(await page.textContent('.count')).to.equal(`Step ${Number(position) - 3}`);
    expect(Math.min(...timesMs)).to.be.below(300);
  });

  it('says that a run is full at its last step', async () => {
    await follow(`situation=free&event=${STEPS_MAX}&end`);
    await press('ArrowRight', 1);
    expect(await page.textContent('[role=alert]')).to.include('This run is full');
  });

  it('shows the text of a damaged link as text, and fits a phone', async () => {
    await page.setViewportSize({ width: 360, height: 740 });
    await follow('situation=<b>gone</b>&end');
    expect(await page.textContent('[role=alert]')).to.include(
      'there is no situation "<b>gone</b>"',
    );
    expect(await page.evaluate('document.documentElement.scrollWidth')).to.equal(360);
  });

  it('keeps the sentence and Next in view on a phone, down to the last button', async () => {
    await follow('situation=free&end');
    await page.getByRole('button', { name: 'Kill' }).last().click();
    expect(await page.evaluate('scrollY')).to.be.above(740);
    for (const selector of ['.sentence', '.transport .main']) {
      const { y = -1, height = 0 } = (await page.locator(selector).boundingBox()) ?? {};
      expect(y, selector).to.be.within(0, 740 - height);
    }
  });
});
