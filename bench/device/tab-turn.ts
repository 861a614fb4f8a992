/** One turn of a side in Chromium: a first download, a start without a network, and filtered lists. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { BrowserContext, Page } from 'playwright-core';
import { call, type TabSite } from '../../lab/device/tab-site.js';
import { STATUSES } from '../../lab/device/tracker.js';
import { assert } from '../../src/base/assert.js';
import { type BenchProcess, cpuSecondsOf } from '../figures.js';

export interface Side {
  readonly title: string;
  readonly site: TabSite;
  readonly urls: readonly string[];
  readonly processes: readonly BenchProcess[];
  stop(): Promise<void>;
}

/** By the title of a row of the report. */
export type Figures = Record<string, number>;

export const NOWHERE = ['ws://127.0.0.1:1'];

const LISTS = 20;

/** A tab may still write after it has shown its rows. It is at rest once it uses little of such a period. */
const REST_MS = 1000;
const RESTING_CPU_MS = 10;

export const cpuMsOf = (processes: readonly BenchProcess[]): number =>
  1000 * cpuSecondsOf(processes).reduce((sum, seconds) => sum + seconds, 0);

type Metrics = () => Promise<{ metrics: { name: string; value: number }[] }>;

/** A tab with a clock of its thread's CPU time, which other programs on the machine do not distort. */
export class TimedTab {
  readonly page: Page;
  /** The payload of all WebSocket frames, in both directions. */
  bytes = 0;
  readonly #metrics: Metrics;

  static async open(browser: BrowserContext, site: TabSite): Promise<TimedTab> {
    const page = await site.newTab(browser);
    const session = await browser.newCDPSession(page);
    await session.send('Performance.enable', { timeDomain: 'threadTicks' });
    return new TimedTab(page, () => session.send('Performance.getMetrics'));
  }

  private constructor(page: Page, metrics: Metrics) {
    this.page = page;
    this.#metrics = metrics;
    const count = ({ payload }: { payload: string | Buffer }): void =>
      void (this.bytes += Buffer.byteLength(payload));
    page.on('websocket', (socket) => socket.on('framesent', count).on('framereceived', count));
  }

  async time(work: () => Promise<unknown>): Promise<{ cpuMs: number; wallMs: number }> {
    const [cpuMs, startMs] = [await this.#cpuMs(), performance.now()];
    await work();
    return { wallMs: performance.now() - startMs, cpuMs: (await this.#cpuMs()) - cpuMs };
  }

  async untilAtRest(): Promise<void> {
    while ((await this.time(() => sleep(REST_MS))).cpuMs > RESTING_CPU_MS);
  }

  async closeAtRest(): Promise<void> {
    await this.untilAtRest();
    await call(this.page, 'close');
    await this.page.close();
  }

  async #cpuMs(): Promise<number> {
    const { metrics } = await this.#metrics();
    return 1000 * (metrics.find(({ name }) => name === 'ThreadTime')?.value ?? 0);
  }
}

export async function playTurn(
  browser: BrowserContext,
  { site, urls, processes }: Side,
  storage: string,
  issues: number,
): Promise<Figures> {
  const start = async ({ page }: TimedTab, where: readonly string[]): Promise<void> => {
    await call(page, 'open', where, storage);
    await call(page, 'until', issues);
  };
  const first = await TimedTab.open(browser, site);
  const serversBefore = cpuMsOf(processes);
  const download = await first.time(() => start(first, urls));
  const serversMs = cpuMsOf(processes) - serversBefore;
  await first.closeAtRest();

  const second = await TimedTab.open(browser, site);
  const reopening = await second.time(() => start(second, NOWHERE));
  const filters = Array.from({ length: LISTS }, (_, n) => [
    STATUSES[n % STATUSES.length],
    `user${n}`,
  ]);
  const lists = await second.time(async () => {
    const rows = await second.page.evaluate<number>(`(async () => {
      let rows = 0;
      for (const filter of ${JSON.stringify(filters)}) rows += await tab.list(...filter);
      return rows;
    })()`);
    assert(rows === LISTS * Math.min(50, issues / 100), 'each list has its rows');
  });
  await second.closeAtRest();
  return {
    'first download, ms': download.wallMs,
    "first download, the page's CPU, ms": download.cpuMs,
    "first download, the servers' CPU, ms": serversMs,
    'first download, kB': first.bytes / 1000,
    'start without a network, ms': reopening.wallMs,
    "start without a network, the page's CPU, ms": reopening.cpuMs,
    "filtered list, the page's CPU, ms": lists.cpuMs / LISTS,
    'gzipped script, kB': site.gzippedBytes / 1000,
  };
}
