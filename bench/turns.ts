/** Lets several sides take turns under the same load, so that other load on the machine slows all alike. */

import { setTimeout as sleep } from 'node:timers/promises';
import { type BenchProcess, cpuSecondsOf } from './figures.js';
import type { Run } from './plan.js';
import type { RunResult } from './result.js';

/** Looking takes processor time as well. */
const LOOK_AGAIN_MS = 100;

/** Processes that wait for a server that is gone use next to nothing: after so many times as long it is enough. */
const PATIENCE = 20;

export interface Side {
  measure(run: Run): Promise<RunResult>;
  close(): Promise<void>;
}

export interface TurnsInit {
  readonly turns: number;
  /** Tells people how far it is. */
  readonly say: (line: string) => void;
}

/** Returns the results of each side, in the order of the turns. */
export async function takeTurns(
  run: Run,
  sides: readonly Side[],
  { turns, say }: TurnsInit,
): Promise<RunResult[][]> {
  const results = sides.map((): RunResult[] => []);
  const order = [...sides.entries()];
  for (let turn = 1; turn <= turns; turn++) {
    for (const [index, side] of order) results[index]?.push(await side.measure(run));
    // A later side may find a warmer processor.
    order.reverse();
    say(`${run.workload}, ${run.inFlight} in flight: ${turn} of ${turns} turns`);
  }
  return results;
}

/** Waits until these processes have had so much processor time from now on, or waited for it in vain. */
export async function untilUsed(
  processes: readonly BenchProcess[],
  seconds: number,
  signal: AbortSignal,
): Promise<void> {
  const used = (): number => cpuSecondsOf(processes).reduce((sum, each) => sum + each, 0);
  const end = used() + seconds;
  const endMs = performance.now() + PATIENCE * seconds * 1000;
  while (used() < end && performance.now() < endMs)
    await sleep(LOOK_AGAIN_MS, undefined, { signal });
}
