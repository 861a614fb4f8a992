/**
 * `npm run chaos:branches`: voting members and branches under faults, against a ledger. The command makes the network,
 * and then runs itself on the clients' machine.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { HearsayError } from '../../src/base/errors.js';
import { helpText } from '../../src/platform/flags/help.js';
import { readValues, usageError, type Values } from '../../src/platform/flags/options.js';
import { splitWords } from '../../src/platform/flags/split.js';
import { SystemRandom } from '../../src/platform/runtime/system.js';
import { END_SIGNALS } from '../../src/tools/cli/surroundings.js';
import { BranchNetwork, canMakeNetwork, CLIENTS_MACHINE } from './branches/network.js';
import { runBranches } from './branches/run.js';
import { FLAGS as CHAOS } from './options.js';

const FLAGS = { seed: CHAOS.seed, minutes: CHAOS.minutes.default(10), keep: CHAOS.keep };

const say = (line: string): void => void process.stdout.write(`${line}\n`);

async function runInNetwork(words: readonly string[]): Promise<number> {
  if (!canMakeNetwork())
    throw usageError('chaos:branches needs Linux, root, iproute2 and nftables');
  const network = new BranchNetwork(process.pid);
  const interruption = Promise.race(END_SIGNALS.map((name) => once(process, name)));
  try {
    await network.make();
    const command = [process.execPath, fileURLToPath(import.meta.url), ...words];
    const child = network.machines.start(CLIENTS_MACHINE, command, [0, 1, 2, 'ipc']);
    const status = once(child, 'exit').then(([code]) => (code as number | null) ?? 130);
    return await Promise.race([status, interruption.then(() => 130)]);
  } finally {
    await network.machines.close();
  }
}

async function runClients(values: Values<typeof FLAGS>): Promise<number> {
  const { minutes, keep, seed = new SystemRandom().below(1_000_000) } = values;
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-branches-'));
  say(`seed ${seed}: 3 voting members and 6 branches for ${minutes} minutes`);
  const network = new BranchNetwork(process.ppid);
  const problems = await runBranches({ network, seed, minutes, folder, say });
  for (const problem of problems.slice(0, 20)) say(`FAILED ${problem}`);
  if (problems.length === 0) say('all promises held');
  if (problems.length === 0 && !keep) rmSync(folder, { recursive: true });
  else say(`data, logs and story.log are in ${folder}`);
  return problems.length === 0 ? 0 : 1;
}

async function main(words: readonly string[]): Promise<number> {
  const given = splitWords('chaos:branches', FLAGS, words);
  if (given.has('--help')) {
    const about = 'Injects faults into voting members and branches. Needs root and nftables.';
    say(helpText('npm run chaos:branches --', FLAGS, [about]));
    return 0;
  }
  const values = readValues(FLAGS, given);
  // Only the inner process has a channel to its parent.
  return process.channel === undefined ? runInNetwork(words) : runClients(values);
}

process.exitCode = await main(process.argv.slice(2)).catch((error: unknown) => {
  if (!(error instanceof HearsayError) || error.code !== 'INVALID') throw error;
  process.stderr.write(`${error.message}\n`);
  return 2;
});
