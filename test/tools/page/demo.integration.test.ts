/** The demo and its playground show the lesson: who is behind, and who is equal. The tests run in order. */

import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { executablePath } from './browser.js';
import { PackedPage, SCREENS } from './packed-page.js';

describe('the demo', () => {
  let site: PackedPage;
  let other: BackupClient;
  let page: Page;

  const sees = (selector: string, hasText: string | RegExp) =>
    page.locator(selector, { hasText }).first().waitFor();
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const fault = (replica: string, name: string) =>
    page.locator(`[data-replica=${replica}] button:text-is("${name}")`).dblclick({ delay: 100 });
  const rate = () => other.update('rate', { movieId: 1, rating: 4 });

  /** Waits until all three elements have the same text, which matches the pattern. */
  async function allShow(selector: string, pattern: RegExp): Promise<void> {
    await until(`equal texts in ${selector}`, async () => {
      const texts = await page.locator(selector).allTextContents();
      const [first = '', ...rest] = texts.map((text) => text.replace(/^rm-\d(?=order|rm-)/, ''));
      return rest.length === 2 && pattern.test(first) && rest.every((text) => text === first);
    });
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    site = new PackedPage();
    await site.start('1', '3');
    other = await site.connect('7');
  });

  after(() => site?.close());

  afterEach(() => site.leave(page));

  for (const [screen, viewport] of Object.entries(SCREENS)) {
    describe(`on a ${screen}`, () => {
      beforeEach(async () => {
        page = await site.open(viewport);
        await page.waitForSelector('[data-replica=rm-3] button');
      });

      it('shows a replica that is cut off as behind, until it is connected', async () => {
        await fault('rm-3', 'Cut off');
        await page.waitForSelector('[data-replica=rm-3].gone');
        await rate();
        await button('Inside the replicas').click();
        const behind = page.locator(
          '[aria-label="Inside rm-3"] tr:has-text("replica timestamp") mark',
        );
        await behind.first().scrollIntoViewIfNeeded();
        await fault('rm-3', 'Connect');
        await behind.first().waitFor({ state: 'detached' });
      });

      it('gives equal replicas equal timestamps after a restart, and numbers the starts', async () => {
        // Of two replicas, each accepts every update.
        await other.setStatus('rm-3', 'OFFLINE');
        await page.waitForSelector('[data-replica=rm-3].gone');
        await rate();
        await fault('rm-2', 'Stop');
        await page.waitForSelector('[data-replica=rm-2].gone');
        await until('the start', () =>
          other.control('rm-2', 'start').then(
            () => true,
            () => false,
          ),
        );
        await until('the end of the earlier start', async () => {
          const { members } = await other.status();
          return members.every(
            ({ valueTS }) => valueTS && !Object.keys(valueTS).join().includes('rm-2'),
          );
        });
        await until('a record of the new start', async () => {
          await rate();
          return Object.keys((await other.status()).members[1]?.valueTS ?? {})
            .join()
            .includes('rm-2');
        });
        await other.setStatus('rm-3', 'auto');
        await page.reload();
        await allShow('.timestamp', /rm-2~1:[1-9].*rm-2~2:[1-9]/);
        await button('Inside the replicas').click();
        await allShow('.inspection thead', /rm-2~1rm-2~2/);
        await allShow('.inspection tr:has-text("value timestamp")', /[1-9]/);
      });

      it('takes the best film at an early Enter, and sends nothing without a film', async () => {
        await page.selectOption('.operations select', 'rate');
        await page.fill('[name=film]', 'no such film anywhere');
        await page.keyboard.press('Enter');
        await sees('.film .problem', 'No film');
        await page.keyboard.press('Enter');
        await page.fill('[name=film]', 'casablanca');
        await page.keyboard.press('Enter');
        await until('the film', async () =>
          (await page.inputValue('[name=film]')).startsWith('Casablanca'),
        );
        await page.keyboard.press('Enter');
        await sees('.results output', 'done');
        expect(await page.locator('.results li').count()).to.equal(1);
      });

      it("closes the list of films at Escape, names each answer's user, and keeps a row's film", async () => {
        await page.selectOption('.operations select', 'rate');
        await page.fill('[name=film]', 'casablanca');
        await page.waitForSelector('#films');
        await page.keyboard.press('Escape');
        expect(await page.isVisible('#films')).to.equal(false);
        await page.keyboard.press('Enter');
        await sees('.results output', 'done');
        await page.getByLabel('user', { exact: true }).fill('8');
        await page.keyboard.press('Tab');
        await page.selectOption('.operations select', 'search');
        await page.waitForSelector('[data-replica=rm-3] button');
        await button('Run query').click();
        await sees('.answer', 'as user 8');
        expect(await page.locator('.results .asker').allTextContents()).to.deep.equal([
          'as user 8',
          'as user 1',
        ]);

        await page.locator('.answer').getByLabel('Fill the form').first().click();
        await page.selectOption('.operations select', 'movie');
        const film = await page.inputValue('[name=movieId]');
        await page.fill('[name=movieId]', '912');
        await page.selectOption('.operations select', 'rate');
        expect(await page.inputValue('[name=movieId]')).to.equal(film);
      });

      it('unlocks a wrong answer at Reset, and leads back from the playground', async () => {
        await page.goto(`${page.url()}playground.html#exercise=copies&variant=1&end`);
        await button('Stored on 3 disks').click();
        await sees('.verdict', 'asks a third only if one of the two is slow');
        await button('Reset').click();
        expect(await page.locator('.options button:enabled').count()).to.equal(4);
        await page.getByRole('link', { name: 'Demo' }).click();
        await sees('.gossip footer', 'a third if one is slow');
      });

      it('scrolls to the event that the arrow keys select', async () => {
        for (const _ of [1, 2, 3]) await rate();
        // The selection has the only ring of this size.
        await page.evaluate(`const { arc } = CanvasRenderingContext2D.prototype;
          CanvasRenderingContext2D.prototype.arc = function (x, y, radius, ...rest) {
            if (radius === 9) window.ringX = x;
            arc.call(this, x, y, radius, ...rest);
          }; 0`);
        await page.focus('canvas');
        for (const _ of [1, 2, 3, 4]) await page.keyboard.press('+');
        for (const key of ['ArrowLeft', 'ArrowRight']) {
          for (let steps = 0; steps < 40; steps++) await page.keyboard.press(key);
          await page.evaluate(
            'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))',
          );
          const { width = 0 } = (await page.locator('canvas').boundingBox()) ?? {};
          expect(await page.evaluate('window.ringX'), key).to.be.within(52, width);
        }
      });

      it('shows no replica as active without a connection, until that returns', async () => {
        site.cable.cut();
        await allShow('[data-replica] .status', /^UNKNOWN$/);
        await sees('[role=alert]', 'no connection');
        expect(await page.innerText('.replicas')).not.to.match(/same state|primary|Kill/);
        site.cable.mend();
        await page.waitForSelector('.status.unknown', { state: 'detached' });
      });

      it('goes back to the lesson before, explains with numbers, and remembers solved exercises', async () => {
        await page.click('text=Playground');
        const situation = page.getByLabel('Situation');
        expect(await button('Back').isDisabled()).to.equal(true);
        await situation.selectOption({ index: 1 });
        await button('Back').click();
        await page.waitForSelector('[data-kind=lesson]');
        await button('Next').dblclick();
        await sees('.count', /^Step 1 of/);

        const exercise = page.url().replace(/#.*|$/, '#exercise=merge&variant=3&end');
        const answer = async (counts: readonly string[]): Promise<string> => {
          await page.goto(exercise);
          for (const [at, count] of counts.entries())
            await page.locator('.task input:enabled').nth(at).fill(count);
          await button('Check').dblclick();
          await page.waitForURL(/answer=/);
          return page.innerText('.verdict');
        };
        const verdict = await answer(['99', '99', '99']);
        expect(verdict).to.match(/^Wrong.* has \[\d,\d,\d\], and rm-\d has \[\d,\d,\d\]/);
        expect(await answer(verdict.match(/(?<== )\d+/g) ?? [])).to.match(/^Right/);
        await button('Next exercise').dblclick();
        await page.waitForURL(/exercise=concurrent/);
        await page.reload();
        expect(await situation.locator('option:has-text("✓")').allTextContents()).to.deep.equal([
          'E2. Merge two timestamps ✓',
        ]);
      });
    });
  }

  describe('whose cluster has stopped', () => {
    it('does not stay green', async () => {
      page = await site.open(SCREENS.desktop);
      await sees('.replicas', 'have the same state');
      await site.stopCluster();
      await allShow('[data-replica] .status', /^UNKNOWN$/);
    });
  });
});
