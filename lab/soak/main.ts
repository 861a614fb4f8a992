/** `npm run soak`: a working day at the task board, in a real browser. Prints each round, and then the figures. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HearsayError, thrownText } from '../../src/base/errors.js';
import { SeededRandom } from '../../src/base/random.js';
import { helpText } from '../../src/platform/flags/help.js';
import { flag, readValues, toggle, type Values } from '../../src/platform/flags/options.js';
import { splitWords } from '../../src/platform/flags/split.js';
import { oneOf, seed } from '../../src/platform/flags/values.js';
import { SystemRandom } from '../../src/platform/runtime/system.js';
import { END_SIGNALS } from '../../src/tools/cli/surroundings.js';
import { minutes } from '../chaos/options.js';
import { Day, type Sizes } from './day.js';
import { Device } from './device.js';
import { Site } from './site.js';
import { TABS } from './work.js';

const FLAGS = {
  minutes: flag(
    '--minutes N',
    'start rounds for this long, and until all releases are deployed (default: one round, no release)',
    minutes,
  ),
  browser: flag('--browser', 'the browser', oneOf(['chromium', 'firefox'])).default('chromium'),
  small: toggle('--small', 'use a tenth of the tasks and of the queued updates'),
  large: toggle(
    '--large',
    'add older tasks, so that the device holds ten times the rows that it shows',
  ),
  seed: flag('--seed N', 'determines the updates and the faults (default: random)', seed),
};

const HELP = helpText('npm run soak --', FLAGS, [
  'Works at the task board under faults, and compares its own ledger with the tables.',
  'Exit status: 0 nothing was lost or doubled, 1 the test failed, 2 wrong arguments.',
]);

const FULL = { tasks: 5000, queued: 2000 };
const SMALL = { tasks: 500, queued: 200 };
const DRAWN_SEEDS = 1_000_000;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function spread(timesMs: readonly number[]): string {
  const sorted = timesMs.map(Math.round).sort((one, other) => one - other);
  return `median ${sorted[Math.floor(sorted.length / 2)]} ms, longest ${sorted.at(-1)} ms`;
}

function figureLines({ counts, desk, openings, rollout, sizes }: Day): string[] {
  const { stored, notes, forced, withdrawn, refused, retried, uncertain, reloads, kills } =
    desk.counts;
  return [
    `updates: ${stored} stored (${notes} of 100 kB, ${forced} forced, ${withdrawn} withdrawn, ${refused} refused by the rule, ${retried} retried), ${uncertain} interrupted in the call`,
    `faults: ${counts.rounds} outages, ${reloads} reloads, ${kills} killed browsers, ${counts.dropped} dropped connections, ${counts.serverKills} killed servers, ${counts.lostMajorities} lost majorities, ${counts.weeks} weeks away`,
    `releases: ${rollout.descriptions.join('; ') || 'none'}`,
    `opening a store with ${sizes.tasks + sizes.archived} rows and ${sizes.queued} pending updates: ${spread(openings.map(({ storeMs }) => storeMs))}`,
    `loading the page with that store: ${spread(openings.map(({ pageMs }) => pageMs))}`,
  ];
}

async function soak(options: Values<typeof FLAGS>): Promise<void> {
  const { browser, minutes = 0, seed = new SystemRandom().below(DRAWN_SEEDS) } = options;
  const shown = options.small ? SMALL : FULL;
  const sizes: Sizes = { ...shown, archived: options.large ? 9 * shown.tasks : 0 };
  let fail: (problem: string) => void = () => {};
  const failure = new Promise<never>((_, reject) => {
    fail = (problem) => reject(new Error(problem));
  });
  for (const signal of END_SIGNALS) process.once(signal, () => fail(`ended by ${signal}`));
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-soak-'));
  const device = new Device(browser, join(folder, 'profile'), fail);
  const site = await Site.open(join(folder, 'board'), fail);

  async function play(): Promise<void> {
    say(
      `seed ${seed}: ${TABS} tabs of ${browser} watch ${sizes.tasks} tasks; data and logs in ${folder}`,
    );
    const { bytes, gzippedBytes } = await site.scriptSize();
    const day = await Day.begin(site, device, sizes, new SeededRandom(seed));
    const startMs = performance.now();
    const elapsedS = (): number => Math.round((performance.now() - startMs) / 1000);
    const isOver = (): boolean =>
      minutes === 0 || (elapsedS() >= 60 * minutes && day.rollout.isComplete);
    do {
      await (minutes === 0 ? day.playRound() : day.playRoundWithRelease());
      say(
        `round ${day.counts.rounds} matches after ${elapsedS()} s and ${day.desk.counts.stored} updates`,
      );
    } while (!isOver());
    for (const line of figureLines(day)) say(line);
    say(`the browser's largest process: ${Math.round(device.largestProcessBytes() / 1e6)} MB`);
    say(
      `bundle with React: ${Math.round(bytes / 1000)} kB, gzipped ${Math.round(gzippedBytes / 1000)} kB`,
    );
  }

  try {
    await Promise.race([play(), failure]);
  } finally {
    await Promise.allSettled([device.kill(), site.close()]);
  }
  rmSync(folder, { recursive: true });
  say('nothing was lost or doubled');
}

try {
  const given = splitWords('soak', FLAGS, process.argv.slice(2));
  if (given.has('--help')) say(HELP);
  else await soak(readValues(FLAGS, given));
} catch (error) {
  process.stderr.write(`FAILED ${thrownText(error)}\n`);
  // A round may still be running.
  process.exit(error instanceof HearsayError && error.code === 'INVALID' ? 2 : 1);
}
