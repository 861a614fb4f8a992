/**
 * Measures what idle watchers cost updates, and how soon a change reaches a watcher, beside etcd.
 * Usage: `node dist/bench/watch-main.js [ROUNDS]`. bench/README.md gives the method.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { assert } from '../src/base/assert.js';
import type { Client } from '../src/client/api.js';
import { connect } from '../src/client/connect.js';
import { wholeNumber } from '../src/platform/flags/values.js';
import { openEtcd } from './beside/etcd-client.js';
import { etcd } from './beside/etcd.js';
import { HOST, type PeerNodes } from './beside/peer.js';
import { folderWith, foldersOnPath } from './beside/programs.js';
import { Servers } from './beside/servers.js';
import { startBenchCluster } from './cluster.js';
import { showSpread, spreadOf } from './compare-report.js';
import { Latencies } from './latencies.js';
import { markdownOf, rounded, type Table } from './table.js';

const WATCHERS = 1000;
const WRITERS = 64;
const KEYS = 1000;
const WARM_UP_MS = 6000;
const SETTLE_MS = 700;
const TURN_MS = 1500;
const CHANGES_A_ROUND = 50;
const CHANGE_PAUSE_MS = 40;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

const connectMany = (url: string, length: number): Promise<Client[]> =>
  Promise.all(Array.from({ length }, (_, index) => connect(url, { user: `user-${index}` })));

async function updatesPerSecond(writers: readonly Client[], forMs: number): Promise<number> {
  const beganMs = performance.now();
  let count = 0;
  await Promise.all(
    writers.map(async (writer) => {
      while (performance.now() < beganMs + forMs)
        await writer.update('set', { key: `key-${count++ % KEYS}`, value: count });
    }),
  );
  return (count * 1000) / (performance.now() - beganMs);
}

/** Runs `work` while many users watch a counter, and then checks that every watch was alive. */
async function whileWatched(url: string, work: () => Promise<number>): Promise<number> {
  const clients = await connectMany(url, WATCHERS);
  const watches = clients.map((client) => client.watchQuery('count', { key: 'idle' }));
  await Promise.all(watches.map((watch) => watch.next()));
  const changes = Promise.all(watches.map((watch) => watch.next()));
  const result = await work();
  await clients[0]?.update('add', { key: 'idle', amount: 1 });
  assert(
    (await changes).every(({ done }) => done === false),
    'every watcher sees the change',
  );
  await Promise.all(clients.map((client) => client.close()));
  return result;
}

async function measureIdleWatchers(url: string, rounds: number): Promise<string[]> {
  const writers = await connectMany(url, WRITERS);
  const turn = async (): Promise<number> => {
    // Opening or closing the watchers must not count for the turn that follows.
    await updatesPerSecond(writers, SETTLE_MS);
    return updatesPerSecond(writers, TURN_MS);
  };
  await whileWatched(url, () => updatesPerSecond(writers, WARM_UP_MS));
  const ratios: number[] = [];
  let before = await turn();
  for (let round = 0; round < rounds; round++) {
    const watched = await whileWatched(url, turn);
    const after = await turn();
    const alone = (before + after) / 2;
    ratios.push(watched / alone);
    print(
      `updates a second: ${alone.toFixed(0)} alone, ${watched.toFixed(0)} with ${WATCHERS} watchers`,
    );
    before = after;
  }
  await Promise.all(writers.map((writer) => writer.close()));
  const title = `updates a second with ${rounded(WATCHERS)} idle watchers, relative to none (quartiles)`;
  return [title, showSpread(spreadOf(ratios), 2), ''];
}

interface WatchedStore {
  readonly name: string;
  write(value: string): Promise<unknown>;
  /** Resolves with the watcher's next value. */
  next(): Promise<unknown>;
  close(): unknown;
}

async function watchHearsay([one = '', other = '']: readonly string[]): Promise<WatchedStore> {
  const [writer, reader] = await Promise.all([connect(one), connect(other)]);
  const answers = reader.watchQuery('get', { key: 'watched' });
  await answers.next();
  return {
    name: 'hearsay',
    write: (value) => writer.update('set', { key: 'watched', value }),
    next: () => answers.next().then((next) => (next.done === true ? null : next.value.value)),
    close: () => Promise.all([writer.close(), reader.close()]),
  };
}

async function watchEtcd({ primary, replicas: [follower] }: PeerNodes): Promise<WatchedStore> {
  const key = btoa('watched');
  const leader = openEtcd(primary, 1);
  const asked = request({ host: HOST, port: follower, path: '/v3/watch', method: 'POST' });
  asked.end(JSON.stringify({ create_request: { key } }));
  const [stream] = (await once(asked, 'response')) as [IncomingMessage];
  const lines = createInterface({ input: stream })[Symbol.asyncIterator]();
  await lines.next();
  return {
    name: 'etcd',
    write: (value) => leader.ask('kv/put', { key, value: btoa(value) }),
    next: async () => atob(/"value":"(.*?)"/.exec(String((await lines.next()).value))?.[1] ?? ''),
    close() {
      leader.close();
      stream.destroy();
    },
  };
}

/** The stores take turns, so that both meet the same noise. The first round only warms up. */
async function measureDelays(stores: readonly WatchedStore[], rounds: number): Promise<Table> {
  const sides = stores.map((store) => ({ store, delays: new Latencies() }));
  for (let change = -CHANGES_A_ROUND; change < rounds * CHANGES_A_ROUND; change++) {
    for (const { store, delays } of sides) {
      const seen = store.next().then((value) => ({ value, atMs: performance.now() }));
      await sleep(CHANGE_PAUSE_MS);
      const beganMs = performance.now();
      const [{ value, atMs }] = await Promise.all([seen, store.write(String(change))]);
      assert(value === String(change), `the watcher of ${store.name} sees the written value`);
      if (change >= 0) delays.add(atMs - beganMs);
    }
  }
  for (const store of stores) await store.close();
  const cells = (fraction: number): string[] =>
    sides.map(({ delays }) => `${rounded(delays.percentile(fraction))} ms`);
  return [
    ['from a write to a watcher at another front end or member, p50', ...cells(0.5)],
    [`the same, p99 of ${rounds * CHANGES_A_ROUND} changes`, ...cells(0.99)],
  ];
}

const rounds = wholeNumber(1, 1000).parse(process.argv[2] ?? '11', 'ROUNDS');
const programs = folderWith(etcd.programs, foldersOnPath());
assert(programs !== null, `etcd is not on PATH: ${etcd.install}`);
const folder = mkdtempSync(join(tmpdir(), 'hearsay-watch-'));
const servers = new Servers({ folder, signal: new AbortController().signal });
const cluster = await startBenchCluster({
  data: folder,
  gossipLog: 'off',
  say: print,
  frontends: 2,
});
try {
  const idle = await measureIdleWatchers(cluster.frontends[0] ?? '', rounds);
  const nodes = await etcd.start({
    folder,
    servers,
    program: (name) => join(programs, name),
    password: '',
  });
  const stores = [await watchHearsay(cluster.frontends), await watchEtcd(nodes)];
  const delays = await measureDelays(stores, rounds);
  print(markdownOf([['Measure', ...stores.map(({ name }) => name)], idle, ...delays]).join('\n'));
} catch (error) {
  console.error(error);
  process.exitCode = 1;
}
await Promise.all([cluster.stop(), servers.stop(etcd.endSignal)]);
rmSync(folder, { recursive: true, force: true });
// After a failure, open clients would keep reconnecting.
process.exit();
