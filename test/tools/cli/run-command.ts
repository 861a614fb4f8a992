/** Runs a short command in the test's process, on real sockets and files. If the process is the subject, use `hearsay`. */

import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { LAB_COMMANDS } from '../../../lab/commands/index.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { RealScheduler, SystemRandom } from '../../../src/platform/runtime/system.js';
import { runCommandLine } from '../../../src/tools/cli/command-line.js';
import { errorText, exitStatusOf } from '../../../src/tools/cli/errors.js';
import { problemAt } from '../../../src/tools/cli/ports.js';
import { runningClusters } from '../../../src/tools/cli/running-clusters.js';
import { credentialsFrom } from '../../../src/tools/cli/secret-files.js';
import type { Surroundings } from '../../../src/tools/cli/surroundings.js';
import { COMMANDS } from '../../../src/tools/commands/index.js';
import type { Ended } from './hearsay-process.js';

export const runCommand = (...words: readonly string[]): Promise<Ended> =>
  runCommandIn(process.env, words);

export async function runCommandIn(
  environment: NodeJS.ProcessEnv,
  words: readonly string[],
): Promise<Ended> {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const printed = { stdout: text(stdout), stderr: text(stderr) };
  const surroundings: Surroundings = {
    ...{ stdin: new PassThrough().end(), stdout, stderr, environment },
    ...{ scheduler: new RealScheduler(), random: new SystemRandom(), launcher: null },
    ...{ problemAt, onEndSignal: () => {}, onOutputClosed: () => {} },
    runningClusters: async () => runningClusters(),
    openTerminal: async () => null,
    connect: async (urls, options, credentials = {}) =>
      connectForCommand(urls, {
        ...options,
        ...(await credentialsFrom(credentials, surroundings)),
      }),
    die(error): never {
      throw error;
    },
  };
  const commands = { ...COMMANDS, ...LAB_COMMANDS };
  const status = await runCommandLine(commands, words, surroundings).catch((error: unknown) => {
    stderr.write(`${errorText(error)}\n`);
    return exitStatusOf(error);
  });
  stdout.end();
  stderr.end();
  return { status, signal: null, stdout: await printed.stdout, stderr: await printed.stderr };
}
