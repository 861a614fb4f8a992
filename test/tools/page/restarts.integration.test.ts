/** The demo after several kills: dependencies, the numbers of the starts, and the words for faults. The tests run in order. */

import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { executablePath } from './browser.js';
import { PackedPage, SCREENS } from './packed-page.js';

const REPLICAS = ['rm-1', 'rm-2', 'rm-3'];
const LAPTOP = { width: 1280, height: 800 };

describe('the demo after several kills', () => {
  let site: PackedPage;
  let operator: BackupClient;
  let page: Page;
  let ratings = 0;

  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const shows = (replica: string, status: string) =>
    page.waitForSelector(`[data-replica=${replica}] .status:text-is("${status}")`);
  /** Maps the elements of a selector in the page. `how` is the source of a function. */
  const mapAll = <Item>(selector: string, how: string) =>
    page.evaluate<Item[]>(`[...document.querySelectorAll('${selector}')].map(${how})`);
  const columns = () =>
    mapAll<string>(
      '[aria-label="Inside rm-1"] th[title]',
      '(each) => each.title + each.textContent',
    );

  async function rate(): Promise<void> {
    await page.selectOption('.operations select', 'rate');
    const movieId = String(++ratings);
    // The form may still fill in its own first value.
    await until(`the film ${movieId} in the form`, async () => {
      await page.fill('[name=movieId]', movieId);
      return (await page.inputValue('[name=movieId]')) === movieId;
    });
    await press('Run update');
    await page
      .locator('.results li', { hasText: `movieId=${ratings} ` })
      .getByText('done')
      .waitFor();
  }

  /** Returns once no timestamp names the killed start. */
  async function kill(name: string): Promise<void> {
    const { origin } = (await operator.status()).members.find((each) => each.name === name) ?? {};
    await operator.control(name, 'kill');
    await until(
      `the end of ${origin}`,
      async () => {
        const { members } = await operator.status();
        return members.every(
          (each) => each.valueTS && each.origin !== origin && !(`${origin}` in each.valueTS),
        );
      },
      undefined,
      120_000,
    );
  }

  before(async function () {
    if (executablePath === undefined) return this.skip();
    site = new PackedPage();
    await site.start('1', '3');
    operator = await site.connect('7');
    page = await site.open(LAPTOP);
    await rate();
    for (const name of REPLICAS) {
      await rate();
      await kill(name);
      await rate();
    }
  });

  after(async () => {
    if (page !== undefined) await site.leave(page);
    await site?.close();
  });

  for (const [screen, viewport] of Object.entries({ laptop: LAPTOP, phone: SCREENS.phone })) {
    it(`shows on a ${screen} that each rating depends on all earlier ratings`, async () => {
      await page.setViewportSize(viewport);
      await press('Events');
      await page.focus('canvas');
      await page.keyboard.press('Escape');
      const counts = new Set<number>();
      await until(
        'the first rating',
        async () => {
          await page.evaluate("document.querySelector('canvas').focus()");
          await page.keyboard.press('ArrowLeft');
          const [, count] =
            /depends on(no|\d+) /.exec((await page.textContent('.gossip footer')) ?? '') ?? [];
          if (count !== undefined) counts.add(Number(count) || 0);
          return count === 'no';
        },
        0,
        120_000,
      );
      expect([...counts]).to.deep.equal([6, 5, 4, 3, 2, 1, 0]);
    });
  }

  it('shows the same order inside each replica', async () => {
    await press('Inside the replicas');
    for (const name of REPLICAS) {
      const inside = page.getByLabel(`Inside ${name}`);
      await inside.getByText(`movieId=${ratings} `).first().waitFor();
      const labels = await inside.locator('thead th[title]').allTextContents();
      const records = await mapAll<{ name: string[]; counts: number[]; rating: number }>(
        `[aria-label="Inside ${name}"] tr.dependent`,
        `(row) => ({
          name: row.querySelector('b').textContent.split(':'),
          counts: [...row.querySelectorAll('td')].map((cell) => Number(cell.textContent)),
          rating: Number(/movieId=([0-9]+)/.exec(row.nextElementSibling.textContent)[1]),
        })`,
      );
      const logged = [...new Set(records.map(({ rating }) => rating))].sort(
        (one, other) => one - other,
      );
      for (const { counts, rating } of records) {
        const covered = records.filter(
          ({ name: [label = '', seq] }) => (counts[labels.indexOf(label)] ?? 0) >= Number(seq),
        );
        expect(
          [...new Set(covered.map((each) => each.rating))],
          `rating ${rating} at ${name}`,
        ).to.have.members(logged.filter((earlier) => earlier < rating));
      }
    }
  });

  it('keeps all replicas side by side, and the numbers of their starts through a reload', async () => {
    await page.setViewportSize(LAPTOP);
    // A start without a record leaves no trace in the timestamps.
    for (const _ of [1, 2]) {
      await kill('rm-1');
      await shows('rm-1', 'ACTIVE');
    }
    await until('the fourth start', async () => (await columns()).join().includes('rm-1~4'));
    const before = await columns();
    const tops = await mapAll('.inspection', '(each) => each.getBoundingClientRect().top');
    expect(new Set(tops).size).to.equal(1);
    await page.reload();
    await page.getByLabel('Inside rm-3').waitFor();
    await page.getByLabel('Inside rm-1').waitFor();
    expect(before).to.include.members(await columns());
  });

  it('names the fault of an unreachable replica', async () => {
    await page.setViewportSize(SCREENS.phone);
    for (const [fault, status, remedy] of [
      ['pause', 'PAUSED', 'resume'],
      ['cut-off', 'CUT OFF', 'connect'],
      ['stop', 'STOPPED', 'start'],
      ['kill', 'RESTARTING', 'look'],
    ] as const) {
      await operator.control('rm-3', fault);
      await shows('rm-3', status);
      await until('the remedy', () => operator.control('rm-3', remedy).then(Boolean, () => false));
      await shows('rm-3', 'ACTIVE');
    }
  });
});
