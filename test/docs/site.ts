/** Runs the manual's shell commands on 127.0.0.1. Each machine of the examples gets its own ports and data folder. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { PROGRAM } from '../tools/cli/hearsay-process.js';
import { runCommandIn } from '../tools/cli/run-command.js';

const ADDRESS = /\b10\.0\.0\.\d:\d+/g;
const DATA = '/var/lib/hearsay';
const SERVER = /^(?:hearsay (?:serve|replica|frontend|archive)|prometheus) /;
/** A short command that needs nothing from a shell. A comment may follow. */
const PLAIN_COMMAND = /^hearsay (?!up )([\w ./:=,-]*\w)(?: +#.*)?\n?$/;

interface Server {
  readonly command: string;
  readonly child: ChildProcess;
  log: string;
}

const hasEnded = ({ child }: Server): boolean =>
  child.exitCode !== null || child.signalCode !== null;

export class Site {
  /** The working directory of all commands. */
  readonly folder = mkdtempSync(join(tmpdir(), 'hearsay-site-'));
  /** Replaces words of the examples, such as an address or a time. */
  readonly replacements = new Map([['/etc/hearsay', join(this.folder, 'etc')]]);
  readonly environment: NodeJS.ProcessEnv = {
    ...process.env,
    PATH: [join(this.folder, 'bin'), process.env['PATH']].join(delimiter),
    XDG_DATA_HOME: this.folder,
  };
  readonly #machines = new Set<string>();
  readonly #servers: Server[] = [];

  constructor() {
    mkdirSync(join(this.folder, 'bin'));
    const script = `#!/bin/sh\nexec '${process.execPath}' '${PROGRAM}' "$@"\n`;
    writeFileSync(join(this.folder, 'bin/hearsay'), script, { mode: 0o755 });
  }

  /** Returns the text with this site's addresses and folders. */
  async localize(text: string): Promise<string> {
    for (const [address] of text.matchAll(ADDRESS)) {
      if (!this.replacements.has(address))
        this.replacements.set(address, `127.0.0.1:${await reservePort()}`);
    }
    return [...this.replacements].reduce((done, [from, to]) => done.replaceAll(from, to), text);
  }

  /**
   * Runs each line of a block, and returns their output. Servers stay in the background, and are ready before the
   * next other line and at the end.
   */
  async run(block: string): Promise<string> {
    let output = '';
    for (const line of block.replaceAll('\\\n', '').trim().split('\n')) {
      if (SERVER.test(line)) {
        await this.#start(line);
        continue;
      }
      await this.#untilReady();
      const [, variable] = /^export (\w+)=/.exec(line) ?? [];
      if (variable !== undefined)
        this.environment[variable] = await this.shell(`${line}\nprintf %s "$${variable}"`);
      else if (line.endsWith('# on every machine'))
        for (const machine of this.#machines) output += await this.shell(line, machine);
      else output += await this.shell(line);
    }
    await this.#untilReady();
    return output;
  }

  /** Runs a script to its end, and returns its stdout. Rejects if a command fails. */
  async shell(script: string, machine = '10.0.0.1', input = ''): Promise<string> {
    const [, plain] = PLAIN_COMMAND.exec(script) ?? [];
    if (plain !== undefined) return this.hearsay(plain, machine);
    const ended = promisify(execFile)('bash', await this.#wordsOf(script, machine), this.#options);
    ended.child.stdin?.on('error', () => {}).end(input);
    return (await ended).stdout;
  }

  /** Runs a `hearsay` command without a process, and returns its stdout. Rejects if it fails. */
  async hearsay(line: string, machine = '10.0.0.1'): Promise<string> {
    const words = (await this.#onMachine(line, machine)).split(' ');
    const previousFolder = process.cwd();
    process.chdir(this.folder);
    const { status, stdout, stderr } = await runCommandIn(this.environment, words).finally(() =>
      process.chdir(previousFolder),
    );
    if (status !== 0) throw new Error(`hearsay ${line} has failed: ${stderr}`);
    return stdout;
  }

  /** Ends the servers whose command contains `text`. */
  async stop(text: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const servers = this.#servers.filter((each) => each.command.includes(text) && !hasEnded(each));
    for (const { child } of servers) child.kill(signal);
    await Promise.all(servers.map(({ child }) => once(child, 'exit')));
  }

  async close(): Promise<void> {
    await this.stop('');
    rmSync(this.folder, { recursive: true, force: true });
  }

  get #options(): { cwd: string; env: NodeJS.ProcessEnv } {
    return { cwd: this.folder, env: this.environment };
  }

  async #onMachine(script: string, machine: string): Promise<string> {
    return (await this.localize(script)).replaceAll(DATA, join(this.folder, machine));
  }

  async #wordsOf(script: string, machine: string): Promise<string[]> {
    return ['-e', '-o', 'pipefail', '-c', await this.#onMachine(script, machine)];
  }

  async #start(command: string): Promise<void> {
    const [, machine = '10.0.0.1'] = /-listen ([\d.]+):/.exec(command) ?? [];
    this.#machines.add(machine);
    const child = spawn('bash', await this.#wordsOf(`exec ${command}`, machine), {
      ...this.#options,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const server = { command, child, log: '' };
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (server.log += text));
    this.#servers.push(server);
  }

  async #untilReady(): Promise<void> {
    for (const server of this.#servers) {
      const ready = readyPattern(server.command);
      await until(server.command, async () => {
        if (ready.test(server.log)) return true;
        if (hasEnded(server)) throw new Error(`${server.command} has ended: ${server.log}`);
        return false;
      });
    }
  }
}

function readyPattern(command: string): RegExp {
  if (command.startsWith('hearsay serve')) return /is ready at[^]*is ready at/;
  if (command.startsWith('hearsay archive')) return /the archive in .* at /;
  return /is ready/;
}
