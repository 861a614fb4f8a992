/**
 * Measures how memory, pauses and restarts depend on the size of the state. For each size, one replica starts on a
 * prepared state. Under a steady load a second replica joins and restarts, and a backup is taken and restored.
 * The size 0 compares the speed on a small state with the speed in memory.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { ProcessCluster } from '../lab/processes/cluster.js';
import { assert } from '../src/base/assert.js';
import type { Client } from '../src/client/api.js';
import { PROGRAM } from '../src/tools/cli/package.js';
import { kv } from '../src/services/kv/kv.js';
import { writeInitialState } from '../src/server/storage/initial-state.js';
import { openStateIn } from '../src/engine/sqlite/pages/state-places.js';
import { mebibytesIn } from './memory.js';
import { type Column, markdownOf, rounded, type Table, tableOf } from './table.js';

/** Four such rows fill a page. */
const VALUE_LENGTH = 900;
const ROWS_A_GIGABYTE = 976_000;
const ROWS_A_CHECKPOINT = 30_000;
/** A session sends one update at a time. */
const SESSIONS = 64;
/** One update of each round increments a counter. */
const UPDATES_A_ROUND = 10;

const { values: flags } = parseArgs({
  options: {
    gigabytes: { type: 'string', default: '0,0.5,5' },
    state: { type: 'string', default: 'disk' },
    rate: { type: 'string', default: '500' },
    seconds: { type: 'string', default: '40' },
  },
});

const keyOf = (row: number): string => `${row}`.padStart(10, '0');

/** Writes rows straight into an initial state, which is far quicker than updates. */
async function prepareState(data: string, rows: number): Promise<void> {
  const folder = join(data, 'draft');
  const database = await openStateIn('disk', { folder, member: 'draft' });
  const { kept } = database;
  assert(kept !== undefined, 'the state is on disk');
  kv.createTables(database);
  for (let first = 0; first < rows; first += ROWS_A_CHECKPOINT) {
    database.run(
      `WITH RECURSIVE row (n) AS (SELECT ? UNION ALL SELECT n + 1 FROM row LIMIT ?)
       INSERT INTO entries SELECT format('%010d', n), ?, '' FROM row`,
      [first, Math.min(ROWS_A_CHECKPOINT, rows - first), `"${'x'.repeat(VALUE_LENGTH)}"`],
    );
    await kept.freeze()(Uint8Array.of(0));
  }
  const { name: service, schemaHash } = kv;
  await writeInitialState(data, {
    service,
    schemaHash,
    stateHash: '0'.repeat(32),
    database: kept.view(),
  });
  database.close();
  rmSync(folder, { recursive: true });
}

/** Overwrites random rows at a steady rate, and counts its rounds in the state. */
class Load {
  readonly #running: Promise<unknown>;
  #isOn = true;
  rounds = 0;
  updates = 0;
  longestMs = 0;

  constructor(clients: readonly Client[], rows: number) {
    this.#running = Promise.all(clients.map((client) => this.#run(client, rows)));
  }

  async #run(client: Client, rows: number): Promise<void> {
    const periodMs = (SESSIONS * 1000) / Number(flags.rate);
    await sleep(Math.random() * periodMs);
    let n = 0;
    while (this.#isOn) {
      n++;
      const beganMs = performance.now();
      if (n % UPDATES_A_ROUND === 0) {
        await client.update('add', { key: 'rounds', amount: 1 });
        this.rounds++;
      } else {
        const key = keyOf(Math.floor(Math.random() * rows));
        await client.update('set', { key, value: `${n}`.padEnd(VALUE_LENGTH, 'y') });
      }
      const tookMs = performance.now() - beganMs;
      this.updates++;
      this.longestMs = Math.max(this.longestMs, tookMs);
      await sleep(Math.max(0, periodMs - tookMs));
    }
  }

  stop(): Promise<unknown> {
    this.#isOn = false;
    return this.#running;
  }
}

function peakMegabytes(pid: number | null | undefined): number {
  try {
    return (mebibytesIn(readFileSync(`/proc/${pid}/status`, 'utf8'), 'most') || 0) * 1.048576;
  } catch {
    // The process has ended.
    return 0;
  }
}

