/** The benchmark itself: a cluster, its clients, and one measurement after the other. */

import { setTimeout as sleep } from 'node:timers/promises';
import { startBenchCluster } from './cluster.js';
import { Drivers } from './drivers.js';
import { type BenchProcess, takeSnapshot } from './figures.js';
import type { BenchOptions } from './flags.js';
import type { Run } from './plan.js';
import { Profiler } from './profile.js';
import { resultOf, type RunResult } from './result.js';
import { KEYS } from './workloads.js';

/** Before the first run: until then the compiler is busier than what it compiles. */
const FIRST_WARM_UP: readonly Run[] = (['mix', 'updates'] as const).map((workload) => ({
  workload,
  shape: 'single',
  inFlight: 64,
}));
const FIRST_WARM_UP_MS = 2000;

/** Before each run: connections are made, queues are filled, and the last run's rest is cleared up. */
const WARM_UP_MS = 1000;

export interface BenchInit {
  readonly options: BenchOptions;
  /** An empty folder for the journals. */
  readonly data: string;
  /** Tells people how far it is. */
  readonly say: (line: string) => void;
  /** Ends everything early: `measureCluster` rejects then. */
  readonly signal: AbortSignal;
}

/** Runs all that the options ask for; leaves no process behind, however it ends. */
export async function measureCluster({
  options,
  data,
  say,
  signal,
}: BenchInit): Promise<RunResult[]> {
  const { gossipLog, seed, serve } = options;
  const cluster = await startBenchCluster({ data, gossipLog, serve, say });
  const drivers = new Drivers(options.drivers, {
    frontends: cluster.frontends,
    seed,
    http: options.http,
  });
  try {
    const processes = [...drivers.processes, ...cluster.processes];
    const profiler = options.profile === null ? null : new Profiler(options.profile, processes);
    await drivers.fill(KEYS);
    for (const run of FIRST_WARM_UP) {
      await drivers.begin(run);
      await sleep(FIRST_WARM_UP_MS, undefined, { signal });
      await drivers.stop();
    }
    const results: RunResult[] = [];
    for (const run of options.runs) {
      const onBegin = (): void => profiler?.begin();
      const result = await measureRun(run, { drivers, processes, options, signal, onBegin });
      results.push(result);
      say(progressOf(result));
      const { workload, shape, inFlight } = run;
      const name = `${workload}-${shape}-${inFlight}`;
      for (const line of (await profiler?.finish(name)) ?? []) say(line);
    }
    return results;
  } finally {
    await drivers.close();
    await cluster.stop();
  }
}

export interface MeasuredCluster extends Pick<BenchInit, 'options' | 'signal'> {
  readonly drivers: Drivers;
  readonly processes: readonly BenchProcess[];
  /** Load before the measurement: resolves when it was enough. @default after a second */
  readonly warmUp?: () => Promise<unknown>;
  /** The warm-up is over. */
  readonly onBegin?: () => void;
  /** Resolves when it has lasted long enough. @default after the seconds of the options */
  readonly enough?: () => Promise<unknown>;
}

/** One measurement with its warm-up. */
export async function measureRun(run: Run, measured: MeasuredCluster): Promise<RunResult> {
  const { drivers, processes, options, signal, onBegin } = measured;
  const { warmUp = () => sleep(WARM_UP_MS, undefined, { signal }) } = measured;
  const { enough = () => sleep(options.seconds * 1000, undefined, { signal }) } = measured;
  await drivers.begin(run);
  await warmUp();
  onBegin?.();
  await drivers.measure();
  const before = await takeSnapshot(processes);
  await enough();
  const after = await takeSnapshot(processes);
  return resultOf(run, await drivers.stop(), before, after);
}

const progressOf = ({ workload, shape, inFlight, operationsPerSecond }: RunResult): string =>
  `${workload}, ${shape}, ${inFlight} in flight: ${operationsPerSecond.toFixed(0)} a second`;
