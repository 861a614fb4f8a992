/** Steps that the recorders and readers of fixtures share. */

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { HearsayProcess } from '../../tools/cli/hearsay-process.js';
import { runCommand } from '../../tools/cli/run-command.js';
import type { Fixture } from './fixture.js';

export const TEXT = 'Zoë 😀 東京 "x"';

/** Omits the logs for people, which name the machine. */
export function pack(source: string, folder: string, name: string): string {
  const file = `${name}.tar.gz`;
  const omitted = ['./log', 'LOG', 'LOG.old'].map((each) => `--exclude=${each}`);
  execFileSync('tar', [
    '-czf',
    join(folder, file),
    '--numeric-owner',
    ...omitted,
    '-C',
    source,
    '.',
  ]);
  return file;
}

/** Runs a command of this build that must succeed, and returns its output. */
export async function run(...words: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await runCommand(...words);
  expect(status, stderr).to.equal(0);
  return stdout;
}

export async function end(process: HearsayProcess, signal: NodeJS.Signals): Promise<void> {
  process.kill(signal);
  await process.ended;
}

export function save(folder: string, name: string, fixture: Omit<Fixture, 'openedAtMs'>): void {
  const dated: Fixture = { ...fixture, openedAtMs: Date.now() + 60_000 };
  writeFileSync(join(folder, `${name}.json`), `${JSON.stringify(dated)}\n`);
}
