/** Runs a job in a worker process. A worker that crashes or does not exit counts as a failure. */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { ROOT } from './levels.mjs';

/** A worker exits by itself after its tests, unless a test has left a timer or a socket open. */
const LINGER_MS = 10_000;
const OUTPUT_LENGTH = 3000;
const NOTHING = { passed: 0, failed: [], skipped: [], cpuSeconds: 0, wallSeconds: 0 };

/** Calls `onResult` after each file, and again if that result turns out wrong. Returns the tests that did not start. */
export async function runJob(tests, { options, onResult, signal }) {
  const worker = fork(new URL('worker.mjs', import.meta.url), {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  const results = [];
  let output = '';
  for (const stream of [worker.stdout, worker.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => {
      output = (output + text).slice(-OUTPUT_LENGTH);
    });
    // A process that a crashed test has left may hold the pipe open.
    worker.once('exit', () => setTimeout(() => stream.destroy(), 1000).unref());
  }
  let running = null;
  const next = () => {
    running = signal.aborted ? null : (tests[results.length] ?? null);
    // If the worker has crashed, its exit reports that.
    worker.send({ test: running, options }, () => {});
    if (running === null) setTimeout(() => worker.kill('SIGKILL'), LINGER_MS).unref();
  };
  worker.on('message', (report) => {
    results.push({ ...report, id: running.id });
    onResult(results.at(-1), output);
    output = '';
    next();
  });
  next();
  const [status, killer] = await once(worker, 'close');

  const fail = (result, title) =>
    onResult({ ...result, failed: [...result.failed, { title, error: '' }] }, output);
  const ending = `the process ended with ${killer ?? `status ${status}`}`;
  if (running !== null) fail({ ...NOTHING, id: running.id }, ending);
  else if (status !== 0 && results.every(({ failed }) => failed.length === 0)) {
    // Any file of the job may be the cause, so none may count as passed in a resumed run.
    const cause = worker.killed ? 'a timer or socket kept the process from ending' : ending;
    for (const result of results) fail(result, `after the files of this job, ${cause}`);
  }
  return tests.slice(results.length + 1);
}
