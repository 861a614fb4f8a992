/** `npm run chaos:members`: real processes whose members change under load, with the checkers behind. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HearsayError } from '../../src/base/errors.js';
import { helpText } from '../../src/platform/flags/help.js';
import { flag, readValues } from '../../src/platform/flags/options.js';
import { splitWords } from '../../src/platform/flags/split.js';
import { oneOf } from '../../src/platform/flags/values.js';
import { END_SIGNALS } from '../../src/tools/cli/surroundings.js';
import { SystemRandom } from '../../src/platform/runtime/system.js';
import { runChanging } from './changing/run.js';
import { type Scenario, SCENARIOS } from './changing/scenarios.js';
import { inWords } from './figures.js';
import { writeHistory } from './history.js';
import { FLAGS as CHAOS } from './options.js';

const FLAGS = {
  scenario: flag(
    '--scenario NAME',
    'how the members change',
    oneOf(Object.keys(SCENARIOS)),
  ).default('grow'),
  service: flag('--service', 'the service', oneOf(['kv', 'hungry'])).default('kv'),
  seed: CHAOS.seed,
  minutes: CHAOS.minutes,
  isSecure: CHAOS.secure,
  hasConsumer: CHAOS.changes,
  keep: CHAOS.keep,
};

const say = (line: string): void => void process.stdout.write(`${line}\n`);

async function main(words: readonly string[]): Promise<number> {
  const given = splitWords('chaos:members', FLAGS, words);
  if (given.has('--help')) {
    const scenarios = Object.entries(SCENARIOS).map(([name, { about }]) => `${name}: ${about}`);
    say(helpText('npm run chaos:members --', FLAGS, scenarios));
    return 0;
  }
  const values = readValues(FLAGS, given);
  const {
    service,
    isSecure,
    minutes,
    hasConsumer,
    seed = new SystemRandom().below(1_000_000),
  } = values;
  const scenario = SCENARIOS[values.scenario] as Scenario;
  for (const name of END_SIGNALS) process.once(name, () => process.exit(130));
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-members-'));
  say(`${values.scenario}, ${service}, seed ${seed}: ${scenario.about}`);
  const result = await runChanging(
    { scenario, service, isSecure, seed, minutes, hasConsumer },
    folder,
    say,
  );
  const { figures, problems, putAway, history, changes } = result;
  const { updated, answered, fresh, failed, unknown, waits } = figures;
  say(
    `requests: ${updated} updates, ${answered} queries (${fresh} fresh), ${failed} failed, ${unknown} unknown`,
  );
  say(`waits: ${inWords(waits)}; ${changes.length} changes, ${putAway} identities ended`);
  for (const problem of problems.slice(0, 20)) say(`FAILED ${problem}`);
  if (problems.length === 0) say('all promises held');
  if (problems.length === 0 && !values.keep) rmSync(folder, { recursive: true, force: true });
  else {
    const file = join(folder, 'history.jsonl');
    writeHistory(file, history);
    say(`what clients saw is in ${file}; data and logs are in ${folder}`);
  }
  return problems.length === 0 ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2)).catch((error: unknown) => {
  if (!(error instanceof HearsayError) || error.code !== 'INVALID') throw error;
  process.stderr.write(`${error.message}\n`);
  return 2;
});
