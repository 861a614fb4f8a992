/** Runs the test files of one job in turn, each in its own Mocha instance, and sends their results to job.mjs. */

import { on } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { config } from 'chai';
import Mocha from 'mocha';
import { isIntegration, ROOT } from './levels.mjs';

/** Only a hanging test may reach this, even on a busy machine. */
const UNIT_TIMEOUT_MS = 120_000;
const ERROR_LENGTH = 3000;
const CLOCK_TICKS_PER_SECOND = 100;

const settings = JSON.parse(readFileSync(join(ROOT, '.mocharc.json'), 'utf8'));

/** Returns the CPU time so far. Only Linux adds the child processes, once they have ended. */
function cpuSeconds() {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6;
  if (process.platform !== 'linux') return own;
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ');
  return own + (Number(fields[13]) + Number(fields[14])) / CLOCK_TICKS_PER_SECOND;
}

function textOf(error) {
  const { stack = String(error), showDiff, actual, expected } = error ?? {};
  const { stringify } = Mocha.utils;
  const difference = showDiff
    ? Mocha.reporters.Base.generateDiff(stringify(actual), stringify(expected))
    : '';
  // Some helpers add a seed to the message after the stack was captured.
  const message = stack.includes(error?.message ?? '') ? '' : `${error.message}\n`;
  return [message, stack, difference].map((text) => text.slice(0, ERROR_LENGTH)).join('');
}

/** A slice keeps neighbouring tests, which may share work. */
function keepSlice(suite, test) {
  const sliceOf = (index) => Math.floor((index * test.slices) / suite.tests.length);
  suite.tests = suite.tests.filter((_, index) => sliceOf(index) === test.slice);
  for (const inner of suite.suites) keepSlice(inner, test);
}

async function runFile(test, options) {
  const result = { passed: 0, failed: [], skipped: [] };
  const fail = (title, error) => result.failed.push({ title, error: textOf(error) });
  const mocha = new Mocha({
    ...options,
    reporter: Mocha.reporters.Base,
    timeout: isIntegration(test.name) ? settings.timeout : UNIT_TIMEOUT_MS,
    forbidOnly: Boolean(process.env.CI),
  });
  try {
    await mocha.addFile(join(ROOT, 'dist/test', `${test.name}.test.js`)).loadFilesAsync();
    keepSlice(mocha.suite, test);
    await new Promise((resolve) => {
      mocha
        .run(resolve)
        .on('pass', () => result.passed++)
        .on('fail', (failed, error) => fail(failed.fullTitle(), error))
        .on('pending', (skipped) => result.skipped.push(skipped.fullTitle()));
    });
  } catch (error) {
    fail('the file does not load', error);
  }
  mocha.dispose();
  return result;
}

function restoreEnvironment(saved) {
  for (const name of Object.keys(process.env)) if (!(name in saved)) delete process.env[name];
  Object.assign(process.env, saved);
}

const requests = on(process, 'message');
// Without the runner, no process would end a hanging test.
process.once('disconnect', () => process.exit(1));

// Mocha ignores an unhandled rejection, although one would end a user's program.
process.on('unhandledRejection', (error) => {
  throw error;
});

// Chai's proxies detect misspelled assertions, as the type check does. They take most of an assertion's time.
config.useProxy = false;

const plugins = {};
for (const path of settings.require)
  Object.assign(plugins, await import(pathToFileURL(join(ROOT, path))));
const environment = { ...process.env };

for await (const [{ test, options }] of requests) {
  if (test === null) break;
  const [beganMs, cpuBefore] = [performance.now(), cpuSeconds()];
  const result = await runFile(test, { ...options, rootHooks: plugins.mochaHooks });
  restoreEnvironment(environment);
  const wallSeconds = (performance.now() - beganMs) / 1000;
  process.send({ ...result, wallSeconds, cpuSeconds: cpuSeconds() - cpuBefore });
}
plugins.mochaGlobalTeardown();
process.channel.unref();
