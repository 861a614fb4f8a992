/** Plants one mutant, and reports whether its directed test or the simulator detects it. */

import { testFails } from './directed.js';
import { type DirectedTest, type Mutant, namesOf } from './mutant.js';
import { type Finding, simulate } from './simulator.js';

export interface Search {
  readonly seeds: number;
  readonly jobs: number;
  /** Uses the simulator even if the mutant names a directed test. */
  readonly simulator: boolean;
}

/** What became of a mutant; `by` says which promise was broken, or why it was not found. */
interface Outcome {
  readonly isFound: boolean;
  readonly by: string;
  readonly seed: number | null;
}

export async function tryMutant(
  mutant: Mutant,
  options: Search,
  signal: AbortSignal,
): Promise<Outcome> {
  const { id, test } = mutant;
  if (test !== undefined && !options.simulator) return tryTest(id, test, signal);
  const found = await findSeed(mutant, options, signal);
  if (found === null) return { isFound: false, by: 'NOT FOUND', seed: null };
  const { seed, problem } = found;
  // What the product fails as well without the bug is not the mutant's fault.
  if ((await simulate({ mutant: null, ...only(seed), signal })) !== null) {
    return { isFound: false, by: FAILS_ANYWAY, seed };
  }
  return { isFound: true, by: promiseOf(problem), seed };
}

const only = (seed: number) => ({ from: seed, seeds: 1, jobs: 1 });

/** Tries the seed that last found the mutant, then all others. */
async function findSeed(
  { id: mutant, seed }: Mutant,
  { seeds, jobs }: Search,
  signal: AbortSignal,
): Promise<Finding | null> {
  const found = seed === undefined ? null : await simulate({ mutant, ...only(seed), signal });
  return found ?? simulate({ mutant, from: 1, seeds, jobs, signal });
}

const FAILS_ANYWAY = 'FAILS WITHOUT THE BUG TOO';

/** The tests that have passed without a mutant. Many mutants share one slow test. */
const passing = new Set<string>();

async function tryTest(mutant: string, test: DirectedTest, signal: AbortSignal): Promise<Outcome> {
  if (!(await testFails(test, { mutant, signal }))) {
    return { isFound: false, by: 'NOT FOUND', seed: null };
  }
  const by = namesOf(test);
  if (!passing.has(by) && (await testFails(test, { mutant: null, signal }))) {
    return { isFound: false, by: FAILS_ANYWAY, seed: null };
  }
  passing.add(by);
  return { isFound: true, by, seed: null };
}

/** Problems begin with the promise that was broken; figures in it differ from run to run. */
const promiseOf = (problem: string): string =>
  (problem.split(/[:\n]/, 1)[0] ?? problem)
    .replace(/ after \d+ ms/, '')
    .replace(/^without rm-\d+$/, 'no rest without one replica')
    .slice(0, 60);
