/** Values that the tests of the benchmark share. */

import type { Measured } from '../../bench/tally.js';
import type { RunResult } from '../../bench/result.js';
import type { VirtualScheduler } from '../../lab/sim/hosts/virtual-scheduler.js';

export const measured = (given: Partial<Measured> = {}): Measured => ({
  seconds: 2,
  operations: 1000,
  causalOnly: 0,
  errors: 0,
  errorMessages: [],
  errorCodes: {},
  latencies: [],
  ...given,
});

export const result = (given: Partial<RunResult> = {}): RunResult => ({
  workload: 'updates',
  shape: 'single',
  inFlight: 64,
  seconds: 2,
  operations: 20_000,
  operationsPerSecond: 10_000,
  p50Ms: 5,
  p99Ms: 9.876,
  longestMs: 20,
  errors: 0,
  errorMessages: [],
  errorCodes: {},
  causalOnly: 0,
  processes: [
    { name: 'client', role: 'client', cpuSecondsPer10000: 0.3, cores: 0.3, syncsPerSecond: null },
    { name: 'rm-1', role: 'replica', cpuSecondsPer10000: 0.5, cores: 0.5, syncsPerSecond: 300 },
    { name: 'rm-2', role: 'replica', cpuSecondsPer10000: 0.5, cores: 0.5, syncsPerSecond: 400 },
  ],
  cpuSecondsPer10000: 1.3,
  otherCores: 0.02,
  recordsPerBatch: 40.04,
  gossipBytesPerUpdate: null,
  ...given,
});

/** Lets virtual time pass, and all that is awaited go on in between. */
export async function runFor(scheduler: VirtualScheduler, forMs: number): Promise<void> {
  const endMs = scheduler.monotonicMs() + forMs;
  do {
    await new Promise((resolve) => setImmediate(resolve));
    scheduler.runUntil(Math.min(scheduler.nextDueMs() ?? endMs, endMs));
  } while (scheduler.monotonicMs() < endMs);
  await new Promise((resolve) => setImmediate(resolve));
}
