/** Runs the simulator as a process of its own, and reads what it found. */

import { join } from 'node:path';
import { PROJECT } from '../tooling/project-copy.js';
import { type Run, runNode } from './planted.js';

const COMMAND = join(PROJECT, 'dist/src/main.js');

export interface Simulation extends Run {
  readonly from: number;
  readonly seeds: number;
  readonly jobs: number;
}

/** The first seed that failed, and why. */
export interface Finding {
  readonly seed: number;
  readonly problem: string;
}

/** How a problem begins that says only that nothing much happened: that is no bug found. */
const EMPTY_RUN = 'this run proves nothing';

/** The first seed that breaks a promise, or null when none does. Rejects when the simulator breaks down. */
export async function simulate(simulation: Simulation): Promise<Finding | null> {
  const end = simulation.from + simulation.seeds;
  for (let from = simulation.from; from < end;) {
    const failed = await firstFailure({ ...simulation, from, seeds: end - from });
    if (failed === null) return null;
    const problem = failed.problems.find((text) => !text.startsWith(EMPTY_RUN));
    if (problem !== undefined) return { seed: failed.seed, problem };
    from = failed.seed + 1;
  }
  return null;
}

interface FailedSeed {
  readonly seed: number;
  readonly problems: readonly string[];
}

/** It stops at the first seed that fails; seeds that were under way then are told as well. */
async function firstFailure(simulation: Simulation): Promise<FailedSeed | null> {
  const { from, seeds, jobs } = simulation;
  const words = ['--seed', from, '--seeds', seeds, '--jobs', jobs].map(String);
  const { status, stdout, stderr } = await runNode(
    [COMMAND, 'sim', ...words, '--json'],
    simulation,
  );
  if (status !== 0 && status !== 1) {
    throw new Error(`the simulator ended with status ${status}:\n${stderr.slice(-2000)}`);
  }
  const { failed } = JSON.parse(stdout) as { readonly failed: readonly FailedSeed[] };
  return failed[0] ?? null;
}
