/** Runs TPC-C beside the reports of three users, a backup and the kill of the primary. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { assert } from '../../src/base/assert.js';
import type { Stores } from '../beside/with-postgres.js';
import { rounded, type Table } from '../table.js';
import type { Load } from './load.js';
import { hearsayClient, hearsaySession } from './stores.js';

const PROGRAM = fileURLToPath(new URL('../../src/program/main.js', import.meta.url));
const MANAGERS = [100, 101, 102];
const RESTART_PATIENCE_MS = 300_000;

/** Each of the four phases lasts at least a quarter of `seconds`. Rejects if a report fails. */
export async function endure(
  stores: Stores,
  load: Load,
  seconds: number,
  thinkMs: number,
): Promise<Table> {
  const { cluster, data } = stores;
  const admin = await hearsayClient(stores, 0);
  const managers = await Promise.all(MANAGERS.map((number) => hearsaySession(stores, number)));
  const viewNow = async () => (await admin.status()).view ?? { n: 0, owner: '' };
  const events: Record<string, () => Promise<unknown>> = {
    'only reports': async () => {},
    'a backup': () =>
      promisify(execFile)(process.execPath, [
        PROGRAM,
        'backup',
        join(data, 'tpcc.hearsay'),
        '--frontend',
        cluster.allFrontends.join(),
      ]),
    async 'a killed primary'() {
      const { owner } = await viewNow();
      const primary = cluster.machines.find(({ name }) => owner.startsWith(`${name}.`));
      assert(primary !== undefined, 'the cluster has no primary');
      await primary.kill();
      await sleep(5000);
      primary.start();
      await primary.ready(RESTART_PATIENCE_MS);
    },
    'only reports again': async () => {},
  };
  const table = [
    ['Beside', 'Seconds', 'Reports', 'Transactions a second', 'Longest wait, ms', 'Elections'],
  ];
  for (const [name, event] of Object.entries(events)) {
    const phase = { isOver: false, reports: 0 };
    const before = await viewNow();
    const reporting = managers.map(async (manager) => {
      for (; !phase.isOver; phase.reports++) await manager.report();
    });
    const passing = Promise.all([sleep(1000).then(event), sleep(250 * seconds)]).finally(
      () => (phase.isOver = true),
    );
    const turn = await load.during(() => Promise.all([passing, ...reporting]), thinkMs);
    const figures = [turn.seconds, phase.reports, turn.perSecond, turn.longestWaitMs];
    table.push([name, ...figures.map(rounded), String((await viewNow()).n - before.n)]);
  }
  return table;
}
