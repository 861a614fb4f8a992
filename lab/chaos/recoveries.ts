/** Tracks restarted replicas until they are in sync again, and measures how long that takes. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberStatus } from '../../src/client/api.js';
import { Observer } from './observer.js';
import type { Entrance } from '../processes/cluster.js';
import type { PartProcess } from '../processes/part-process.js';

const POLL_MS = 250;

export class Recoveries {
  /** The times from a restart until the replica was in sync. */
  readonly timesMs: number[] = [];
  readonly #observer: Observer;
  /** The replicas that are not in sync, each with the pid of its next process once that has started. */
  readonly #recovering = new Map<
    string,
    { readonly pid: number | null; readonly sinceMs: number }
  >();
  #work: Promise<void> = Promise.resolve();
  #isOver = false;

  constructor(entrance: Entrance) {
    this.#observer = new Observer(entrance);
  }

  start(): void {
    this.#work = this.#poll();
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#work;
    await this.#observer.close();
  }

  expectRecovery({ name, pid }: PartProcess): void {
    this.#recovering.set(name, { pid, sinceMs: performance.now() });
  }

  /** Ignores the replica's status until its next start, because its disk is about to be deleted. */
  expectLoss({ name }: PartProcess): void {
    this.#recovering.set(name, { pid: null, sinceMs: performance.now() });
  }

  /** Whether the replica has been in sync since its last start or loss. */
  hasRecovered({ name }: PartProcess): boolean {
    return !this.#recovering.has(name);
  }

  async #poll(): Promise<void> {
    while (!this.#isOver) {
      const members =
        this.#recovering.size > 0 ? await this.#observer.members({ hash: false }) : [];
      for (const member of members ?? []) this.#note(member);
      await sleep(POLL_MS);
    }
  }

  #note({ name, pid, counted }: MemberStatus): void {
    const recovering = this.#recovering.get(name);
    if (recovering === undefined || recovering.pid !== pid || counted !== true) return;
    this.#recovering.delete(name);
    this.timesMs.push(performance.now() - recovering.sinceMs);
  }
}
