/**
 * `npm run fuzz`: draws a new seed, gives damaged input to every reader, and runs all property tests with that seed.
 * The exit status is 0 if nothing failed, 1 after a failure, and 2 for wrong flags.
 */

import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect, parseArgs } from 'node:util';
import * as fc from 'fast-check';
import { assert } from '../../src/base/assert.js';
import { HearsayError } from '../../src/base/errors.js';
import { show } from '../../src/base/text/phrases.js';
import { TARGETS } from './targets.js';

const PROPERTIES = 'properties';
const NAMES = [...Object.keys(TARGETS), PROPERTIES];
const TESTS = fileURLToPath(new URL('../../../test', import.meta.url));
const TEST_RUNNER = fileURLToPath(new URL('../../../scripts/test.mjs', import.meta.url));

const HELP = `Usage: npm run fuzz -- [--seconds N] [--only NAME,…] [--seed N]

  --seconds N     total time for damaged input (default 60); the property tests run once after it
  --only NAME,…   any of ${NAMES.join(', ')}
  --seed N        replays this seed (default: a new one)`;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function numberIn(flag: string, text: string): number {
  if (/^[0-9]{1,10}$/.test(text)) return Number(text);
  throw new HearsayError('INVALID', `--${flag} takes a whole number, not ${show(text)}`);
}

/** Checks one target for `durationMs`, and prints the smallest failing input. Returns whether it passed. */
async function fuzzTarget(name: string, seed: number, durationMs: number): Promise<boolean> {
  const target = TARGETS[name];
  assert(target !== undefined, `${name} is a target`);
  const plugins = [fc.interruptAfterTimeLimit(durationMs)];
  try {
    await fc.assert(target.property, { seed, numRuns: Number.MAX_SAFE_INTEGER, plugins });
    say(`${name}: passed, seed ${seed}`);
    return true;
  } catch (error) {
    say(`${name}: ${inspect(error)}`);
    return false;
  }
}

/** Runs every test file that has a property. Returns whether all passed. */
function runPropertyTests(seed: number): boolean {
  const files = readdirSync(TESTS, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .map((path) => join(TESTS, path))
    .filter((path) => /^import .*(fast-check|database-contract)/m.test(readFileSync(path, 'utf8')));
  const { status } = spawnSync(process.execPath, [TEST_RUNNER, ...files], {
    env: { ...process.env, PROPERTY_SEED: String(seed) },
    stdio: 'inherit',
  });
  if (status !== 0) say(`To replay these files: PROPERTY_SEED=${seed} npm test -- --failed`);
  return status === 0;
}

async function main(words: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...words],
    options: {
      help: { type: 'boolean' },
      seconds: { type: 'string', default: '60' },
      only: { type: 'string', default: NAMES.join() },
      seed: { type: 'string', default: String(Date.now() % 1_000_000_000) },
    },
  });
  if (values.help === true) {
    say(HELP);
    return 0;
  }
  const names = values.only.split(',');
  const unknown = names.find((name) => !NAMES.includes(name));
  if (unknown !== undefined)
    throw new HearsayError('INVALID', `there is no ${show(unknown)}\n${HELP}`);
  const seconds = numberIn('seconds', values.seconds);
  const eachMs = (seconds * 1000) / names.filter((name) => name !== PROPERTIES).length;
  const seed = numberIn('seed', values.seed);
  const failed: string[] = [];
  for (const name of names) {
    const passed =
      name === PROPERTIES ? runPropertyTests(seed) : await fuzzTarget(name, seed, eachMs);
    if (!passed) failed.push(name);
  }
  const replayed = failed.length > 0 ? failed : names;
  say(`To replay: npm run fuzz -- --seed ${seed} --seconds ${seconds} --only ${replayed.join()}`);
  return failed.length === 0 ? 0 : 1;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  if (!(error instanceof HearsayError || error instanceof TypeError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 2;
}
