/** Reads and runs command lines in the test's process. */

import { expect } from 'chai';
import { LAB_COMMANDS } from '../../../lab/commands/index.js';
import { HearsayError } from '../../../src/base/errors.js';
import { syntaxOf } from '../../../src/platform/flags/options.js';
import { readCommandLine, runCommandLine } from '../../../src/tools/cli/command-line.js';
import { type Commands, loadAll } from '../../../src/tools/cli/command.js';
import { shownTableOf } from '../../../src/tools/cli/help.js';
import { COMMANDS as PRODUCT_COMMANDS } from '../../../src/tools/commands/index.js';
import type { Surroundings } from '../../../src/tools/cli/surroundings.js';
import { FakeSurroundings } from './fake-surroundings.js';

/** A text is split at spaces. */
type Line = string | readonly string[];

const wordsOf = (line: Line): readonly string[] =>
  typeof line === 'string' ? line.split(' ').filter((word) => word !== '') : line;

// Loaded in advance, so that a command starts without waiting for the disk.
const loaded = await loadAll({ ...PRODUCT_COMMANDS, ...LAB_COMMANDS });
const commands: Commands = Object.fromEntries(
  loaded.map(([name, command]) => [name, async () => command]),
);

export const COMMANDS: readonly string[] = Object.keys(commands);

/** The names of a command's flags, without dashes. */
export const flagsOf = (command: string): string[] =>
  loaded
    .flatMap(([name, declared]) => (name === command ? syntaxOf(shownTableOf(declared)) : []))
    .flatMap(({ kind, name }) => (kind === 'flag' ? name.slice(2) : []));

export const runLine = (
  line: Line,
  surroundings: Surroundings = new FakeSurroundings(),
): Promise<number> => runCommandLine(commands, wordsOf(line), surroundings);

/** Runs a command that must succeed, and returns its standard output. */
export async function outputOf(line: Line): Promise<string> {
  const surroundings = new FakeSurroundings();
  expect(await runLine(line, surroundings)).to.equal(0);
  return surroundings.stdout.text;
}

export async function optionsOf(
  line: Line,
  environment = {},
): Promise<Readonly<Record<string, unknown>>> {
  const invocation = await readCommandLine(commands, wordsOf(line), environment);
  if (typeof invocation === 'string') throw new Error(`only prints: ${invocation}`);
  return invocation.options;
}

/** Expects a rejection with a HearsayError of this code, and returns its message. */
export async function refusalOf(attempt: Promise<unknown>, code = 'INVALID'): Promise<string> {
  const error = await attempt.catch((thrown: unknown) => thrown);
  expect(error).to.be.instanceOf(HearsayError).with.property('code', code);
  return (error as HearsayError).message;
}
