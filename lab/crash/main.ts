/** `npm run crash`: the crash-point test. Prints each finding, and the number of states that have passed. */

import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { HearsayError, thrownText } from '../../src/base/errors.js';
import { helpText } from '../../src/platform/flags/help.js';
import { flag, readValues, toggle, type Values } from '../../src/platform/flags/options.js';
import { splitWords } from '../../src/platform/flags/split.js';
import { oneOf, seed, text, wholeNumber } from '../../src/platform/flags/values.js';
import { END_SIGNALS } from '../../src/tools/cli/surroundings.js';
import { SUBJECTS, testCrashes } from './crash-test.js';
import { writeImage } from './image.js';
import { PLANTED_FAULTS, type PlantedFault } from './product.js';
import type { Counts, Finding } from './search.js';

const FLAGS = {
  states: flag(
    '--states N',
    'the different crash states to try',
    wholeNumber(1, 1_000_000),
  ).default(3200),
  subject: flag('--subject NAME', 'try only this subject', oneOf(SUBJECTS.map(({ name }) => name))),
  seed: flag('--seed N', 'determines the choice of states', seed).default(1),
  jobs: flag('--jobs N', 'the subjects that run at a time', wholeNumber(1, 64)).default(3),
  findings: flag('--findings N', 'stop after so many findings', wholeNumber(1, 1000)).default(1),
  killsOnly: toggle('--kills-only', 'leave out the power cuts'),
  checkout: flag('--checkout DIR', 'test the build in another checkout', text),
  plant: flag(
    '--plant',
    'plant a fault, which the test should find',
    oneOf(Object.keys(PLANTED_FAULTS) as PlantedFault[]),
  ),
};

const HELP = helpText('npm run crash --', FLAGS, [
  'Starts the product on the files that kills, power cuts and failed writes leave. Needs Linux with glibc, and cc.',
  'Exit status: 0 all states passed, 1 the test failed, 2 wrong arguments.',
]);

const say = (line: string): void => void process.stdout.write(`${line}\n`);

const describeCounts = ({ states, afterFailure, inRecovery }: Counts): string =>
  `${states} states passed (${afterFailure} after a failed write or sync, ${inRecovery} after a crash during recovery)`;

function onFinding({ subject, story, problem, output, image }: Finding): void {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-crash-finding-'));
  writeImage(image, folder);
  say(
    `FAILED ${subject}, ${story}: ${problem}\nThe files before that start are in ${folder}.\n${output}`,
  );
}

async function run({ subject, checkout, plant, ...options }: Values<typeof FLAGS>): Promise<void> {
  const interruption = new AbortController();
  for (const signal of END_SIGNALS) process.once(signal, () => interruption.abort());
  const result = await testCrashes({
    ...{ ...options, planted: plant, onFinding, signal: interruption.signal },
    subjects: subject === undefined ? undefined : [subject],
    checkout: checkout === undefined ? undefined : resolve(checkout),
    onSubjectEnd: (name, counts) => say(`${name}: ${describeCounts(counts)}`),
  });
  say(
    `${describeCounts(result)}, and ${result.findings.length} failed, in ${Math.round(process.uptime())} s`,
  );
  if (result.findings.length > 0 || interruption.signal.aborted) process.exitCode = 1;
}

try {
  const given = splitWords('crash', FLAGS, process.argv.slice(2));
  if (given.has('--help')) say(HELP);
  else await run(readValues(FLAGS, given));
} catch (error) {
  process.stderr.write(`FAILED ${thrownText(error)}\n`);
  process.exitCode = error instanceof HearsayError && error.code === 'INVALID' ? 2 : 1;
}
