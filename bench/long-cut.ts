/**
 * Cuts one site off a cluster of 2 + 2 + 2 replicas, while both sides overwrite the same rows. Compares each replica's
 * memory at the end of the cut with its memory after a tenth of the updates. Then restarts two replicas, and heals the
 * cut. Exits with 1 unless every update is accepted and counts once, and no memory has grown by half.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Links } from '../lab/chaos/links.js';
import { between } from '../lab/faults/partitions.js';
import { ProcessCluster } from '../lab/processes/cluster.js';
import { until } from '../lab/processes/until.js';
import { assert } from '../src/base/assert.js';
import type { Client } from '../src/client/api.js';
import { lagNotes } from '../src/client/status/lag-notes.js';
import type { BenchProcess } from './figures.js';
import { forgetMost, memoryOf } from './memory.js';
import { markdownOf } from './table.js';

const ROWS = 1000;
const SESSIONS_A_SIDE = 4;
const CALLS_A_SESSION = 64;
const LOOKS_WITHOUT_PROGRESS = 120;

const { values: flags } = parseArgs({
  options: { updates: { type: 'string', default: '2500000' }, 'log-limit': { type: 'string' } },
});
const tenth = Number(flags.updates) / 10;
assert(Number.isInteger(tenth) && tenth >= ROWS, '--updates is a multiple of 10, from 10000');

const cluster = await ProcessCluster.open({
  replicas: 6,
  frontends: 2,
  replicaWords: flags['log-limit'] === undefined ? [] : ['--log-limit', flags['log-limit']],
});
const [replicas, frontends] = [cluster.names('replica'), cluster.names('frontend')];
const links = await Links.open({
  ...{ replicas, frontends, clients: [] },
  targetOf(name) {
    const { hostname, port } = new URL(`ws://${cluster.addressOf(name)}`);
    return { host: hostname, port: Number(port) };
  },
});

function processOf(name: string): BenchProcess {
  const { pid, address } = cluster.part(name);
  assert(pid !== null, `${name} has exited`);
  return { name, role: 'replica', pid, address };
}

/** Returns the peak memory of each replica during a phase, MiB. */
async function peaksDuring(name: string, phase: () => Promise<unknown>): Promise<number[]> {
  const beganMs = performance.now();
  forgetMost(replicas.map(processOf));
  await phase();
  const peaks = memoryOf(replicas.map(processOf), 'most');
  const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
  console.error(`${name}: ${seconds} s; ${peaks.map(Math.round).join(', ')} MiB`);
  return peaks;
}

async function writeTenth(clients: readonly Client[]): Promise<void> {
  let next = 0;
  const write = async (client: Client): Promise<void> => {
    while (next < tenth) await client.update('add', { key: `row-${next++ % ROWS}`, amount: 1 });
  };
  const calls = clients.flatMap((client) =>
    Array.from({ length: CALLS_A_SESSION }, () => write(client)),
  );
  await Promise.all(calls);
}

/** Waits until no replica lags or has a backlog. */
async function merge(operator: Client): Promise<void> {
  for (let [before, idleLooks] = ['', 0]; ; await pause(1000)) {
    const { members } = await operator.status();
    if (members.every(({ lagRecords, backlog }) => lagRecords === 0 && backlog?.bytes === 0))
      return;
    const notes = lagNotes(members).join('\n');
    [before, idleLooks] = [notes, notes === before ? idleLooks + 1 : 0];
    assert(idleLooks < LOOKS_WITHOUT_PROGRESS, `the sites do not merge: ${notes}`);
  }
}

const clientAt = (frontend: string): Promise<Client> =>
  cluster.client([frontend], { pipeline: true, timeoutMs: 60_000 });

try {
  cluster.leadThrough(
    (from, to) => links.addressFor(from, to),
    (frontend) => cluster.addressOf(frontend),
  );
  await cluster.start(...replicas, ...frontends);
  await cluster.upgraded();
  await cluster.agreed();
  const operator = await clientAt('fe-1');
  const cut = between([...replicas.slice(0, 4), 'fe-1'], [...replicas.slice(4), 'fe-2']);
  const repairs = cut.map(([from, to]) => links.impose(from, to, { passage: 'swallowed' }));
  for (const [from, to] of cut) links.reset(from, to);
  await until('the cut', async () => lagNotes((await operator.status()).members).length >= 2, 500);
  const sides = await Promise.all(
    frontends.map((name) =>
      Promise.all(Array.from({ length: SESSIONS_A_SIDE }, () => clientAt(name))),
    ),
  );
  const peaks: number[][] = [];
  while (peaks.length < 10) {
    const name = `up to ${(peaks.length + 1) * tenth} updates at each side`;
    peaks.push(await peaksDuring(name, () => Promise.all(sides.map(writeTenth))));
  }
  const backlogs = await Promise.all(
    replicas.map(
      async (name) => (await cluster.part(name).metric('hearsay_backlog_bytes')) / 2 ** 20,
    ),
  );
  console.error(lagNotes((await operator.status()).members).join('\n'));
  const merging = await peaksDuring('restart and merge', async () => {
    await cluster.kill('rm-2', 'rm-6');
    for (const name of ['rm-2', 'rm-6']) cluster.part(name).start();
    for (const repair of repairs) repair();
    await merge(operator);
  });
  await cluster.agreed(...replicas);
  let total = 0;
  for (let row = 0; row < ROWS; row++)
    total += Number((await operator.query('count', { key: `row-${row}` })).value);

  const [first = [], last = []] = [peaks[0], peaks.at(-1)];
  const ratios = last.map((peak, index) => peak / (first[index] ?? 0));
  const row = (name: string, figures: readonly number[], digits = 0): string[] => [
    name,
    ...figures.map((figure) => figure.toFixed(digits)),
  ];
  const table = markdownOf([
    [`${flags.updates} updates at each side`, ...replicas],
    row('peak memory in the first tenth, MiB', first),
    row('peak memory in the last tenth, MiB', last),
    row('ratio', ratios, 2),
    row('backlog, MiB', backlogs),
    row('peak memory while merging, MiB', merging),
  ]);
  console.log([...table, '', `${total} of ${20 * tenth} updates count`].join('\n'));
  if (total !== 20 * tenth || Math.max(...ratios) > 1.5) process.exitCode = 1;
} finally {
  await cluster.close();
  await links.close();
}
