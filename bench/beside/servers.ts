/** Servers of a peer, as processes of this one: started, waited for, and ended whatever happens. */

import { type ChildProcess, execFile, spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { thrownText } from '../../src/base/errors.js';
import type { BenchProcess } from '../figures.js';

const READY_LIMIT_MS = 60_000;
const LOOK_AGAIN_MS = 50;

/** Of what a program said: the reason stands at its end. */
const TOLD_CHARACTERS = 1000;

/** Whom a process runs as; empty for the user of this one. */
export type Account = { readonly uid?: number; readonly gid?: number };

export interface ServersInit {
  /** Holds what the servers print, and is where they start. */
  readonly folder: string;
  readonly signal: AbortSignal;
}

export class Servers {
  readonly #init: ServersInit;
  readonly #started = new Map<string, ChildProcess>();
  #account: Account = {};

  constructor(init: ServersInit) {
    this.#init = init;
  }

  get processes(): BenchProcess[] {
    return [...this.#started].map(([name, { pid = 0 }]) => ({
      ...{ name, role: 'peer', pid, address: null },
    }));
  }

  /** All that is started from now on runs as this one. */
  runAs(account: Account): void {
    this.#account = account;
  }

  start(
    name: string,
    program: string,
    words: readonly string[],
    environment: Readonly<Record<string, string>> = {},
  ): void {
    this.#init.signal.throwIfAborted();
    const { folder } = this.#init;
    const output = openSync(this.#outputOf(name), 'a');
    const stdio: StdioOptions = ['ignore', output, output];
    const env = { ...process.env, ...environment };
    const child = spawn(program, words, { cwd: folder, stdio, env, ...this.#account });
    closeSync(output);
    // It has no process then, which `untilReady` sees.
    child.on('error', () => {});
    this.#started.set(name, child);
  }

  /** Runs a program to its end; resolves with what it printed, rejects with that when it fails. */
  async run(
    program: string,
    words: readonly string[],
    environment: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const { folder, signal } = this.#init;
    try {
      const env = { ...process.env, ...environment };
      const options = { cwd: folder, signal, env, ...this.#account };
      const { stdout } = await promisify(execFile)(program, words, options);
      return stdout;
    } catch (error) {
      signal.throwIfAborted();
      const { stderr = '' } = error as { readonly stderr?: string };
      throw new Error(`${program} failed: ${endOf(stderr) || thrownText(error)}`, { cause: error });
    }
  }

  /** Asks until the answer is yes; to reject counts as no. Rejects when a server ends, or time is up. */
  async untilReady(what: string, ask: () => Promise<boolean>): Promise<void> {
    const endMs = performance.now() + READY_LIMIT_MS;
    for (let problem = ''; ;) {
      // Before anybody is asked: at the port of one that could not start somebody else may listen.
      for (const [name, child] of this.#started) {
        if (isRunning(child)) continue;
        throw new Error(`${name} ended: ${endOf(readFileSync(this.#outputOf(name), 'utf8'))}`);
      }
      try {
        if (await ask()) return;
      } catch (error) {
        problem = `: ${thrownText(error)}`;
      }
      if (performance.now() > endMs) throw new Error(`${what} did not become ready${problem}`);
      await sleep(LOOK_AGAIN_MS, undefined, { signal: this.#init.signal });
    }
  }

  /** Ends all; resolves when none is left. Their data are of no use to anybody by then. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    await Promise.all(
      [...this.#started.values()].filter(isRunning).map(async (child) => {
        const ended = once(child, 'exit');
        child.kill(signal);
        await ended;
      }),
    );
  }

  #outputOf(name: string): string {
    return join(this.#init.folder, `${name}.log`);
  }
}

const isRunning = ({ pid, exitCode, signalCode }: ChildProcess): boolean =>
  pid !== undefined && exitCode === null && signalCode === null;

const endOf = (text: string): string => text.trim().slice(-TOLD_CHARACTERS);
