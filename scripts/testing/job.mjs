/** Runs a job in a worker process. A worker that crashes or does not exit counts as a failure. */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { ROOT } from './levels.mjs';
import { secondsOfAll } from './schedule.mjs';

/** A worker exits by itself after its tests, unless a test has left a timer or a socket open. */
const LINGER_MS = 10_000;
const OUTPUT_LENGTH = 3000;
const NOTHING = { passed: 0, failed: [], skipped: [], cpuSeconds: 0, wallSeconds: 0 };

/** Calls `onResult` after each file, and again if that result turns out wrong. Returns the tests that did not start. */
export async function runJob(tests, { options, onResult, signal, turns }) {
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
  const closed = once(worker, 'close');
  // If the worker has crashed, its exit reports that.
  const send = (test) => worker.send({ test, options }, () => {});
  let running = null;
  const runFile = async (test) => {
    if (signal.aborted) return false;
    running = test;
    send(test);
    const [report] = await Promise.race([once(worker, 'message'), closed.then(() => [])]);
    if (report === undefined) return false;
    running = null;
    results.push({ ...report, id: test.id });
    onResult(results.at(-1), output);
    output = '';
    return true;
  };
  for (const [index, test] of tests.entries()) {
    if (!(await turns.take(secondsOfAll(tests.slice(index)), () => runFile(test)))) break;
  }
  send(null);
  setTimeout(() => worker.kill('SIGKILL'), LINGER_MS).unref();
  const [status, killer] = await closed;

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
