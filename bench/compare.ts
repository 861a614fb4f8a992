/**
 * What something costs that can be switched off: two clusters, one with it and one without, take turns under
 * the same load, so that whatever else the machine does strikes both. Each is one process, and its processor
 * time is what is compared: that is all there is to throughput once processors are busy.
 */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { Drivers } from './drivers.js';
import { type BenchInit, measureRun } from './measure.js';
import type { Compared, Run } from './plan.js';
import type { RunResult } from './result.js';
import { type Side, takeTurns, untilUsed } from './turns.js';
import { KEYS } from './workloads.js';

/** Until a side has done so many, the compiler is busier than what it compiles. */
const WARM_UP_OPERATIONS = 10_000;

/** The same run on both sides, turn by turn. */
export interface Comparison {
  readonly run: Run;
  readonly on: readonly RunResult[];
  readonly off: readonly RunResult[];
}

export interface CompareInit extends BenchInit {
  readonly compared: Compared;
}

/** Runs all that the options ask for on both sides; leaves no process behind, however it ends. */
export async function compare(init: CompareInit): Promise<Comparison[]> {
  const { options, say } = init;
  const on = await open(init, true);
  const off = await open(init, false).catch(async (error: unknown) => {
    await on.close();
    throw error;
  });
  try {
    const comparisons: Comparison[] = [];
    for (const run of options.runs) {
      for (const side of [on, off]) await warmUp(side, run);
      const [withIt = [], without = []] = await takeTurns(run, [on, off], {
        turns: options.turns,
        say,
      });
      comparisons.push({ run, on: withIt, off: without });
    }
    return comparisons;
  } finally {
    await Promise.all([on.close(), off.close()]);
  }
}

async function warmUp(side: Side, run: Run): Promise<void> {
  for (let done = 0; done < WARM_UP_OPERATIONS;) done += (await side.measure(run)).operations;
}

async function open(
  { compared, data, options, signal }: CompareInit,
  isOn: boolean,
): Promise<Side> {
  const folder = join(data, isOn ? 'on' : 'off');
  mkdirSync(folder);
  const drivers = new Drivers(1, { frontends: [], seed: options.seed });
  const hasAll = isOn && compared === 'extras';
  try {
    await drivers.host({
      ...{ data: folder, metrics: isOn && compared !== 'tls' },
      ...{ gossipLog: hasAll ? 'on' : 'off', page: hasAll, secure: isOn && compared === 'tls' },
    });
    await drivers.fill(KEYS);
    return {
      measure: (run) => {
        const { processes } = drivers;
        // Of a machine that others use as well a turn takes what it gets, until it has had enough.
        const enough = (): Promise<void> => untilUsed(processes, options.seconds, signal);
        return measureRun(run, { drivers, processes, options, signal, enough });
      },
      close: () => drivers.close(),
    };
  } catch (error) {
    await drivers.close();
    throw error;
  }
}
