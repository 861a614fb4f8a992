/**
 * Measures the memory of browser connections at one `hearsay serve`, and how their joint return delays updates.
 * Usage: `node dist/bench/connections-main.js [CONNECTIONS]`. bench/README.md gives the method.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { WebSocket } from 'ws';
import { connect as connectBrowser } from '../src/client/browser-connect.js';
import { connect } from '../src/client/connect.js';
import { wholeNumber } from '../src/platform/flags/values.js';
import { type BenchCluster, startBenchCluster } from './cluster.js';
import { memoryOf } from './memory.js';
import { markdownOf, rounded } from './table.js';

const SERVICE = fileURLToPath(new URL('./merged-service.js', import.meta.url));
const AT_ONCE = 100;
const WRITE_PAUSE_MS = 20;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs in a thread of its own, because the crowd keeps the main thread busy. Reports the longest wait on request. */
async function writeSteadily(url: string): Promise<void> {
  const writer = await connect(url, { timeoutMs: 60_000 });
  let longestMs = 0;
  parentPort?.on('message', () => {
    parentPort?.postMessage(longestMs, []);
    longestMs = 0;
  });
  for (let n = 0; ; n++) {
    const beganMs = performance.now();
    await writer.update('set', { key: 'written', value: String(n) });
    longestMs = Math.max(longestMs, performance.now() - beganMs);
    await sleep(WRITE_PAUSE_MS);
  }
}

async function forEach(count: number, work: (n: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
}

async function measure({ frontends: [url = ''], processes }: BenchCluster, count: number) {
  const sockets: WebSocket[] = [];
  // Clients behind a proxy learn of no other front end.
  class ProxiedSocket extends WebSocket {
    constructor(address: string) {
      super(address, { headers: { via: 'proxy' } });
      sockets.push(this.on('error', () => {}));
    }
  }
  Object.assign(globalThis, { WebSocket: ProxiedSocket });
  const writer = new Worker(new URL(import.meta.url), { workerData: url });
  const longestWaitMs = async (): Promise<number> => {
    writer.postMessage(null, []);
    return (await once(writer, 'message'))[0] as number;
  };
  const rows = [['After', 'Memory', 'For each connection', 'Took', 'Slowest update']];
  let baseMiB: number | undefined;
  async function step(title: string, work: () => Promise<unknown>): Promise<void> {
    await longestWaitMs();
    const beganMs = performance.now();
    await work();
    const seconds = (performance.now() - beganMs) / 1000;
    const [mebibytes = 0] = memoryOf(processes, 'now');
    baseMiB ??= mebibytes;
    const each = `${rounded((1024 * (mebibytes - baseMiB)) / count)} KiB`;
    const waitMs = await longestWaitMs();
    rows.push([
      title,
      `${rounded(mebibytes)} MiB`,
      each,
      `${seconds.toFixed(1)} s`,
      `${rounded(waitMs)} ms`,
    ]);
    print(rows.at(-1)?.join(', ') ?? '');
  }

  const filler = await connect(url, { timeoutMs: 60_000 });
  const write = (n: number, letter: string) =>
    filler.update('set', { key: `key-${n}`, value: letter.repeat(1000) });
  await step('writing a row for each user', () => forEach(count, (n) => write(n, 'a')));
  const clients: Awaited<ReturnType<typeof connectBrowser>>[] = [];
  await step(`connecting ${rounded(count)} users`, () =>
    forEach(count, async (n) => {
      clients[n] = await connectBrowser(url, { user: `user-${n}`, timeoutMs: 60_000 });
    }),
  );
  const watches = clients.map((client, n) => client.watchQuery('get', { key: `key-${n}` }));
  await step('one watch each', () => forEach(count, async (n) => watches[n]?.next()));
  await step('10 s without changes', () => sleep(10_000));
  // No reader waits, so each watch learns of its change only after it has reconnected.
  await forEach(count, (n) => write(n, 'b'));
  await step('all reconnect together', () => {
    for (const socket of sockets.splice(0)) socket.terminate();
    return Promise.all(watches.map((watch) => watch.next()));
  });
  return rows;
}

if (isMainThread) {
  const count = wholeNumber(1, 12_000).parse(process.argv[2] ?? '10000', 'CONNECTIONS');
  const data = mkdtempSync(join(tmpdir(), 'hearsay-connections-'));
  const cluster = await startBenchCluster({
    data,
    gossipLog: 'off',
    say: print,
    serve: true,
    service: SERVICE,
  });
  try {
    print(markdownOf(await measure(cluster, count)).join('\n'));
  } catch (error) {
    console.error(error);
    process.exitCode = 1;
  }
  await cluster.kill();
  rmSync(data, { recursive: true, force: true });
  // Open clients would keep reconnecting.
  process.exit();
} else await writeSteadily(workerData as string);
