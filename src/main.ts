#!/usr/bin/env node
/**
 * The `hearsay` command. Only this file reads the command line and sets the exit status. Each command's
 * modules are loaded when it is run: `hearsay query` needs no database.
 */

import { LAB_COMMANDS } from '../lab/commands/index.js';
import { FatalError } from './base/errors.js';
import { LauncherChannel } from './launch/cluster/launcher-channel.js';
import { expectUtf8, runCommandLine } from './launch/command-line.js';
import { COMMANDS } from './launch/commands/index.js';
import { errorText, exitStatusOf } from './launch/errors.js';
import { manifest } from './launch/package.js';
import { troubleAt } from './launch/ports.js';
import {
  credentialsFrom,
  END_SIGNALS,
  outlivesTerminal,
  type Surroundings,
} from './launch/surroundings.js';
import { RealScheduler, SystemRandom } from './node/system.js';
import * as zlib from 'node:zlib';

const surroundings: Surroundings = {
  stdin: process.stdin,
  stdout: process.stdout,
  stderr: process.stderr,
  environment: process.env,
  scheduler: new RealScheduler(),
  random: new SystemRandom(),
  launcher: process.send === undefined ? null : new LauncherChannel(process),
  die,
  async connect(urls, options, credentials = {}) {
    const { connectForBackup } = await import('./client/connect.js');
    return connectForBackup(urls, { ...options, ...credentialsFrom(credentials, process.env) });
  },
  async runningClusters() {
    const { runningClusters } = await import('./launch/running-clusters.js');
    return runningClusters();
  },
  troubleAt,
  async openTerminal(client, onQuit) {
    if (!process.stdin.isTTY || !process.stdout.isTTY) return null;
    const { hasTerminal, runTerminal } = await import('./client/ui/main.js');
    return hasTerminal() ? runTerminal(client, { onQuit }) : null;
  },
  onEndSignal(listener) {
    for (const signal of END_SIGNALS) {
      if (signal !== 'SIGHUP' || !outlivesTerminal(process.env)) process.on(signal, listener);
    }
  },
  onOutputClosed(listener) {
    process.stdout.on('error', listener);
  },
};

let lostOutput: NodeJS.ErrnoException | null = null;
process.stdout.on('error', (error) => {
  lostOutput ??= error;
});

/** npm installs the package for an older Node as well, with no more than a warning. */
function expectNode(): void {
  // What is loaded later needs this function of it.
  if ('crc32' in zlib) return;
  const needed = manifest().engines.node.replace(/^>=(.*?)(\.0)?$/, '$1');
  throw new FatalError(
    `Node.js ${needed} or newer is needed, this is ${process.versions.node} (${process.execPath}); ` +
      'get it from https://nodejs.org',
  );
}

/** Nothing can go on: says why and ends, with the status that says so. */
function die(error: unknown): never {
  process.stderr.write(`${errorText(error)}\n`);
  process.exit(exitStatusOf(error));
}

if (outlivesTerminal(process.env)) process.on('SIGHUP', () => {});
process.on('uncaughtException', die);
process.on('unhandledRejection', die);
// A reader that goes away must not end a process that has more to do than to print.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});

/** An answer that was not written must not look like one that was; a reader that has gone needs none. */
function end(status: number, lost: NodeJS.ErrnoException | null): never {
  if (lost === null || lost.code === 'EPIPE' || lost.code === 'EIO') process.exit(status);
  die(new FatalError(`the output could not be written: ${lost.message}`));
}

async function main(): Promise<void> {
  const words = process.argv.slice(2);
  expectNode();
  expectUtf8(words);
  const status = await runCommandLine({ ...COMMANDS, ...LAB_COMMANDS }, words, surroundings);
  // What was written to a pipe may still be on its way, and word that it was not written comes after that.
  process.stdout.write('', () => setImmediate(() => end(status, lostOutput)));
}

// What ends before it has answered has failed.
process.exitCode = 13;
// Not awaited: the bundle is one function (quick-main.ts), and not an asynchronous one.
main().catch(die);
