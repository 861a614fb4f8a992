/**
 * Measures the workload of TPC-C, and what its terminals wait during a manager's report, beside PostgreSQL.
 * Usage: `node dist/bench/tpcc/tpcc-main.js [TURNS] [SECONDS] [ENDURANCE_SECONDS]`. bench/README.md gives the method.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { wholeNumber } from '../../src/platform/flags/values.js';
import { withPostgres } from '../beside/with-postgres.js';
import { spreadOf } from '../compare-report.js';
import { type BenchProcess, cpuSecondsOf } from '../figures.js';
import { markdownOf, rounded, type Table } from '../table.js';
import { endure } from './endurance.js';
import { Load, type Turn } from './load.js';
import { fillPostgres } from './postgres-schema.js';
import { hearsaySession, postgresClient, postgresSession, type Session } from './stores.js';

const SERVICE = fileURLToPath(new URL('./tpcc-service.js', import.meta.url));
const TERMINALS = 10;
const THINK_MS = 100;
const WARM_UP_MS = 10_000;

const turns = wholeNumber(1, 100).parse(process.argv[2] ?? '3', 'TURNS');
const seconds = wholeNumber(1, 100).parse(process.argv[3] ?? '3', 'SECONDS');
const enduranceSeconds = wholeNumber(0, 86_400).parse(process.argv[4] ?? '0', 'ENDURANCE_SECONDS');

interface Side {
  readonly load: Load;
  readonly manager: Session;
  readonly servers: readonly BenchProcess[];
}

async function sideOf(
  servers: Side['servers'],
  open: (number: number) => Promise<Session>,
): Promise<Side> {
  const load = new Load(await Promise.all(Array.from({ length: TERMINALS }, (_, at) => open(at))));
  await load.during(() => sleep(WARM_UP_MS));
  return { load, manager: await open(TERMINALS), servers };
}

/** Returns the turns of each side. */
async function inTurns<Result>(
  sides: readonly Side[],
  run: (side: Side) => Promise<Result>,
): Promise<Result[][]> {
  const results = sides.map((): Result[] => []);
  for (let turn = 0; turn < turns; turn++)
    for (const [at, side] of sides.entries()) results[at]?.push(await run(side));
  return results;
}

const print = (table: Table): void =>
  void process.stdout.write(`${markdownOf(table).join('\n')}\n\n`);

/** Adds the CPU time of all servers for one transaction. */
async function withCost({ load, servers }: Side, pause: () => Promise<void>) {
  const used = (): number => cpuSecondsOf(servers).reduce((sum, each) => sum + each, 0);
  const before = used();
  const turn = await load.during(pause);
  return { ...turn, cpuMs: (1000 * (used() - before)) / (turn.perSecond * turn.seconds) };
}

async function compare(sides: readonly Side[]): Promise<Table> {
  const pause = (): Promise<void> => sleep(seconds * 1000);
  const full = await inTurns(sides, (side) => withCost(side, pause));
  const quiet = await inTurns(sides, ({ load }) => load.during(pause, THINK_MS));
  const reports = await inTurns(sides, ({ load, manager }) =>
    load.during(() => manager.report(), THINK_MS),
  );
  const median =
    <Key extends string>(key: Key) =>
    (each: Record<Key, number>[]) =>
      rounded(spreadOf(each.map((turn) => turn[key])).median);
  const longest = (each: Turn[]): string =>
    rounded(Math.max(...each.map(({ longestWaitMs }) => longestWaitMs)));
  return [
    ['', 'hearsay', 'PostgreSQL'],
    ['transactions a second', ...full.map(median('perSecond'))],
    ["servers' CPU time for a transaction, ms", ...full.map(median('cpuMs'))],
    ['longest wait without a report, ms', ...quiet.map(longest)],
    ['longest wait during a report, ms', ...reports.map(longest)],
    ['time of the report, s', ...reports.map(median('seconds'))],
  ];
}

await withPostgres(SERVICE, async (stores) => {
  await fillPostgres(await postgresClient(stores));
  const ours = await sideOf(stores.cluster.processes, (number) => hearsaySession(stores, number));
  const sides = [ours, await sideOf(stores.servers.processes, () => postgresSession(stores))];
  print(await compare(sides));
  if (enduranceSeconds > 0) print(await endure(stores, ours.load, enduranceSeconds, THINK_MS));
  for (const { load, manager } of sides) await load.verify(manager);
  const failures = sides.flatMap(({ load }) => load.failures);
  process.stdout.write(
    `The consistency conditions hold. Failed transactions: ${failures.length}\n`,
  );
  for (const failure of new Set(failures)) process.stdout.write(`${failure}\n`);
});
