/** Runs the compiled tests in several processes. The exit status is 0 only if a test passed and none failed. */

import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { runJob } from './testing/job.mjs';
import { LEVELS, listTests } from './testing/levels.mjs';
import { testsOfSource, testsWithin } from './testing/paths.mjs';
import { Progress } from './testing/progress.mjs';
import { latestResult, StoredResults } from './testing/results.mjs';
import { jobsOf, recordTimes } from './testing/schedule.mjs';
import { Turns, watchIdleCores } from './testing/turns.mjs';

const HELP = `Usage: npm test -- [PATH…] [OPTIONS]

  PATH            a file or folder of tests, or of the sources that they test
  --level A,B     any of ${LEVELS.join(', ')} (default: quick; for sources also ci; for a folder of tests also full)
  --failed        only the files that failed when they last ran
  --grep PATTERN  only the tests whose title matches
  --bail          stop at the first failure
  --resume        skip the files that have passed with the same sources
  --record        write the files' times to test/times.txt

TEST_JOBS fixes the number of processes. With TEST_SKIPS=fail, a skipped test counts as a failure.
SEARCH_RESULTS names the folder for the results of the level search (default: ~/.cache/hearsay-search).`;

/** These tests skip without the right to create namespaces, which no installed program can give. */
const NEEDS_PRIVILEGES = /^(integration\/namespaces|platform\/journal\/journal-process)\./;

/** These further workers run files only while a core is idle. */
const SPARE_WORKERS = process.env.TEST_JOBS === undefined ? 2 : 0;

function exit(status, message) {
  (status === 0 ? console.log : console.error)(message);
  process.exit(status);
}

function readArguments() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }];
  const options = {
    level: text,
    grep: text,
    failed: flag,
    bail: flag,
    resume: flag,
    record: flag,
    help: flag,
  };
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    return exit(2, `${error.message}\n\n${HELP}`);
  }
}

/** Returns the tests of the levels in `--level`, or else of the usual levels. */
function ofLevels(tests, usual) {
  const levels = flags.level?.split(',') ?? usual;
  if (!levels.every((level) => LEVELS.includes(level)))
    exit(2, `--level takes any of ${LEVELS.join(', ')}, not "${flags.level}"`);
  return tests.filter(({ level }) => level === null || levels.includes(level));
}

function testsOfPath(tests, word) {
  const path = resolve(word);
  if (!existsSync(path)) exit(2, `${word} does not exist: give a path from the project's folder`);
  const within = testsWithin(tests, path);
  const found =
    within.length > 0
      ? ofLevels(within, path.endsWith('.test.ts') ? LEVELS : ['quick', 'ci', 'full'])
      : ofLevels(testsOfSource(tests, path), ['quick', 'ci']);
  if (found.length === 0)
    exit(2, `${word} has no tests at this level: add --level full, or name a folder of test/`);
  return found;
}

function choose(tests) {
  const named = new Set(paths.flatMap((word) => testsOfPath(tests, word)));
  const chosen =
    paths.length > 0
      ? tests.filter((test) => named.has(test))
      : ofLevels(tests, flags.failed ? LEVELS : ['quick']);
  if (!flags.failed) return chosen;
  const failed = chosen.filter(({ id }) => latestResult(id)?.failed.length > 0);
  return failed.length > 0 ? failed : exit(0, 'No test file has failed.');
}

function withSkipsJudged(result) {
  if (process.env.TEST_SKIPS !== 'fail' || NEEDS_PRIVILEGES.test(result.id)) return result;
  const error = 'skipped: install the program that it needs';
  const skips = result.skipped.map((title) => ({ title, error }));
  return { ...result, failed: [...result.failed, ...skips], skipped: [] };
}

const isComplete = ({ failed, skipped }) => failed.length + skipped.length === 0;

function onResult(reported, output) {
  const result = withSkipsJudged(reported);
  results.set(result.id, result);
  // A part of a file's tests cannot show that the file passes.
  if (flags.grep === undefined || result.failed.length > 0) stored.add(result);
  progress.showFailures(result, output);
  if (flags.bail && result.failed.length > 0) bail.abort();
}

async function work(jobs) {
  const options = { grep: flags.grep, bail: flags.bail };
  while (jobs.length > 0 && !bail.signal.aborted) {
    const unstarted = await runJob(jobs.shift(), { options, onResult, signal: bail.signal, turns });
    if (unstarted.length > 0) jobs.unshift(unstarted);
  }
}

const { values: flags, positionals: paths } = readArguments();
if (flags.help) exit(0, HELP);
if (flags.record && flags.grep !== undefined) exit(2, '--record times whole files: omit --grep');
// Many tests wait for other processes, so one more job keeps the cores busy.
const workers = Number(process.env.TEST_JOBS ?? Math.min(availableParallelism() + 1, 6));
if (!Number.isInteger(workers) || workers < 1) exit(2, 'TEST_JOBS must be a whole number above 0');
// Tests reach no outside host, and each of their many Node processes would parse these certificates at its start.
delete process.env.NODE_EXTRA_CA_CERTS;

const { tests, problems } = listTests();
const chosen = choose(tests);
const stored = new StoredResults(chosen);
const results = new Map(
  (flags.resume ? chosen : [])
    .map(({ id }) => [id, stored.get(id)])
    .filter(([, result]) => result !== null && isComplete(result)),
);
const progress = new Progress(chosen, results);
const bail = new AbortController();
const jobs = jobsOf(
  chosen.filter(({ id }) => !results.has(id)),
  workers,
);
const turns = new Turns(workers);
watchIdleCores(() => turns.admitOne());
await Promise.all(Array.from({ length: workers + SPARE_WORKERS }, () => work(jobs)));
if (flags.record) recordTimes(tests, [...results.values()].filter(isComplete));
process.exitCode = progress.end(problems) ? 0 : 1;
