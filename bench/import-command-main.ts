/**
 * Measures `hearsay import` into three `serve` processes, for a number of rows and for a tenth of them.
 * Usage: `node dist/bench/import-command-main.js [ROWS] [TABLE,…]`. bench/README.md gives the method.
 */

import { spawn } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { assert } from '../src/base/assert.js';
import { orElse } from '../src/base/or-else.js';
import { runSql } from '../src/client/admin/sql.js';
import { connect } from '../src/client/connect.js';
import { listOf, oneOf, wholeNumber } from '../src/platform/flags/values.js';
import { type BenchProcess, cpuSecondsOf } from './figures.js';
import { memoryOf } from './memory.js';
import { type ServeCluster, startServeCluster } from './serve-cluster.js';

const SERVICE = fileURLToPath(new URL('./import-service.js', import.meta.url));
const COMMAND = fileURLToPath(new URL('../src/program/main.js', import.meta.url));

/** The other client's pause. The servers' CPU time includes its requests. */
const PAUSE_MS = 50;
const LINES_A_WRITE = 10_000;

const allRows = wholeNumber(10, 100_000_000).parse(process.argv[2] ?? '1000000', 'ROWS');
const tables = listOf(oneOf(['forced', 'causal'])).parse(
  process.argv[3] ?? 'forced,causal',
  'TABLE',
);

const print = (line: string): void => void process.stdout.write(`${line}\n`);

const sum = (numbers: readonly number[]): number => numbers.reduce((all, each) => all + each, 0);

const mostMebibytesOf = (processes: readonly BenchProcess[]): number =>
  Math.max(...memoryOf(processes, 'most'));

function writeRows(file: string, rows: number): void {
  const lineOf = (id: number): string =>
    `${id},customer-${(id * 7919) % 50_000}@example.com,Item ${id % 977},${(id % 9000) / 100},2024-0${1 + (id % 9)}-1${id % 10}\n`;
  appendFileSync(file, 'id,customer,item,price,day\n');
  for (let first = 0; first < rows; first += LINES_A_WRITE) {
    const length = Math.min(LINES_A_WRITE, rows - first);
    appendFileSync(file, Array.from({ length }, (_, at) => lineOf(first + at)).join(''));
  }
}

interface Figures {
  readonly seconds: number;
  readonly commandMebibytes: number;
}

async function measure(
  cluster: ServeCluster,
  file: string,
  table: string,
  rows: number,
): Promise<Figures> {
  const client = await connect(cluster.frontends, { minCopies: 2, timeoutMs: 60_000 });
  await client.update('visit', { atMs: 0 });
  const [cpuBefore, beganMs] = [sum(cpuSecondsOf(cluster.processes)), performance.now()];
  const words = ['import', file, '--service', SERVICE, '--frontend', cluster.frontends.join()];
  const child = spawn(process.execPath, [COMMAND, ...words], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const said = text(child.stderr);
  const command: BenchProcess[] = [
    { name: 'import', role: 'client', pid: child.pid ?? 0, address: null },
  ];
  let [commandMebibytes, commandSeconds] = [0, 0];
  const waitsMs: number[] = [];
  while (child.exitCode === null && child.signalCode === null) {
    const askedMs = performance.now();
    if (waitsMs.length % 2 === 0) await client.query('lastVisit');
    else await client.update('visit', { atMs: askedMs });
    waitsMs.push(performance.now() - askedMs);
    // The command may have ended meanwhile.
    orElse(() => {
      commandSeconds = sum(cpuSecondsOf(command));
      commandMebibytes = Math.max(commandMebibytes, mostMebibytesOf(command) || 0);
    }, undefined);
    await sleep(PAUSE_MS);
  }
  const seconds = (performance.now() - beganMs) / 1000;
  assert(child.exitCode === 0, await said);
  // A backup executes the last rows after the command has ended.
  for (const frontend of cluster.allFrontends) {
    const reader = await connect(frontend, { timeoutMs: 60_000 });
    const found = await runSql(reader, `SELECT max(id) + 1 FROM ${table}`);
    assert(found.rows[0]?.[0] === rows, `${frontend} lacks rows`);
    await reader.close();
  }
  const perRow = (cpuSeconds: number): string => ((cpuSeconds * 1e6) / rows).toFixed(0);
  const serverSeconds = sum(cpuSecondsOf(cluster.processes)) - cpuBefore;
  const stateBytes = (await cluster.machines[0]?.metric('hearsay_state_bytes')) ?? 0;
  print(
    `${table}, ${rows} rows: ${seconds.toFixed(1)} s; µs of CPU time a row: servers ${perRow(serverSeconds)}, command ${perRow(commandSeconds)}; ` +
      `most MiB: a server ${mostMebibytesOf(cluster.processes).toFixed(0)}, command ${commandMebibytes.toFixed(0)}; ` +
      `state: ${(stateBytes / rows).toFixed(0)} bytes a row; another client's longest wait: ${Math.max(...waitsMs).toFixed(0)} ms`,
  );
  await client.close();
  return { seconds, commandMebibytes };
}

async function inNewCluster(table: string, rows: number): Promise<Figures> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
  let cluster: ServeCluster | undefined;
  try {
    const file = join(folder, `${table}.csv`);
    writeRows(file, rows);
    cluster = await startServeCluster(join(folder, 'hearsay'), 3, 'off', SERVICE);
    return await measure(cluster, file, table, rows);
  } finally {
    await cluster?.kill();
    rmSync(folder, { recursive: true, force: true });
  }
}

for (const table of tables) {
  const few = await inNewCluster(table, Math.round(allRows / 10));
  const all = await inNewCluster(table, allRows);
  const ratioOf = (figure: keyof Figures): string => (all[figure] / few[figure]).toFixed(2);
  print(
    `${table}, ten times the rows: ${ratioOf('seconds')} times the time, ${ratioOf('commandMebibytes')} times the command's memory`,
  );
}
