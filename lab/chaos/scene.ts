/** Carries out faults on real processes, with signals and through the proxies in their links. */

import { assert } from '../../src/base/assert.js';
import type { Random } from '../../src/base/random.js';
import type { Link, Scene } from '../faults/scene.js';
import type { PartProcess } from '../processes/part-process.js';
import type { ChaosCluster } from './cluster.js';
import type { Conditions } from './conditions.js';
import { DiskLosses } from './losses.js';
import { isCaughtUp, nameOfPrimary } from './observer.js';
import type { ChaosPlayer } from './player.js';
import { RestartBudget } from './restart-budget.js';
import type { Recoveries } from './recoveries.js';

export interface ChaosSceneInit {
  readonly cluster: ChaosCluster;
  readonly random: Random;
  readonly players: readonly ChaosPlayer[];
  readonly recoveries: Recoveries;
  readonly isOver: () => boolean;
  /** Returns early when the run is over. */
  readonly pause: (ms: number) => Promise<void>;
  readonly note: (what: string) => void;
}

const RESTARTS_PER_MINUTE = 10;

export class ChaosScene implements Scene {
  /** Real processes on a busy machine react more slowly than simulated ones. */
  readonly timeScale = 2.5;
  readonly cluster: ChaosCluster;
  readonly random: Random;
  readonly players: readonly ChaosPlayer[];
  readonly replicaNames: readonly string[];
  readonly frontendNames: readonly string[];
  readonly pause: (ms: number) => Promise<void>;
  readonly note: (what: string) => void;
  readonly diskLosses = new DiskLosses();
  /** The sum of the offsets that the replicas' clocks have had. */
  clockSkewMs = 0;
  readonly #init: ChaosSceneInit;
  readonly #budget = new RestartBudget(RESTARTS_PER_MINUTE, () => performance.now());
  /** A process has one fault at a time, so that each exit has one expected cause. */
  readonly #reserved = new Set<string>();
  #lastToLoseDisk: PartProcess | null = null;
  #losses = 0;
  #allowsRestarts = true;

  constructor(init: ChaosSceneInit) {
    this.#init = init;
    this.cluster = init.cluster;
    this.random = init.random;
    this.players = init.players;
    this.replicaNames = init.cluster.replicas.map(({ name }) => name);
    this.frontendNames = init.cluster.frontends.map(({ name }) => name);
    this.pause = init.pause;
    this.note = init.note;
  }

  /** Lets every process live to the end of the run, so that a leak can show. */
  endRestarts(): void {
    this.#allowsRestarts = false;
  }

  async prepare(): Promise<boolean> {
    return !this.#init.isOver();
  }

  isUp(name: string): boolean {
    return this.#process(name).pid !== null;
  }

  isFrozen(name: string): boolean {
    return this.#process(name).isFrozen;
  }

  pickReplica(): string | undefined {
    const free = this.replicaNames.filter((name) => !this.#reserved.has(name));
    return free.length === 0 ? undefined : this.random.pick(free);
  }

  async findPrimary(): Promise<string | undefined> {
    const primary = await nameOfPrimary(this.cluster.entrance);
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
    await Promise.all(names.map((name) => this.#process(name).kill()));
  }

  async shutDown(name: string): Promise<void> {
    this.note(`${name} is asked to end`);
    await this.#process(name).end();
  }

  async start(name: string, ...flags: readonly string[]): Promise<void> {
    const child = this.#process(name);
    child.start(...flags);
    if (child.role === 'replica') this.#init.recoveries.expectRecovery(child);
  }

  freeze(name: string): void {
    this.#process(name).freeze();
  }

  thaw(name: string): void {
    this.#process(name).thaw();
  }

  async loseDisk(name: string): Promise<boolean> {
    const { recoveries } = this.#init;
    const replica = this.#process(name);
    const last = this.#lastToLoseDisk;
    const losses = this.#losses;
    // Until a replica is replaced, only that same replica may lose a disk.
    if (last !== null && last !== replica && !(await this.#isReplaced(last))) return false;
    if (this.#losses !== losses) return false;
    this.#losses++;
    this.#lastToLoseDisk = replica;
    recoveries.expectLoss(replica);
    await replica.kill();
    await this.diskLosses.note(name, this.cluster.dataDirectoryOf(replica));
    this.cluster.loseDisk(replica);
    return true;
  }

  /** Whether the new identity is a member, its epoch is in force, and it holds what the lost disk held. */
  async #isReplaced(replica: PartProcess): Promise<boolean> {
    return (
      this.#init.recoveries.hasRecovered(replica) &&
      (await replica.readiness()) === 'ready' &&
      (await isCaughtUp(this.cluster.entrance))
    );
  }

  cut(links: readonly Link[], forMs: number): Promise<void> {
    return this.impose(links, { passage: this.random.pick(['held', 'swallowed'] as const) }, forMs);
  }

  async impose(
    links: readonly Link[],
    conditions: Partial<Conditions>,
    forMs: number,
  ): Promise<void> {
    this.note(`${JSON.stringify(conditions)} for ${forMs} ms`);
    // Each link gets a copy, because conditions are lifted by identity.
    const lifts = links.map(([from, to]) => this.cluster.links.impose(from, to, { ...conditions }));
    await this.pause(forMs);
    for (const lift of lifts) lift();
  }

  disconnectClient(): boolean {
    const { name } = this.random.pick(this.players);
    const broken = this.cluster.entryNames.map((frontend) =>
      this.cluster.links.reset(name, frontend),
    );
    return broken.some((count) => count > 0);
  }

  killClient(): void {
    const player = this.random.pick(this.players);
    this.note(`${player.name} vanishes`);
    this.cluster.move(player.name);
    player.vanish();
  }

  #process(name: string): PartProcess {
    const found = this.cluster.parts.find((each) => each.name === name);
    assert(found !== undefined, `there is no process ${name}`);
    return found;
  }
}
