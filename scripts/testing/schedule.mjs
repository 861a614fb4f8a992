/** Divides tests into jobs by the times in test/times.txt. A job is a list of files that share one process. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isIntegration, ROOT } from './levels.mjs';

const TABLE = join(ROOT, 'test/times.txt');
const HEADING =
  '# Seconds of each test file: CPU time with child processes, and elapsed time. `npm test -- --record` renews them.\n';
/** Loading and optimizing the product takes each process several seconds, so there are few jobs. */
const JOBS_PER_WORKER = 1.5;
const JOB_MIN_SECONDS = 10;

function readTimes() {
  const text = existsSync(TABLE) ? readFileSync(TABLE, 'utf8') : '';
  const rows = [...text.matchAll(/^ *([\d.]+) +([\d.]+) +(\S+)/gm)];
  return new Map(
    rows.map(([, cpu, wall, id]) => [id, { cpuSeconds: Number(cpu), wallSeconds: Number(wall) }]),
  );
}

const times = readTimes();

/** Estimates how long a test occupies a worker. */
function secondsOf({ id, name }) {
  const time = times.get(id);
  if (time === undefined) return isIntegration(name) ? 20 : 2;
  return Math.max(0.1, time.cpuSeconds, time.wallSeconds);
}

export const secondsOfAll = (tests) => tests.reduce((sum, test) => sum + secondsOf(test), 0);

/**
 * Returns the jobs, longest first. Neighbouring files share a job, because they use the same modules. Jobs shrink
 * with the remaining work, so that all workers end together. The same selection always gives the same jobs.
 */
export function jobsOf(tests, workers) {
  const jobs = tests.filter(({ isAlone }) => isAlone).map((test) => [test]);
  const sharing = tests.filter(({ isAlone }) => !isAlone);
  const units = sharing.filter(({ name }) => !isIntegration(name));
  const integrations = sharing.filter(({ name }) => isIntegration(name));
  // Simulations gain most from optimized code, so test/world at the end of the list gets the longest job.
  for (const rest of [units, integrations]) {
    while (rest.length > 0) {
      const share = secondsOfAll([...units, ...integrations]) / (workers * JOBS_PER_WORKER);
      const job = [];
      while (rest.length > 0 && secondsOfAll(job) < Math.max(JOB_MIN_SECONDS, share))
        job.unshift(rest.pop());
      jobs.push(job);
    }
  }
  return jobs.toSorted((a, b) => secondsOfAll(b) - secondsOfAll(a));
}

/** Writes the times of these results to the table, and keeps the rows of the other tests. */
export function recordTimes(tests, results) {
  const renewed = new Map([...times, ...results.map((result) => [result.id, result])]);
  const column = (seconds) => seconds.toFixed(1).padStart(6);
  const rows = tests.flatMap(({ id }) => {
    const time = renewed.get(id);
    return time === undefined
      ? []
      : `${column(time.cpuSeconds)} ${column(time.wallSeconds)}  ${id}\n`;
  });
  writeFileSync(TABLE, HEADING + rows.join(''));
}
