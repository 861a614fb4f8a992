/**
 * Measures a device's CPU time to fill, reopen and drain a short and a long queue, in Node and in Chromium.
 * bench/README.md gives the method. Usage: `node dist/bench/device/queue-main.js`.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';
import { TabSite } from '../../lab/device/tab-site.js';
import { programOf } from '../../lab/soak/device.js';
import { assert } from '../../src/base/assert.js';
import { onDevice } from '../../src/device-node.js';
import { defineService } from '../../src/index.js';
import { openStore } from '../../src/offline-node.js';
import { startServeCluster } from '../serve-cluster.js';
import { markdownOf, rounded } from '../table.js';
import { newQueueTab, type QueueTab } from './queue-tab.js';
import { NOWHERE, TimedTab } from './tab-turn.js';

const [SHORT, LONG] = [1000, 10_000];

const SCRIPT = `
  import { defineService } from 'hearsay';
  import { onDevice } from 'hearsay/device';
  import { openStore } from 'hearsay/offline';
  import { newQueueTab } from './dist/bench/device/queue-tab.js';
  globalThis.tab = newQueueTab({ defineService, onDevice, openStore });`;

/** Calls a method of the tab, and resolves with its CPU time in ms. */
type Call = <Name extends keyof QueueTab>(
  name: Name,
  ...given: Parameters<QueueTab[Name]>
) => Promise<number>;

async function costsOf(call: Call, ws: string, updates: number): Promise<number[]> {
  const open = (urls: readonly string[]) => call('open', urls, join(folder, ws), ws);
  const reopen = (urls: readonly string[]) => call('close').then(() => open(urls));
  await open(cluster.frontends);
  await reopen(NOWHERE);
  const costs = [
    await call('fill', ws, updates),
    await reopen(NOWHERE),
    (await reopen(cluster.frontends)) + (await call('drain')),
  ];
  await call('close');
  return costs;
}

async function linesOf(runtime: string, call: Call): Promise<string[][]> {
  await costsOf(call, `${runtime}-warm`, 2 * SHORT);
  const short = await costsOf(call, `${runtime}-short`, SHORT);
  const long = await costsOf(call, `${runtime}-long`, LONG);
  return ['fill', 'reopen', 'reopen and drain'].map((phase, at) => {
    const [shortMs = 0, longMs = 0] = [short[at], long[at]];
    return [`${runtime}: ${phase}`, ...[shortMs, longMs, longMs / shortMs].map(rounded)];
  });
}

function inNode(): Promise<string[][]> {
  const tab = newQueueTab({ defineService, onDevice, openStore });
  return linesOf('Node', async (name, ...given) => {
    const before = process.cpuUsage();
    await Reflect.apply(tab[name], tab, given);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1000;
  });
}

async function inChromium(): Promise<string[][]> {
  const executablePath = programOf('chromium');
  assert(executablePath !== undefined, 'Chromium is on the PATH');
  await using browser = await chromium.launchPersistentContext(join(folder, 'profile'), {
    executablePath,
  });
  const site = await TabSite.start(SCRIPT);
  const tab = await TimedTab.open(browser, site).finally(() => site.close());
  return await linesOf('Chromium', async (name, ...given) => {
    const work = () => tab.page.evaluate(`tab.${name}(...${JSON.stringify(given)})`);
    return (await tab.time(work)).cpuMs;
  });
}

const folder = mkdtempSync(join(tmpdir(), 'hearsay-queue-'));
const service = fileURLToPath(new URL('reports-service.js', import.meta.url));
const cluster = await startServeCluster(join(folder, 'data'), 1, 'off', service);
try {
  const heading = [
    'CPU time, ms',
    `${rounded(SHORT)} updates`,
    `${rounded(LONG)} updates`,
    'ratio',
  ];
  const table = [heading, ...(await inNode()), ...(await inChromium())];
  process.stdout.write(`${markdownOf(table).join('\n')}\n`);
} finally {
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
