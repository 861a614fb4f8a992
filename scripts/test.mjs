/**
 * Runs the compiled tests in several Mocha processes: `test.mjs [SUITE] [mocha options]`. The last line is
 * `N passed, N failed`. The exit status is 0 only if a test passed and none failed. dist/test-results/SUITE
 * receives that line (summary.txt) and the seconds of each test file (times.txt).
 *
 * TEST_JOBS sets the number of processes. With TEST_SKIPS=fail, a skipped test counts as a failure.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const tests = join(root, 'dist/test');

const QUICK_LIST = 'test/quick-suite.txt';
const ERROR_LENGTH = 3000;
/** Only a hanging test may reach this, even on a busy machine. */
const UNIT_TIMEOUT_MS = 60_000;
/** Mocha exits by itself after its tests, unless a test has left a timer or a socket open. */
const LINGER_MS = 10_000;
/** Most integration tests start several processes of their own. */
const DEFAULT_JOBS = Math.min(availableParallelism(), 4);

/** These jobs take longest. They start first, so that no core is idle for long at the end. */
const LONG_JOBS = [
  'deploy/',
  'sim/seeds.',
  'world/',
  'chaos/run.',
  'soak/round.',
  'compat/',
  'engine/',
  'integration/',
  'tooling/',
  'tools/page/',
  'bench/',
  'docs/',
  'tools/service-file/',
  'tools/cli/watch.',
  'tools/cli/',
];
/** These tests skip without the right to create namespaces, which no installed program can give. */
const NEEDS_PRIVILEGES = /^(integration\/namespaces|platform\/journal\/journal-process)\./;

const nameOf = (path) => relative(tests, path).replaceAll('\\', '/');
const isIntegration = (file) => file.endsWith('.integration.test.js');

const files = (existsSync(tests) ? readdirSync(tests, { recursive: true }) : [])
  .filter((file) => file.endsWith('.test.js'))
  .map((file) => nameOf(join(tests, file)))
  .toSorted();

const quickRules = readFileSync(join(root, QUICK_LIST), 'utf8')
  .split('\n')
  .map((line) => line.trim())
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => ({ isQuick: line.startsWith('+'), prefix: line.replace(/^[+-] /, '') }));

const isQuick = (file) =>
  quickRules.findLast(({ prefix }) => file.startsWith(prefix))?.isQuick ?? !isIntegration(file);

const SUITES = {
  all: () => true,
  quick: isQuick,
  rest: (file) => !isQuick(file),
  unit: (file) => !isIntegration(file),
  integration: isIntegration,
  properties: (file) =>
    /^import .*(fast-check|database-contract)/m.test(readFileSync(join(tests, file), 'utf8')),
};

/**
 * Divides test files into jobs, one for each Mocha process. The quick unit tests of a folder share a job,
 * because loading their modules takes longer than running them.
 */
function jobsOf(chosen) {
  const jobs = new Map();
  for (const file of chosen) {
    const isUnit = !isIntegration(file);
    const name = isUnit && isQuick(file) ? `${dirname(file)}/` : file;
    if (!jobs.has(name)) jobs.set(name, { name, isUnit, files: [] });
    jobs.get(name).files.push(file);
  }
  const rankOf = ({ name }) => [...LONG_JOBS, ''].findIndex((prefix) => name.startsWith(prefix));
  return [...jobs.values()].toSorted(
    (a, b) => rankOf(a) - rankOf(b) || b.files.length - a.files.length,
  );
}

