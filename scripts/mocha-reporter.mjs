/** Prints Mocha's "spec" output, and writes a JSON report for scripts/test.mjs to the file in the option `report`. */

import { writeFileSync } from 'node:fs';
import Mocha from 'mocha';

export default class Reporter extends Mocha.reporters.Spec {
  constructor(runner, options) {
    super(runner, options);
    const report = { passed: 0, failed: [], skipped: [], msByFile: {} };
    const describe = (test) => ({ file: test.file, title: test.fullTitle() });
    // Measured from event to event, so that the time of hooks counts too.
    let lastMs = performance.now();
    const addTime = ({ file }) => {
      const nowMs = performance.now();
      if (file) report.msByFile[file] = (report.msByFile[file] ?? 0) + nowMs - lastMs;
      lastMs = nowMs;
    };
    runner.on('pass', () => report.passed++);
    runner.on('fail', (test, error) =>
      report.failed.push({ ...describe(test), error: String(error?.message ?? error) }),
    );
    runner.on('pending', (test) => report.skipped.push(describe(test)));
    runner.on('test end', addTime);
    runner.on('suite end', addTime);
    runner.once('end', () => writeFileSync(options.reporterOptions.report, JSON.stringify(report)));
  }
}
