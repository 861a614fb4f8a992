/**
 * Measures a replica with many open scopes. bench/README.md gives the method.
 * Usage: `node dist/bench/device/many-scopes-main.js WORKSPACES ROWS`.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { assert } from '../../src/base/assert.js';
import { ROWS, type RowsAnswer } from '../../src/base/rows/rows-query.js';
import type { Client } from '../../src/client/api.js';
import { connect } from '../../src/client/connect.js';
import { wholeNumber } from '../../src/platform/flags/values.js';
import { spreadOf } from '../compare-report.js';
import { memoryOf } from '../memory.js';
import { startServeCluster } from '../serve-cluster.js';
import { markdownOf, rounded } from '../table.js';
import { cpuMsOf } from './tab-turn.js';

const FILL_ROWS = 2000;
const TURNS = 7;
const EDITS_A_TURN = 100;
/** A watch paces its runs, so quicker edits of one workspace would share a run. */
const EDIT_PAUSE_MS = 15;
const PROBE_PAUSE_MS = 20;

const workspaces = wholeNumber(2, 10_000).parse(process.argv[2] ?? '100', 'WORKSPACES');
const rows = wholeNumber(1, 100_000).parse(process.argv[3] ?? '45000', 'ROWS');
const folder = mkdtempSync(join(tmpdir(), 'hearsay-scopes-'));
const service = fileURLToPath(new URL('cells-service.js', import.meta.url));

type Cluster = Awaited<ReturnType<typeof startServeCluster>>;

const clientOf = ({ frontends }: Cluster, user: string): Promise<Client> =>
  connect(frontends, { user, timeoutMs: 60_000 });

/** Sends the requests of a device whose rows are current. Real devices would need gigabytes in this process. */
class Follower {
  readonly client: Client;
  readonly #args: Record<string, unknown>;
  readonly #answers: ReturnType<Client['watchQuery']>;
  #digest = '';

  constructor(client: Client, ws: number) {
    this.client = client;
    this.#args = { scope: 'workspace', prefix: [ws], layouts: {} };
    this.#answers = client.watchQuery(ROWS.name, this.#args);
  }

  async untilChanged(): Promise<void> {
    for (const before = this.#digest; this.#digest === before;) {
      const next = await this.#answers.next();
      assert(next.done !== true, 'the watch continues');
      let answer = next.value.value as RowsAnswer;
      while (answer.kind === 'preparing') {
        if (answer.pauseMs !== undefined) await sleep(answer.pauseMs);
        answer = (await this.client.query(ROWS.name, this.#args)).value as RowsAnswer;
      }
      assert(answer.kind === 'rows' && answer.count === rows, 'the replica serves the scope');
      this.#digest = answer.digest;
    }
  }
}

async function follow(cluster: Cluster, count: number): Promise<Follower[]> {
  const open = async (ws: number): Promise<Follower> => {
    const follower = new Follower(await clientOf(cluster, `user${ws}`), ws);
    await follower.untilChanged();
    return follower;
  };
  return Promise.all(Array.from({ length: count }, (_, ws) => open(ws)));
}

let edits = 0;

/** Returns the CPU time of an edit in the median turn. Each edit has another row, so that it finds no page in memory. */
async function editCostMs(cluster: Cluster, followers: readonly Follower[]): Promise<number> {
  const writer = await clientOf(cluster, 'writer');
  const costsMs: number[] = [];
  for (let turn = 0; turn < TURNS; turn++) {
    const beforeMs = cpuMsOf(cluster.processes);
    for (let n = 0; n < EDITS_A_TURN; n++) {
      const ws = ++edits % followers.length;
      await writer.update('set', { ws, from: (edits * 7919) % rows, count: 1, value: edits });
      await followers[ws]?.untilChanged();
      await sleep(EDIT_PAUSE_MS);
    }
    costsMs.push((cpuMsOf(cluster.processes) - beforeMs) / EDITS_A_TURN);
  }
  await writer.close();
  return spreadOf(costsMs).median;
}

/**
 * Returns the longest wait of an update to a further workspace, until `work` has ended. Other programs on the machine do
 * not lengthen `cpuMs`, which is the server's CPU time during a wait.
 */
async function longestWait({ processes }: Cluster, writer: Client, work: Promise<unknown>) {
  const ended = work.then(() => true);
  const longest = { wallMs: 0, cpuMs: 0 };
  do {
    const [beganMs, cpuMs] = [performance.now(), cpuMsOf(processes)];
    await writer.update('set', { ws: -1, from: 0, count: 1, value: ++edits });
    longest.wallMs = Math.max(longest.wallMs, performance.now() - beganMs);
    longest.cpuMs = Math.max(longest.cpuMs, cpuMsOf(processes) - cpuMs);
  } while (!(await Promise.race([ended, sleep(PROBE_PAUSE_MS, false)])));
  return longest;
}

async function withCluster<Result>(use: (cluster: Cluster) => Promise<Result>): Promise<Result> {
  const cluster = await startServeCluster(folder, 1, 'off', service);
  try {
    return await use(cluster);
  } finally {
    await cluster.stop();
  }
}

async function fill(cluster: Cluster): Promise<void> {
  await using writer = await clientOf(cluster, 'writer');
  for (let ws = 0; ws < workspaces; ws++)
    for (let from = 0; from < rows; from += FILL_ROWS)
      await writer.update('set', { ws, from, count: Math.min(FILL_ROWS, rows - from), value: 0 });
}

async function measureFew(cluster: Cluster): Promise<number> {
  const followers = await follow(cluster, 2);
  const costMs = await editCostMs(cluster, followers);
  await Promise.all(followers.map(({ client }) => client.close()));
  return costMs;
}

async function measureAll(cluster: Cluster, fewMs: number): Promise<string[][]> {
  const megabytes = (): number => ((memoryOf(cluster.processes, 'now')[0] ?? 0) * 2 ** 20) / 1e6;
  await using writer = await clientOf(cluster, 'writer');
  const idleWait = await longestWait(cluster, writer, sleep(10_000));
  const [idleMegabytes, beganMs] = [megabytes(), performance.now()];
  const following = follow(cluster, workspaces);
  const wait = await longestWait(cluster, writer, following);
  const [readMegabytes, tookMs] = [megabytes(), performance.now() - beganMs];
  const followers = await following;
  const allMs = await editCostMs(cluster, followers);
  const figures = {
    'CPU for an edit with 2 open workspaces, ms': fewMs,
    'with all, ms': allMs,
    'memory without devices, MB': idleMegabytes,
    'more after they have reconnected, MB': readMegabytes - idleMegabytes,
    'more after the edits, MB': megabytes() - idleMegabytes,
    'all devices reconnect after a restart, s': tookMs / 1000,
    'longest wait of an update meanwhile, ms': wait.wallMs,
    "the server's most CPU during such a wait, ms": wait.cpuMs,
    'longest wait before, ms': idleWait.wallMs,
  };
  await Promise.all(followers.map(({ client }) => client.close()));
  return [
    [`${workspaces} workspaces of ${rounded(rows)} rows`, 'hearsay'],
    ...Object.entries(figures).map(([title, figure]) => [title, rounded(figure)]),
  ];
}

try {
  await withCluster(fill);
  const fewMs = await withCluster(measureFew);
  const table = await withCluster((cluster) => measureAll(cluster, fewMs));
  process.stdout.write(`${markdownOf(table).join('\n')}\n`);
} finally {
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
