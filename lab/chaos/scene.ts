/** Carries out faults on real processes, with signals and through the proxies in their links. */

import type { Link } from '../faults/scene.js';
import type { PartProcess } from '../processes/part-process.js';
import type { ChaosCluster } from './cluster.js';
import type { Conditions } from './conditions.js';
import { DiskLosses } from './losses.js';
import { isCaughtUp } from './observer.js';
import type { ChaosPlayer } from './player.js';
import { ProcessScene, type ProcessSceneInit } from './process-scene.js';
import type { Recoveries } from './recoveries.js';

export interface ChaosSceneInit extends ProcessSceneInit {
  readonly cluster: ChaosCluster;
  readonly players: readonly ChaosPlayer[];
  readonly recoveries: Recoveries;
}

export class ChaosScene extends ProcessScene {
  readonly cluster: ChaosCluster;
  readonly players: readonly ChaosPlayer[];
  readonly diskLosses = new DiskLosses();
  /** The sum of the offsets that the replicas' clocks have had. */
  clockSkewMs = 0;
  readonly #init: ChaosSceneInit;
  #lastToLoseDisk: PartProcess | null = null;
  #losses = 0;

  constructor(init: ChaosSceneInit) {
    super(init);
    this.#init = init;
    this.cluster = init.cluster;
    this.players = init.players;
  }

  async start(name: string, ...flags: readonly string[]): Promise<void> {
    const child = this.process(name);
    child.start(...flags);
    if (child.role === 'replica') this.#init.recoveries.expectRecovery(child);
  }

  async loseDisk(name: string): Promise<boolean> {
    const { recoveries } = this.#init;
    const replica = this.process(name);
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
}
