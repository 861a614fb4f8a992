/** Machines as network namespaces, joined by a bridge in one more. They have no route to any other network. */

import { type ChildProcess, execFile, spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';

const ip = (...words: readonly string[]) => promisify(execFile)('ip', words);

export class Machines {
  readonly #subnet: string;
  readonly #numbers: readonly number[];
  readonly #owner: number;
  readonly #processes: ChildProcess[] = [];

  /** Machine N has the address `subnet` followed by N. `owner` is the id of the process that makes the machines. */
  constructor(subnet: string, count = 4, owner = process.pid) {
    this.#subnet = subnet;
    this.#numbers = Array.from({ length: count }, (_, index) => index + 1);
    this.#owner = owner;
  }

  addressOf(number: number): string {
    return `${this.#subnet}${number}`;
  }

  async make(): Promise<void> {
    const hub = this.#nameOf(0);
    await ip('netns', 'add', hub);
    await ip('-n', hub, 'link', 'add', 'bridge', 'type', 'bridge');
    await ip('-n', hub, 'link', 'set', 'bridge', 'up');
    for (const number of this.#numbers) {
      const name = this.#nameOf(number);
      await ip('netns', 'add', name);
      const ends = ['link', 'add', `to-${number}`, 'type', 'veth', 'peer', 'name', 'eth0'];
      await ip('-n', hub, ...ends, 'netns', name);
      await ip('-n', hub, 'link', 'set', `to-${number}`, 'master', 'bridge', 'up');
      const address = this.addressOf(number);
      const prefix = address.includes(':') ? [`${address}/64`, 'nodad'] : [`${address}/24`];
      await ip('-n', name, 'address', 'add', ...prefix, 'dev', 'eth0');
      for (const device of ['lo', 'eth0']) await ip('-n', name, 'link', 'set', device, 'up');
    }
  }

  /** Returns the words that run a command on a machine. */
  starterOf(number: number): string[] {
    return ['ip', 'netns', 'exec', this.#nameOf(number)];
  }

  start(number: number, command: readonly string[], stdio: StdioOptions = 'ignore'): ChildProcess {
    const child = spawn('ip', ['netns', 'exec', this.#nameOf(number), ...command], { stdio });
    this.#processes.push(child);
    return child;
  }

  /** Runs a command to its end and returns its output. */
  async ask(number: number, command: readonly string[]): Promise<string> {
    return (await ip('netns', 'exec', this.#nameOf(number), ...command)).stdout.trim();
  }

  /** Disconnects or reconnects a machine. */
  async plug(number: number, state: 'up' | 'down'): Promise<void> {
    await ip('-n', this.#nameOf(0), 'link', 'set', `to-${number}`, state);
  }

  async close(): Promise<void> {
    await Promise.all(
      this.#processes.map(async (child) => {
        if (child.exitCode !== null || child.signalCode !== null) return;
        const ended = once(child, 'close');
        child.kill('SIGKILL');
        await ended;
      }),
    );
    for (const number of [0, ...this.#numbers])
      await ip('netns', 'delete', this.#nameOf(number)).catch(() => {});
  }

  #nameOf(number: number): string {
    return `hearsay-${this.#owner}-${number}`;
  }
}
