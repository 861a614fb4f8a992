/** The benchmark's side of its client processes: starts them, asks them all at once, ends them. */

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { PeerNodes } from './beside/peer.js';
import type { DriverAnswer, DriverInit, DriverRequest } from './driver-messages.js';
import type { BenchProcess } from './figures.js';
import type { InsideInit } from './inside.js';
import type { Measured } from './tally.js';
import { type PeerName, PIPELINED_SESSIONS, type Run, share } from './plan.js';

const PROGRAM = fileURLToPath(new URL('driver-main.js', import.meta.url));

export class Drivers {
  readonly #children: readonly ChildProcess[];
  /** Those that have a part in the present run: with few requests in flight, not all. */
  #active: readonly ChildProcess[] = [];

  constructor(count: number, init: Omit<DriverInit, 'name'>) {
    this.#children = Array.from({ length: count }, (_, index) => {
      const word: DriverInit = { ...init, name: nameOf(index, count) };
      // Standard output is for results.
      return fork(PROGRAM, [JSON.stringify(word)], { stdio: ['ignore', 2, 2, 'ipc'] });
    });
  }

  get processes(): BenchProcess[] {
    return this.#children.map((child, index) => ({
      name: nameOf(index, this.#children.length),
      role: 'client',
      pid: child.pid ?? 0,
      address: null,
    }));
  }

  /** Each process starts a cluster of its own, in itself, and uses that. */
  async host(cluster: InsideInit): Promise<void> {
    await Promise.all(this.#children.map((child) => ask(child, { kind: 'host', cluster })));
  }

  /** All use this store, in place of a cluster of ours. */
  async use(peer: PeerName, nodes: PeerNodes): Promise<void> {
    await Promise.all(this.#children.map((child) => ask(child, { kind: 'use', peer, nodes })));
  }

  /** Writes the keys `from`, 0 where it is not given, up to `keys`. */
  async fill(keys: number, from = 0): Promise<void> {
    const [first] = this.#children;
    if (first !== undefined) await ask(first, { kind: 'fill', from, to: keys });
  }

  /** Resolves once all are connected and send requests. */
  async begin(run: Run): Promise<void> {
    const shares = share(run.inFlight, this.#children.length);
    const most = { single: run.inFlight, pipelined: PIPELINED_SESSIONS, burst: 1 }[run.shape];
    const byShape = Math.min(most, run.inFlight);
    const sessions = share(run.sessions ?? byShape, this.#children.length);
    this.#active = this.#children.filter((_, index) => (shares[index] ?? 0) > 0);
    await Promise.all(
      this.#active.map((child, index) => {
        const inFlight = shares[index] ?? 0;
        const count = Math.max(1, sessions[index] ?? 0);
        return ask(child, { kind: 'begin', run: { ...run, inFlight }, sessions: count });
      }),
    );
  }

  async measure(): Promise<void> {
    await Promise.all(this.#active.map((child) => ask(child, { kind: 'measure' })));
  }

  async stop(): Promise<Measured[]> {
    const answers = await Promise.all(this.#active.map((child) => ask(child, { kind: 'stop' })));
    return answers.flatMap((answer) => (answer.kind === 'measured' ? [answer.measured] : []));
  }

  /** Ends the processes; resolves when none is left. */
  async close(): Promise<void> {
    const running = this.#children.filter((child) => child.exitCode === null && child.connected);
    await Promise.all(
      running.map((child) => {
        const ended = once(child, 'exit');
        child.disconnect();
        return ended;
      }),
    );
  }
}

const nameOf = (index: number, count: number): string =>
  count === 1 ? 'client' : `client-${index + 1}`;

/** The answer to one request; rejects when the process cannot do it, or is gone. */
function ask(child: ChildProcess, request: DriverRequest): Promise<DriverAnswer> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error('a client process of the benchmark ended'));
    child.once('exit', onExit);
    child.once('message', (message) => {
      child.off('exit', onExit);
      const answer = message as DriverAnswer;
      if (answer.kind === 'failed') reject(new Error(answer.message));
      else resolve(answer);
    });
    child.send(request);
  });
}
