/**
 * `npm run bench:page`: runs the commands of bench/README.md one after another, and prints their tables. The
 * full reports go to standard error. The exit status is 1 if a command failed, and 2 for wrong flags.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { thrownText } from '../src/base/errors.js';
import { helpText } from '../src/platform/flags/help.js';
import { flag, readValues, toggle, usageError } from '../src/platform/flags/options.js';
import { splitWords } from '../src/platform/flags/split.js';
import { listOf, oneOf } from '../src/platform/flags/values.js';
import { END_SIGNALS } from '../src/tools/cli/surroundings.js';
import { describeMachine } from './machine.js';
import { platform } from './report.js';

/** A program of this folder with its flags, then the settings for the page, then those for `--trial`. */
type Command = readonly [string, string, string];

const UPDATES = '--only updates --sessions single --in-flight 64 --seconds 1';

const SECTIONS = {
  regions: [['main.js --regions', '', '--seconds 1']],
  stores: [
    ['main.js --serve --beside merged,redis,postgres,etcd,couchdb --seconds 1', '', '--turns 1'],
  ],
  bank: [['bank-main.js', '7 2', '1 1']],
  import: [['import-main.js', '5', '1']],
  http: [[`main.js --serve --http --beside merged,etcd ${UPDATES}`, '--turns 9', '--turns 1']],
  watches: [
    ['watch-main.js', '5', '1'],
    ['live/live-main.js', '100 20 5', '10 10 1'],
  ],
  features: [
    [`main.js --compare extras ${UPDATES}`, '--turns 5', '--turns 1'],
    [`main.js --compare tls ${UPDATES}`, '--turns 5', '--turns 1'],
  ],
  growth: [['main.js --growth --seconds 1', '', '--most 3']],
  large: [
    [
      'large-state.js --rate 200',
      '--gigabytes 0,0.05,0.5 --seconds 10',
      '--gigabytes 0,0.001 --seconds 1',
    ],
  ],
  overload: [['main.js --overload', '', '--seconds 1']],
} as const satisfies Record<string, readonly Command[]>;

const NAMES = Object.keys(SECTIONS) as (keyof typeof SECTIONS)[];

const FLAGS = {
  only: flag('--only NAME,…', `sections: ${NAMES.join(', ')}`, listOf(oneOf(NAMES))),
  plots: flag('--plots DIR', 'folder for the plots of growth and overload').default(null),
  trial: toggle('--trial', 'use the shortest settings, to check that the commands work'),
};

const FOLDER = fileURLToPath(new URL('.', import.meta.url));
const interruption = new AbortController();

function commit(): string {
  try {
    const words = ['describe', '--always', '--dirty', '--exclude=*'];
    return execFileSync('git', words, { cwd: FOLDER, encoding: 'utf8' }).trim();
  } catch {
    return 'unknown';
  }
}

/** Runs a command, and prints its tables and warnings. Returns whether it succeeded. */
async function run([program = '', ...words]: readonly string[]): Promise<boolean> {
  const beganMs = performance.now();
  const child = spawn(process.execPath, [`${FOLDER}${program}`, ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const stop = (): void => void child.kill('SIGINT');
  interruption.signal.addEventListener('abort', stop);
  const ended = once(child, 'close');
  console.log(`\n\`node dist/bench/${[program, ...words].join(' ')}\``);
  let previous = '';
  for await (const line of createInterface({ input: child.stdout })) {
    if (!/^[|!] /.test(line)) console.error(line);
    else console.log(line[0] === previous[0] ? line : `\n${line}`);
    previous = line;
  }
  await ended;
  interruption.signal.removeEventListener('abort', stop);
  const seconds = ((performance.now() - beganMs) / 1000).toFixed(0);
  console.log(child.exitCode === 0 ? `\nTook ${seconds} s.` : `\n! Failed after ${seconds} s.`);
  return child.exitCode === 0;
}

async function main(): Promise<void> {
  const given = splitWords('bench:page', FLAGS, process.argv.slice(2));
  if (given.has('--help')) {
    const about = 'Measures the figures of docs/operating/performance.md, with all data in TMPDIR.';
    console.log(helpText('npm run bench:page --', FLAGS, [about]));
    return;
  }
  const { only = NAMES, plots, trial } = readValues(FLAGS, given);
  const machine = await describeMachine(tmpdir());
  if (machine.journalsInMemory)
    throw usageError(`${tmpdir()} is in memory, where fsync is free: set TMPDIR to a disk`);
  for (const name of END_SIGNALS) process.on(name, () => interruption.abort());
  const { date, loadAverage } = machine;
  console.log(`Commit ${commit()}, ${platform(machine)}, ${date}, load ${loadAverage.toFixed(2)}`);
  for (const name of only) {
    console.log(`\n## ${name}`);
    const draws = plots !== null && (name === 'growth' || name === 'overload');
    for (const [command, full, short] of SECTIONS[name]) {
      const words = `${command} ${trial ? short : full}`.trim().split(' ');
      if (!(await run(draws ? [...words, '--plots', plots] : words))) process.exitCode = 1;
      if (interruption.signal.aborted) return;
    }
  }
}

try {
  await main();
} catch (error) {
  console.error(thrownText(error));
  process.exitCode = 2;
}
