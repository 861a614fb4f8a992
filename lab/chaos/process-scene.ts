/** Kills, stops and freezes real processes. A subclass knows how to start them, and what their network is. */

import { assert } from '../../src/base/assert.js';
import type { Random } from '../../src/base/random.js';
import type { Link, Scene } from '../faults/scene.js';
import type { Entrance } from '../processes/cluster.js';
import type { PartProcess } from '../processes/part-process.js';
import { nameOfPrimary } from './observer.js';
import { RestartBudget } from './restart-budget.js';

export interface ProcessSceneInit {
  readonly cluster: { readonly parts: readonly PartProcess[]; readonly entrance: Entrance };
  readonly random: Random;
  readonly isOver: () => boolean;
  /** Returns early when the run is over. */
  readonly pause: (ms: number) => Promise<void>;
  readonly note: (what: string) => void;
}

const RESTARTS_PER_MINUTE = 10;

export abstract class ProcessScene implements Scene {
  /** Real processes on a busy machine react more slowly than simulated ones. */
  readonly timeScale = 2.5;
  readonly random: Random;
  readonly replicaNames: readonly string[];
  readonly frontendNames: readonly string[];
  readonly pause: (ms: number) => Promise<void>;
  readonly note: (what: string) => void;
  readonly #init: ProcessSceneInit;
  readonly #budget: RestartBudget;
  /** A process has one fault at a time, so that each exit has one expected cause. */
  readonly #reserved = new Set<string>();
  #allowsRestarts = true;

  constructor(init: ProcessSceneInit, restartsPerMinute = RESTARTS_PER_MINUTE) {
    const namesOf = (wanted: PartProcess['role']): string[] =>
      init.cluster.parts.filter(({ role }) => role === wanted).map(({ name }) => name);
    this.#init = init;
    this.#budget = new RestartBudget(restartsPerMinute, () => performance.now());
    this.random = init.random;
    this.replicaNames = namesOf('replica');
    this.frontendNames = namesOf('frontend');
    this.pause = init.pause;
    this.note = init.note;
  }

  abstract start(name: string): Promise<void>;
  abstract loseDisk(name: string): Promise<boolean>;
  abstract cut(links: readonly Link[], forMs: number): Promise<void>;
  abstract disconnectClient(): boolean;
  abstract killClient(): void;

  /** Lets every process live to the end of the run, so that a leak can show. */
  endRestarts(): void {
    this.#allowsRestarts = false;
  }

  async prepare(): Promise<boolean> {
    return !this.#init.isOver();
  }

  isUp(name: string): boolean {
    return this.process(name).pid !== null;
  }

  isFrozen(name: string): boolean {
    return this.process(name).isFrozen;
  }

  pickReplica(): string | undefined {
    const free = this.replicaNames.filter((name) => !this.#reserved.has(name));
    return free.length === 0 ? undefined : this.random.pick(free);
  }

  async findPrimary(): Promise<string | undefined> {
    const primary = await nameOfPrimary(this.#init.cluster.entrance);
    return this.replicaNames.find((name) => name === primary);
  }

  async withProcesses(
    names: readonly string[],
    starts: number,
    strike: () => Promise<boolean>,
  ): Promise<boolean> {
    if (starts > 0 && !this.#allowsRestarts) return false;
    if (names.some((name) => this.#reserved.has(name)) || !this.#budget.take(starts)) return false;
    for (const name of names) this.#reserved.add(name);
    try {
      return await strike();
    } finally {
      for (const name of names) this.#reserved.delete(name);
    }
  }

  async kill(...names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.process(name).kill()));
  }

  async shutDown(name: string): Promise<void> {
    this.note(`${name} is asked to end`);
    await this.process(name).end();
  }

  freeze(name: string): void {
    this.process(name).freeze();
  }

  thaw(name: string): void {
    this.process(name).thaw();
  }

  protected process(name: string): PartProcess {
    const found = this.#init.cluster.parts.find((each) => each.name === name);
    assert(found !== undefined, `there is no process ${name}`);
    return found;
  }
}
