/** `npm run sim:releases`: plays a range of seeds of the test of releases, and prints the failures and the counts. */

import { HearsayError, thrownText } from '../../../src/base/errors.js';
import { helpText } from '../../../src/platform/flags/help.js';
import { flag, readValues, toggle, type Values } from '../../../src/platform/flags/options.js';
import { splitWords } from '../../../src/platform/flags/split.js';
import { seed, wholeNumber } from '../../../src/platform/flags/values.js';
import { playChain } from './chain/play-chain.js';
import { playConversions } from './conversions/play-conversions.js';
import { playFirstCounter } from './first-counter/play-first-counter.js';
import { playJobs } from './jobs/play-jobs.js';
import { playReleases } from './play-releases.js';
import { playSharing } from './sharing/play-sharing.js';

const FLAGS = {
  first: flag('--seed N', 'the first seed', seed).default(1),
  seeds: flag('--seeds N', 'the number of seeds', wholeNumber(1, 1_000_000)).default(1),
  forced: toggle('--forced', 'add forced updates, with their constraints and migrations'),
  conversions: toggle(
    '--conversions',
    'convert a column twice instead, with a device and a restore',
  ),
  devices: toggle('--devices', 'like --conversions, with early pages and offline upserts'),
  chain: toggle('--chain', 'let shops sell through a conversion and a refill instead'),
  sharing: toggle('--sharing', 'let devices hold shared documents, while their scope changes'),
  jobs: toggle('--jobs', 'run jobs through kills, releases and a restore instead'),
  counter: toggle('--counter', 'give a table its first counter instead'),
  trace: toggle('--trace', "print each event as JSON, and the servers' logs"),
};

const HELP = helpText('npm run sim:releases --', FLAGS, [
  'Rolls out edits of a service in a simulated cluster, during retries, kills and cuts.',
  'Exit status: 0 all seeds passed, 1 a seed failed, 2 wrong arguments.',
]);

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function playOf(flags: Values<typeof FLAGS>) {
  if (flags.sharing) return playSharing;
  if (flags.chain) return playChain;
  if (flags.jobs) return playJobs;
  if (flags.counter) return playFirstCounter;
  return flags.conversions || flags.devices ? playConversions : playReleases;
}

async function run(flags: Values<typeof FLAGS>): Promise<void> {
  const { first, seeds, forced, devices, trace } = flags;
  const play = playOf(flags);
  const counts = new Map<string, number>();
  let failed = 0;
  for (let seed = first; seed < first + seeds; seed++) {
    const report = await play({ seed, forced, devices, trace });
    const { plan, violations, refusals } = report;
    for (const outcome of report.outcomes) counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
    if (trace)
      say([...report.events.map((event) => JSON.stringify(event)), ...report.said].join('\n'));
    if (violations.length > 0) failed++;
    if (seeds === 1)
      say([plan, ...refusals.map((text) => `refused start of ${text}`), ...violations].join('\n'));
    else if (violations.length > 0) say(`seed ${seed} (${plan})\n  ${violations[0]}`);
  }
  for (const outcome of [...counts.keys()].sort()) say(`${outcome}: ${counts.get(outcome)}`);
  const { user, system } = process.cpuUsage();
  say(
    `${seeds - failed} passed, ${failed} failed, in ${Math.round((user + system) / 1e6)} s of CPU time`,
  );
  if (failed > 0) process.exitCode = 1;
}

try {
  const given = splitWords('sim:releases', FLAGS, process.argv.slice(2));
  if (given.has('--help')) say(HELP);
  else await run(readValues(FLAGS, given));
} catch (error) {
  process.stderr.write(`FAILED ${thrownText(error)}\n`);
  process.exitCode = error instanceof HearsayError && error.code === 'INVALID' ? 2 : 1;
}