/** Runs a command, and returns its peak memory. */
async function hearsay(...words: string[]): Promise<number> {
  const child = spawn(process.execPath, [PROGRAM, ...words], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  let peak = 0;
  const timer = setInterval(() => (peak = Math.max(peak, peakMegabytes(child.pid))), 100);
  await once(child, 'exit');
  clearInterval(timer);
  assert(child.exitCode === 0, `hearsay ${words[0]} succeeds`);
  return peak;
}

/** Waits without a deadline, since copying a state takes time in proportion to its size. */
async function start(cluster: ProcessCluster, name: string): Promise<void> {
  const part = cluster.part(name);
  part.start();
  while ((await part.readiness()) !== 'ready') {
    assert(part.pid !== null, `${name} runs: ${part.printed}`);
    await sleep(50);
  }
}

const openCluster = (replicas: number, state: string): Promise<ProcessCluster> =>
  ProcessCluster.open({
    replicas,
    frontends: 1,
    meet: 'join',
    founders: 1,
    replicaWords: ['--state', state],
  });

async function serve(cluster: ProcessCluster): Promise<Client> {
  await start(cluster, 'rm-1');
  await start(cluster, 'fe-1');
  return cluster.client([], { timeoutMs: 60_000 });
}

const sessionsOf = (cluster: ProcessCluster): Promise<Client[]> =>
  Promise.all(Array.from({ length: SESSIONS }, () => cluster.client([], { timeoutMs: 60_000 })));

const roundsAt = async (client: Client): Promise<number> =>
  Number((await client.query('count', { key: 'rounds' })).value);

interface Phase {
  readonly name: string;
  readonly seconds: number;
  readonly rate: number;
  readonly longestMs: number;
  readonly replicaMegabytes: number;
  readonly commandMegabytes: number | void;
}

const COLUMNS: readonly Column<Phase>[] = [
  { title: '', align: 'left', show: ({ name }) => name },
  { title: 'seconds', align: 'right', show: ({ seconds }) => seconds.toFixed(1) },
  { title: 'updates/s', align: 'right', show: ({ rate }) => rate.toFixed(0) },
  { title: 'longest wait ms', align: 'right', show: ({ longestMs }) => longestMs.toFixed(0) },
  { title: 'replica peak MB', align: 'right', show: (phase) => phase.replicaMegabytes.toFixed(0) },
  {
    title: 'command peak MB',
    align: 'right',
    show: (phase) => phase.commandMegabytes?.toFixed(0) ?? '',
  },
];

async function measureSize(cluster: ProcessCluster, rows: number): Promise<Phase[]> {
  await prepareState(cluster.dataDir, rows);
  const client = await serve(cluster);
  rmSync(join(cluster.dataDir, 'initial-state'));
  const load = new Load(await sessionsOf(cluster), rows);
  const phases: Phase[] = [];
  const clusters = [cluster];
  const phase = async (name: string, action: () => Promise<number | void>): Promise<void> => {
    const [beganMs, before] = [performance.now(), load.updates];
    load.longestMs = 0;
    const commandMegabytes = await action();
    const seconds = (performance.now() - beganMs) / 1000;
    const replicas = clusters
      .flatMap(({ parts }) => parts)
      .filter(({ role }) => role === 'replica');
    const replicaMegabytes = Math.max(...replicas.map(({ pid }) => peakMegabytes(pid)));
    const rate = (load.updates - before) / seconds;
    phases.push({
      name,
      seconds,
      rate,
      longestMs: load.longestMs,
      replicaMegabytes,
      commandMegabytes,
    });
    console.error(tableOf(COLUMNS, phases.slice(-1)).join('\n'));
  };

  await phase('join', () => start(cluster, 'rm-2'));
  await phase('steady load', () => sleep(Number(flags.seconds) * 1000));
  await cluster.kill('rm-2');
  await phase('start after kill -9', () => start(cluster, 'rm-2'));
  await cluster.part('rm-2').end();
  await phase('start after SIGTERM', () => start(cluster, 'rm-2'));
  const [file, roundsBeforeBackup] = [join(cluster.dataDir, 'backup'), load.rounds];
  await phase('backup', () => hearsay('backup', file, '--frontend', cluster.urls.join()));

  const restored = cluster.closesFirst(await openCluster(1, flags.state));
  clusters.push(restored);
  await phase('restore', () => hearsay('restore', file, '--data', restored.dataDir));
  rmSync(file);
  await phase('first start from it', async () => {
    assert(
      (await roundsAt(await serve(restored))) >= roundsBeforeBackup,
      'the backup has all earlier updates',
    );
  });
  await load.stop();
  assert((await roundsAt(client)) === load.rounds, 'every update counts once');
  return phases;
}

/** Counts the updates of one second at full load. */
async function updatesInOneSecond(clients: readonly Client[]): Promise<number> {
  const endMs = performance.now() + 1000;
  const value = 'z'.repeat(100);
  let updates = 0;
  const write = async (client: Client): Promise<void> => {
    while (performance.now() < endMs)
      await client.update('set', { key: keyOf((updates++ * 7919) % 10_000), value });
  };
  await Promise.all(clients.map(write));
  return updates;
}

/** Two clusters alternate each second, so that other load on the machine slows both alike. */
async function compareSmallStates(): Promise<Table> {
  const [warmSeconds, seconds] = [4, 10];
  const clusters: ProcessCluster[] = [];
  try {
    const runs: { clients: Client[]; rate: number }[] = [];
    for (const state of [flags.state, 'memory']) {
      const cluster = await openCluster(3, state);
      clusters.push(cluster);
      await serve(cluster);
      runs.push({ clients: await sessionsOf(cluster), rate: 0 });
      await cluster.start('rm-2', 'rm-3');
    }
    for (let second = -warmSeconds; second < seconds; second++) {
      for (const run of runs) {
        const updates = await updatesInOneSecond(run.clients);
        if (second >= 0) run.rate += updates / seconds;
      }
    }
    const [chosen = 0, inMemory = 0] = runs.map(({ rate }) => Math.round(rate));
    return [
      ['Small state', `\`--state ${flags.state}\``, '`--state memory`', 'Ratio'],
      ['updates a second', ...[chosen, inMemory, chosen / inMemory].map(rounded)],
    ];
  } finally {
    for (const cluster of clusters) await cluster.close();
  }
}

/** Returns a column for each size. */
function summarize(sizes: ReadonlyMap<number, readonly Phase[]>): Table {
  const columns = [...sizes.values()];
  const cell = ({ seconds, longestMs }: Phase): string =>
    `${rounded(seconds)} s, ${rounded(longestMs)} ms`;
  const peak = (phases: readonly Phase[]): string =>
    `${rounded(Math.max(...phases.map(({ replicaMegabytes }) => replicaMegabytes)))} MB`;
  return [
    [
      'Duration, and the longest wait of an update',
      ...[...sizes.keys()].map((size) => `${size} GB`),
    ],
    ...(columns[0] ?? []).map(({ name }, row) => [
      name,
      ...columns.flatMap((phases) => phases.slice(row, row + 1).map(cell)),
    ]),
    ['peak memory of a replica', ...columns.map(peak)],
  ];
}

const sizes = new Map<number, readonly Phase[]>();
for (const gigabytes of flags.gigabytes.split(',').map(Number)) {
  assert(gigabytes >= 0, '--gigabytes lists sizes, such as 0,0.5,5');
  if (gigabytes === 0) {
    console.log([...markdownOf(await compareSmallStates()), ''].join('\n'));
    continue;
  }
  const cluster = await openCluster(2, flags.state);
  try {
    const phases = await measureSize(cluster, Math.round(gigabytes * ROWS_A_GIGABYTE));
    sizes.set(gigabytes, phases);
    console.log([`${gigabytes} GB`, ...tableOf(COLUMNS, phases)].join('\n'));
  } finally {
    await cluster.close();
  }
}
if (sizes.size > 0) console.log(markdownOf(summarize(sizes)).join('\n'));
