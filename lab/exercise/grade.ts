/** Searches seeded runs for a failure of a student's functions, shortens the failure, and writes the report. */

import { type Failure, GUARANTEES } from './guarantees.js';
import type { Functions } from './replica.js';
import { Run, type Step } from './run.js';
import { type Script, scriptOf, simplerThan } from './script.js';
import { EndlessLoop, withinLimit } from './student-file.js';

/** Different runs shrink to different histories, so the search compares this many. */
const FAILURES_COMPARED = 20;

export interface Finding {
  readonly seed: number;
  readonly script: Script;
  readonly steps: readonly Step[];
  readonly failure: Failure;
}

const linesOf = ({ steps }: Finding): number =>
  steps.reduce((sum, { notes }) => sum + 1 + notes.length, 0);

/** Returns the shortest failure in the runs of these seeds, or null. */
export function grade(functions: Functions, firstSeed: number, seeds: number): Finding | null {
  const findings: Finding[] = [];
  for (
    let seed = firstSeed;
    seed < firstSeed + seeds && findings.length < FAILURES_COMPARED;
    seed++
  ) {
    const found = attempt(functions, seed, scriptOf(seed));
    if (found === null) continue;
    const shortest = shrink(functions, found);
    if (shortest.failure.guarantee === null) return shortest;
    findings.push(shortest);
  }
  return findings.toSorted((a, b) => linesOf(a) - linesOf(b))[0] ?? null;
}

function attempt(functions: Functions, seed: number, script: Script): Finding | null {
  const run = new Run(functions);
  let failure: Failure | null;
  try {
    failure = withinLimit(() => run.play(script));
  } catch (error) {
    if (!(error instanceof EndlessLoop)) throw error;
    failure = error;
  }
  return failure === null ? null : { seed, script, steps: run.steps, failure };
}

/** Simplifies the script while it fails and its story does not grow. Each run of an endless loop would cost seconds. */
function shrink(functions: Functions, found: Finding): Finding {
  if (found.failure instanceof EndlessLoop) return found;
  for (const script of simplerThan(found.script)) {
    const simpler = attempt(functions, found.seed, script);
    if (simpler === null) continue;
    if (simpler.failure instanceof EndlessLoop || linesOf(simpler) <= linesOf(found))
      return shrink(functions, simpler);
  }
  return found;
}

/** Returns the lines that a student reads. */
export function reportOf(
  file: string,
  { seed, steps, failure: { guarantee, message } }: Finding,
): string[] {
  const verdict =
    guarantee === null
      ? `${file} fails in one of its functions.`
      : `${file} breaks the guarantee "${guarantee}". ${GUARANTEES[guarantee] ?? ''}`;
  const story = steps.flatMap(({ text, notes }, index) => [
    `${String(index + 1).padStart(2)}. ${text}`,
    ...notes.map((note) => `      ${note}`),
  ]);
  return [
    verdict,
    '',
    `The shortest history that was found (seed ${seed}):`,
    ...story,
    '',
    message,
  ];
}
