/** Runs one test as a process of its own, and says whether it fails. */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PROJECT } from '../tooling/project-copy.js';
import type { DirectedTest } from './mutant.js';
import { type Run, runNode } from './planted.js';

const RUNNER = fileURLToPath(new URL('one-test-main.js', import.meta.url));

/**
 * Whether the test fails. Rejects when not exactly one test has run: its title was changed, or its file
 * cannot be loaded.
 */
export async function testFails({ file, title }: DirectedTest, run: Run): Promise<boolean> {
  const path = join(PROJECT, 'dist', file.replace(/\.ts$/, '.js'));
  const { stdout, stderr } = await runNode([RUNNER, path, title], run);
  const counts = /^\{"tests":(\d+),"failures":(\d+)\}$/m.exec(stdout);
  if (counts === null) throw new Error(`${file} cannot be run:\n${stderr.slice(-2000)}`);
  const [tests, failures] = counts.slice(1).map(Number);
  if (tests !== 1) throw new Error(`${file} has ${tests} tests of the name "${title}"`);
  // A hook that checks the invariants may fail too.
  return failures !== 0;
}
