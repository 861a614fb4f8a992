/**
 * Measures rows on a device in Chromium, beside Triplit in alternating turns. bench/README.md gives the method.
 * Usage: `node dist/bench/device/device-main.js ROWS TURNS [FOLDER_WITH_TRIPLIT]`. With 0 turns, it measures only edits.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BrowserContext, chromium } from 'playwright-core';
import { call, TabSite, TRACKER_SCRIPT } from '../../lab/device/tab-site.js';
import { COMMENTS_AN_ISSUE } from '../../lab/device/tracker.js';
import { programOf } from '../../lab/soak/device.js';
import { assert } from '../../src/base/assert.js';
import type { Client } from '../../src/client/api.js';
import { connect } from '../../src/client/connect.js';
import { wholeNumber } from '../../src/platform/flags/values.js';
import { spreadOf } from '../compare-report.js';
import { startServeCluster } from '../serve-cluster.js';
import { markdownOf, rounded } from '../table.js';
import { compareEditCosts, WORKSPACES } from './edit-cost.js';
import { type Figures, NOWHERE, playTurn, type Side, TimedTab } from './tab-turn.js';
import { startTriplit } from './triplit.js';

const FILL_ISSUES = 100;
const MISSED_EDITS = 100;
const PENDING_UPDATES = 1000;

const rows = wholeNumber(500, 100_000).parse(process.argv[2] ?? '5000', 'ROWS');
const turns = wholeNumber(0, 100).parse(process.argv[3] ?? '3', 'TURNS');
const triplitFolder = process.argv[4];
const issues = FILL_ISSUES * Math.round(rows / (1 + COMMENTS_AN_ISSUE) / FILL_ISSUES);
const folder = mkdtempSync(join(tmpdir(), 'hearsay-device-'));

const print = (table: string[][]): void =>
  void process.stdout.write(`${markdownOf(table).join('\n')}\n\n`);

async function compare(browser: BrowserContext, sides: readonly Side[]): Promise<void> {
  const results = sides.map((): Figures[] => []);
  for (let turn = 0; turn < turns; turn++)
    for (const [at, side] of sides.entries())
      results[at]?.push(await playTurn(browser, side, `turn ${turn}`, issues));
  const medianOf = (all: Figures[], title: string): string =>
    rounded(spreadOf(all.map((figures) => figures[title] ?? Number.NaN)).median);
  const titles = Object.keys(results[0]?.[0] ?? {});
  print([
    [`${rounded(rows)} rows`, ...sides.map(({ title }) => title)],
    ...titles.map((title) => [title, ...results.map((all) => medianOf(all, title))]),
  ]);
}

/** Continues with the storage of the first turn. */
async function measureAbsence(browser: BrowserContext, side: Side, writer: Client): Promise<void> {
  const votes = (count: number) =>
    Array.from({ length: count }, (_, n) => ({ id: `i${(n * 7) % issues}` }));
  for (const vote of votes(MISSED_EDITS)) await writer.update('vote', { ws: 'w', ...vote });
  const back = await TimedTab.open(browser, side.site);
  await call(back.page, 'open', side.urls, 'turn 0');
  await call(back.page, 'until', issues, MISSED_EDITS);
  const { bytes } = back;
  await back.closeAtRest();

  const offline = await TimedTab.open(browser, side.site);
  await call(offline.page, 'open', NOWHERE, 'turn 0');
  await call(offline.page, 'update', 'vote', votes(PENDING_UPDATES));
  await offline.closeAtRest();
  const again = await TimedTab.open(browser, side.site);
  const { cpuMs } = await again.time(async () => {
    await call(again.page, 'open', NOWHERE, 'turn 0');
    await call(again.page, 'until', issues, MISSED_EDITS + PENDING_UPDATES);
  });
  print([
    [`${rounded(rows)} rows`, side.title],
    [`connecting after ${MISSED_EDITS} missed edits, kB`, rounded(bytes / 1000)],
    [`start with ${PENDING_UPDATES} pending updates, the page's CPU, ms`, rounded(cpuMs)],
  ]);
}

async function measureInChromium(sides: Side[], writer: Client): Promise<void> {
  const executablePath = programOf('chromium');
  assert(executablePath !== undefined, 'Chromium is on the PATH');
  if (triplitFolder !== undefined) sides.push(await startTriplit(triplitFolder, folder, issues));
  const browser = await chromium.launchPersistentContext(join(folder, 'profile'), {
    executablePath,
  });
  try {
    await compare(browser, sides);
    await measureAbsence(browser, sides[0] as Side, writer);
  } finally {
    await browser.close();
  }
}

const service = fileURLToPath(new URL('tracker-service.js', import.meta.url));
const site = await TabSite.start(TRACKER_SCRIPT);
const cluster = await startServeCluster(folder, turns === 0 ? 3 : 1, 'off', service);
const { allFrontends: urls, processes } = cluster;
const own: Side = { title: 'hearsay', site, urls, processes, stop: () => cluster.kill() };
const sides = [own];
try {
  const writer = await connect(urls, { user: 'bob', timeoutMs: 60_000 });
  for (const ws of turns > 0 ? ['w'] : Object.values(WORKSPACES))
    for (let from = 0; from < issues; from += FILL_ISSUES)
      await writer.update('fill', { ws, from, count: FILL_ISSUES });
  if (turns > 0) await measureInChromium(sides, writer);
  else print(await compareEditCosts(own, writer, folder));
} catch (error) {
  console.error(error);
  process.exitCode = 1;
}
await Promise.all(sides.map((side) => side.stop()));
rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
// The writer would keep reconnecting.
process.exit();
