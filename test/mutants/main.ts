/**
 * `npm run sim:mutants`: puts bugs into the product, one at a time, and lets the simulator look for each, or a
 * directed test where chance hardly finds it. Prints a table in Markdown, a row as soon as it is known. The
 * exit status is 0 if every one was found, 1 if not, 2 for wrong flags, 130 when interrupted.
 */

import { parseArgs } from 'node:util';
import { END_SIGNALS } from '../../src/tools/cli/surroundings.js';
import type { Mutant } from './mutant.js';
import { MUTANTS, mutantOf } from './mutants.js';
import { type Search, tryMutant } from './try-mutant.js';

interface Options extends Search {
  readonly mutants: readonly Mutant[];
}

function readOptions(words: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...words],
    options: {
      only: { type: 'string' },
      seeds: { type: 'string', default: '2000' },
      jobs: { type: 'string', default: '2' },
      simulator: { type: 'boolean', default: false },
    },
  });
  const mutants = values.only?.split(',').map(mutantOf) ?? MUTANTS;
  const { simulator } = values;
  return { mutants, seeds: readCount(values.seeds), jobs: readCount(values.jobs), simulator };
}

function readCount(text: string): number {
  if (!/^[1-9][0-9]{0,6}$/.test(text)) throw new RangeError(`${text} is not a number from 1 on`);
  return Number(text);
}

const row = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;

async function main(): Promise<number> {
  const options = readOptions(process.argv.slice(2));
  const interruption = new AbortController();
  // More than once: the shell and npm may both pass it on.
  for (const name of END_SIGNALS) process.on(name, () => interruption.abort());
  console.log(row(['mutant', 'rule', 'what is broken', 'found by', 'seed', 's']));
  console.log(row(['---', '---', '---', '---', '---', '---']));
  let missed = 0;
  const seedsToRecord: string[] = [];
  try {
    for (const mutant of options.mutants) {
      const beganMs = performance.now();
      const { isFound, by, seed } = await tryMutant(mutant, options, interruption.signal).catch(
        (error: unknown) => {
          interruption.signal.throwIfAborted();
          // One outdated mutant must not hide the results of the rest.
          console.error(error);
          return { isFound: false, by: 'CANNOT BE RUN', seed: null };
        },
      );
      if (!isFound) missed++;
      else if (mutant.test === undefined && seed !== mutant.seed) {
        seedsToRecord.push(`  ${mutant.id}: seed: ${seed}`);
      }
      const seconds = ((performance.now() - beganMs) / 1000).toFixed(0);
      console.log(row([mutant.id, mutant.rule, mutant.about, by, String(seed ?? '-'), seconds]));
    }
  } catch (error) {
    if (!interruption.signal.aborted) throw error;
    return 130;
  } finally {
    if (seedsToRecord.length > 0) {
      console.log(['Record these seeds in test/mutants:', ...seedsToRecord].join('\n'));
    }
  }
  console.log(`${options.mutants.length - missed} of ${options.mutants.length} found`);
  return missed === 0 ? 0 : 1;
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(error instanceof RangeError ? error.message : error);
  process.exitCode = error instanceof RangeError ? 2 : 1;
}
