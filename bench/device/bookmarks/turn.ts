/** One turn of a side in a new profile of Chromium: a first login, a reload without a network, and clicks. */

import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type BrowserContext, chromium } from 'playwright-core';
import { programOf } from '../../../lab/soak/device.js';
import { assert } from '../../../src/base/assert.js';
import { spreadOf } from '../../compare-report.js';
import { type Figures, TimedTab } from '../tab-turn.js';
import { LISTED, ownerOf } from './bookmarks.js';
import type { Side } from './sides.js';

const [RELOADS, CLICKS] = [3, 20];

/** A browser reports only the tasks from 50 ms on. */
const OBSERVER = `globalThis.longestMs = 0;
  new PerformanceObserver((tasks) => {
    for (const { duration } of tasks.getEntries()) longestMs = Math.max(longestMs, duration);
  }).observe({ type: 'longtask' })`;

/** Runs a call of the page's `BookmarksTab`, and times it by the page's clock. */
const timed = <Result>({ page }: TimedTab, call: string): Promise<{ ms: number; result: Result }> =>
  page.evaluate(`(async () => {
    const startMs = performance.now();
    const result = await tab.${call};
    return { ms: performance.now() - startMs, result };
  })()`);

async function opened(tab: TimedTab, url: string | null, rows: number): Promise<number> {
  const call = `open(${JSON.stringify(url)}, '${ownerOf(rows)}')`;
  const { ms, result } = await timed<unknown[]>(tab, call);
  assert(result.length === LISTED, 'the list has its rows');
  return ms;
}

async function logIn(browser: BrowserContext, side: Side, rows: number): Promise<Figures> {
  const tab = await TimedTab.open(browser, side.site);
  await tab.page.evaluate(OBSERVER);
  const [bytes, startMs] = [side.traffic.bytes, performance.now()];
  const firstMs = await opened(tab, side.url, rows);
  await timed(tab, 'download()');
  const wholeMs = performance.now() - startMs;
  await tab.untilAtRest();
  const longestMs = await tab.page.evaluate<number>('longestMs');
  await tab.page.close();
  return {
    [`first login until ${LISTED} rows show, ms`]: firstMs,
    'whole download, ms': wholeMs,
    'whole download, kB': (side.traffic.bytes - bytes) / 1000,
    'its longest task from 50 ms on, ms': longestMs,
  };
}

async function reload(browser: BrowserContext, side: Side, rows: number): Promise<Figures> {
  const reloadsMs: number[] = [];
  let tab: TimedTab | undefined;
  while (reloadsMs.length < RELOADS) {
    await tab?.page.close();
    tab = await TimedTab.open(browser, side.site);
    reloadsMs.push(await opened(tab, null, rows));
  }
  assert(tab !== undefined, 'a tab is open');
  assert((await timed(tab, 'count()')).result === rows, 'the device has all rows');
  const clicksMs: number[] = [];
  while (clicksMs.length < CLICKS)
    clicksMs.push((await timed(tab, `click(${clicksMs.length})`)).ms);
  return {
    'reload until the first answer, offline, ms': spreadOf(reloadsMs).median,
    'click until shown and saved, ms': spreadOf(clicksMs).median,
    'gzipped script, kB': side.site.gzippedBytes / 1000,
  };
}

export async function playTurn(folder: string, side: Side, rows: number): Promise<Figures> {
  const executablePath = programOf('chromium');
  assert(executablePath !== undefined, 'Chromium is on the PATH');
  const profile = mkdtempSync(join(folder, 'profile-'));
  const browser = await chromium.launchPersistentContext(profile, { executablePath });
  try {
    return { ...(await logIn(browser, side, rows)), ...(await reload(browser, side, rows)) };
  } finally {
    await browser.close();
    rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
  }
}
