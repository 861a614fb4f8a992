/**
 * Measures a device's CPU time for a short and a long queue of updates that rest on predictions, with many open scopes.
 * bench/README.md gives the method. Usage: `node dist/bench/device/predictions-main.js`.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { OPEN } from '../../lab/chaos/conditions.js';
import { Proxy } from '../../lab/chaos/proxy.js';
import { until } from '../../lab/processes/until.js';
import { assert } from '../../src/base/assert.js';
import { onDevice } from 'hearsay/device';
import { connect } from '../../src/index.js';
import { openStore, type Store } from 'hearsay/offline';
import { startServeCluster } from '../serve-cluster.js';
import { markdownOf, rounded } from '../table.js';
import { service } from './invoices-service.js';

const [SCOPES, SHORT, LONG] = [100, 200, 2000];
const PHASES = [
  'fill',
  'reopen',
  'reopen and drain',
  'the same, if a tenth of the numbers are taken',
];

async function cpuMsOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

async function costsOf(name: string, updates: number, takenShops: number): Promise<number[]> {
  const shops = Array.from({ length: SCOPES }, (_, at) => `open-${name}-${at}`);
  let store: Store | undefined;
  async function reopen(urls: readonly string[]): Promise<void> {
    await store?.close();
    const opened: Store = await openStore(urls, {
      storage: join(folder, name),
      user: 'ann',
      device: onDevice(service),
    });
    const queries = shops.map((shop) => opened.query('latest', { shop, limit: 5 }));
    for (const readable of [opened.status, ...queries]) readable.subscribe(() => {});
    await until('the rows', async () => queries.every((query) => query.get().value !== undefined));
    store = opened;
  }
  async function fill(): Promise<void> {
    for (let at = 0; at < updates / 2; at++) {
      const [shop, tag] = [shops[at % SCOPES], `t${at}`];
      await store?.update('write', { shop, tag });
      await store?.update('pay', { shop, tag, n: Math.floor(at / SCOPES) + 1 });
    }
  }
  async function drain(): Promise<void> {
    await reopen(cluster.frontends);
    await until(
      'an empty queue',
      async () => store?.status.get().pending.length === 0,
      50,
      600_000,
    );
  }
  await reopen(cluster.frontends);
  await reopen(offline);
  const costs = [await cpuMsOf(fill), await cpuMsOf(() => reopen(offline))];
  for (const shop of shops.slice(0, takenShops)) await bob.update('write', { shop, tag: 'other' });
  costs.push(await cpuMsOf(drain));
  const failed = store?.status.get().failed.length;
  assert(
    failed === (updates * takenShops) / (2 * SCOPES),
    'exactly the payments of taken numbers fail',
  );
  await store?.close();
  return costs;
}

const allCostsOf = async (name: string, updates: number): Promise<number[]> => [
  ...(await costsOf(name, updates, 0)),
  ...(await costsOf(`${name}-taken`, updates, SCOPES / 10)).slice(-1),
];

const folder = mkdtempSync(join(tmpdir(), 'hearsay-predictions-'));
const file = fileURLToPath(new URL('invoices-service.js', import.meta.url));
const cluster = await startServeCluster(join(folder, 'data'), 1, 'off', file);
const bob = await connect(cluster.frontends, { user: 'bob' });
const deadLink = await Proxy.listen({
  host: '127.0.0.1',
  port: Number(new URL(cluster.frontends[0] ?? '').port),
});
const offline = [`ws://${deadLink.address}`];
try {
  deadLink.set('there', { ...OPEN, passage: 'swallowed' });
  await costsOf('warm', 2 * SHORT, 0);
  const [short, long] = [await allCostsOf('short', SHORT), await allCostsOf('long', LONG)];
  const lines = PHASES.map((phase, at) => {
    const [shortMs = 0, longMs = 0] = [short[at], long[at]];
    return [phase, ...[shortMs, longMs, longMs / shortMs].map(rounded)];
  });
  const heading = [
    'CPU time, ms',
    `${rounded(SHORT)} updates`,
    `${rounded(LONG)} updates`,
    'ratio',
  ];
  process.stdout.write(`${markdownOf([heading, ...lines]).join('\n')}\n`);
} finally {
  await Promise.all([bob.close(), deadLink.close()]);
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
