/** Prints a run's progress, its failures and its last line, `N passed, N failed`. */

import { secondsOfAll } from './schedule.mjs';

/** A terminal shows one changing line. A log gets a new line at this interval. */
const LOG_INTERVAL_MS = 30_000;
const CLEAR_LINE = process.stdout.isTTY ? '\r\x1b[K' : '';

const indented = (text) => text.trimEnd().replaceAll(/^/gm, '    ');

export class Progress {
  #tests;
  #results;
  #timer;

  /** The run fills `results`, a map by id. */
  constructor(tests, results) {
    this.#tests = tests;
    this.#results = results;
    const earlier = results.size > 0 ? `, of which ${results.size} have passed before` : '';
    console.log(`Test files: ${tests.length}${earlier}`);
    this.#timer = setInterval(() => this.#show(), CLEAR_LINE ? 500 : LOG_INTERVAL_MS);
  }

  #sum(valueOf) {
    return [...this.#results.values()].reduce((sum, result) => sum + valueOf(result), 0);
  }

  #show() {
    const done = this.#tests.filter(({ id }) => this.#results.has(id));
    const percent = Math.floor((100 * secondsOfAll(done)) / secondsOfAll(this.#tests));
    const files = `${done.length} of ${this.#tests.length} files`;
    const failures = this.#sum(({ failed }) => failed.length);
    const line = `${percent}% after ${process.uptime().toFixed(0)} s: ${files}, failures: ${failures}`;
    process.stdout.write(CLEAR_LINE ? CLEAR_LINE + line : `${line}\n`);
  }

  showFailures({ id, failed }, output) {
    for (const { title, error } of failed)
      console.log(`${CLEAR_LINE}FAILED ${id}: ${title}\n${indented(error)}`);
    if (failed.length > 0 && output !== '') console.log(`  ${id} printed:\n${indented(output)}`);
  }

  /** Prints the summary. Returns whether a test passed and none failed. */
  end(problems) {
    clearInterval(this.#timer);
    process.stdout.write(CLEAR_LINE);
    const failures = [...problems];
    for (const { id, skipped, failed } of this.#results.values()) {
      if (skipped.length > 0)
        console.log(`skipped ${skipped.length} in ${id}, such as: ${skipped[0]}`);
      failures.push(...failed.map(({ title }) => `${id}: ${title}`));
    }
    for (const failure of failures) console.log(`FAILED ${failure}`);
    if (failures.length > problems.length)
      console.log('To repeat these files: npm test -- --failed');
    const passed = this.#sum((result) => result.passed);
    const cpuSeconds = this.#sum((result) => result.cpuSeconds);
    console.log(`${process.uptime().toFixed(0)} s, and ${cpuSeconds.toFixed(0)} s of CPU time`);
    console.log(`${passed} passed, ${failures.length} failed`);
    return passed > 0 && failures.length === 0;
  }
}