/** Runs one job, prints its output in one piece, and returns its report. */
async function runJob(job, mochaOptions, results) {
  const reportFile = join(results, `${job.name.replaceAll('/', '-')}.json`);
  const words = [
    join(root, 'node_modules/mocha/bin/mocha.js'),
    // Files come first, because some options take all words that follow.
    ...job.files.map((file) => join(tests, file)),
    ...['--reporter', './scripts/mocha-reporter.mjs', '--reporter-option', `report=${reportFile}`],
    ...(job.isUnit ? ['--timeout', String(UNIT_TIMEOUT_MS)] : []),
    ...(process.env.CI ? ['--forbid-only'] : []),
    ...mochaOptions,
  ];
  const mocha = spawn(process.execPath, words, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] });
  const output = [];
  for (const stream of [mocha.stdout, mocha.stderr])
    stream.on('data', (bytes) => output.push(bytes));
  const watch = setInterval(() => {
    if (!existsSync(reportFile)) return;
    clearInterval(watch);
    setTimeout(() => mocha.kill('SIGKILL'), LINGER_MS).unref();
  }, 1000).unref();
  const [status, signal] = await once(mocha, 'close');
  const report = readReport(job, reportFile, signal ?? `status ${status}`);
  // With --grep, most jobs run no test.
  const ranTests = report.passed + report.failed.length + report.skipped.length > 0;
  if (ranTests) process.stdout.write(`=== ${job.name} ===${Buffer.concat(output).toString()}`);
  return report;
}

/** Reads the report of a job. A process that crashed or did not exit counts as one failure. */
function readReport(job, reportFile, end) {
  const failure = (title) => ({ file: join(tests, job.name), title });
  if (!existsSync(reportFile)) {
    return {
      passed: 0,
      failed: [failure(`Mocha ended without a report (${end})`)],
      skipped: [],
      msByFile: {},
    };
  }
  const report = JSON.parse(readFileSync(reportFile, 'utf8'));
  if (end === 'status 0' || report.failed.length > 0) return report;
  const reason =
    end === 'SIGKILL'
      ? 'the tests left something that kept their process from ending'
      : `Mocha ended with ${end}`;
  return { ...report, failed: [failure(reason)] };
}

async function runAll(jobs, workers, run) {
  const queue = [...jobs];
  const reports = [];
  const work = async () => {
    while (queue.length > 0) reports.push(await run(queue.shift()));
  };
  await Promise.all(Array.from({ length: workers }, work));
  return reports;
}

function timesOf(reports) {
  return reports
    .flatMap(({ msByFile }) => Object.entries(msByFile))
    .toSorted(([, a], [, b]) => b - a)
    .map(([file, ms]) => `${(ms / 1000).toFixed(1).padStart(7)}  ${nameOf(file)}\n`)
    .join('');
}

// Tests reach no outside host, and each of their many Node processes would parse these certificates at its start.
delete process.env.NODE_EXTRA_CA_CERTS;

const mochaOptions = process.argv.slice(2);
const suite = Object.hasOwn(SUITES, mochaOptions[0]) ? mochaOptions.shift() : 'all';
const workers = Number(process.env.TEST_JOBS ?? DEFAULT_JOBS);
if (!Number.isInteger(workers) || workers < 1)
  throw new Error('TEST_JOBS must be a whole number above 0');
const results = join(root, 'dist/test-results', suite);
rmSync(results, { recursive: true, force: true });
mkdirSync(results, { recursive: true });

const jobs = jobsOf(files.filter(SUITES[suite]));
const reports = await runAll(jobs, workers, (job) => runJob(job, mochaOptions, results));

// A log may show only its end, so the summary repeats the error of each failure.
const describe = ({ file, title, error }) =>
  `${file ? `${nameOf(file)}: ` : ''}${title}${error ? `\n  ${error.slice(0, ERROR_LENGTH)}` : ''}`;
const passed = reports.reduce((sum, report) => sum + report.passed, 0);
const failures = reports.flatMap((report) => report.failed).map(describe);
for (const test of reports.flatMap((report) => report.skipped).map(describe)) {
  if (process.env.TEST_SKIPS !== 'fail' || NEEDS_PRIVILEGES.test(test))
    console.log(`skipped ${test}`);
  else failures.push(`${test} (skipped: install the program that it needs)`);
}
for (const { prefix } of quickRules) {
  if (!files.some((file) => file.startsWith(prefix)))
    failures.push(`${QUICK_LIST}: no test matches ${prefix}`);
}
for (const failure of failures) console.log(`FAILED ${failure}`);

const summary = `${passed} passed, ${failures.length} failed`;
writeFileSync(join(results, 'times.txt'), timesOf(reports));
writeFileSync(join(results, 'summary.txt'), `${summary}\n`);
console.log(summary);
process.exitCode = failures.length === 0 && passed > 0 ? 0 : 1;
