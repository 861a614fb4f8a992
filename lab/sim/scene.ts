/** Carries out faults in a simulated world, and acts as its operator: restarts, replaces and retires replicas. */

import { FatalError, HearsayError } from '../../src/base/errors.js';
import type { MemberId } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import type { Client } from '../../src/client/api.js';
import { drawMs, type Link, type Scene } from '../faults/scene.js';
import type { ClientHost } from './hosts/client-host.js';
import type { FrontendHost } from './hosts/frontend-host.js';
import { hasUndecided } from './checks/liveness.js';
import { ReplicaHost } from './hosts/replica-host.js';
import type { Founding, World } from './world.js';

/** A client under load, as faults see it. */
export interface Movable {
  /** The current machine; `vanish` replaces it. */
  readonly host: ClientHost;
  /** Kills the client in the middle of its requests. A new session replaces it. */
  vanish(): void;
}

export interface SimulatedSceneInit {
  readonly world: World;
  readonly members: Founding;
  /** The planned faults need this many replicas. @default 1 */
  readonly leastReplicas?: number;
  readonly random: Random;
  readonly players: readonly Movable[];
  readonly operator: Client;
  readonly note: (what: string) => void;
}

/** The pause after a failed start. */
const START_AGAIN_MS = 300;

/** Without faults, replicas become members again within this time. */
const REST_MS = 10_000;

/** Timeouts of the operator's requests. A retirement may need every member. */
const OPERATOR_MS = 1000;
const RETIRE_MS = 15_000;

export class SimulatedScene implements Scene {
  readonly timeScale = 1;
  readonly world: World;
  readonly random: Random;
  readonly players: readonly Movable[];
  readonly note: (what: string) => void;
  readonly leastReplicas: number;
  /** Faults add checks here, which return their problems once the cluster is at rest. */
  readonly checksAtRest = new Set<(world: World) => string[] | Promise<string[]>>();
  /** The replicas whose manual status could not be ended, because of another fault. */
  readonly stuckStatuses: string[] = [];
  readonly #init: SimulatedSceneInit;
  /** The replica that lost its disk and may not be in sync yet. */
  #recovering: ReplicaHost | null = null;
  /** Replicas whose disk was ever lost or damaged. */
  readonly #damaged = new Set<ReplicaHost>();
  /** The identities on those disks. */
  readonly lostDisks = new Set<MemberId>();
  /** Those of them that were branches, and went on with an old or damaged disk. */
  readonly doubtedDisks = new Set<MemberId>();
  #retiring = 0;
  #hasUnconfirmedRetirement = false;

  constructor(init: SimulatedSceneInit) {
    this.#init = init;
    this.world = init.world;
    this.random = init.random;
    this.players = init.players;
    this.note = init.note;
    this.leastReplicas = init.leastReplicas ?? 1;
  }

  // ---- Scene ----

  get replicaNames(): readonly string[] {
    return this.world.replicas.map(({ name }) => name);
  }

  /** Includes the branches, so that the shared faults cut, freeze and kill them too. */
  get frontendNames(): readonly string[] {
    return [...this.world.frontends, ...this.world.branches].map(({ name }) => name);
  }

  pause(ms: number): Promise<void> {
    return this.world.pause(ms);
  }

  /** Adds a replica if retirements have left too few. */
  async prepare(): Promise<boolean> {
    const { world } = this;
    if (this.#init.members === 'founded' && world.replicas.length < this.leastReplicas) {
      await this.bringUp(world.addReplica());
    }
    return true;
  }

  isUp(name: string): boolean {
    return this.#host(name).isUp;
  }

  isFrozen(name: string): boolean {
    return this.#host(name).isFrozen;
  }

  pickReplica(): string | undefined {
    return this.pickReplicaHost()?.name;
  }

  async findPrimary(): Promise<string | undefined> {
    return this.primaryHost?.name;
  }

  /** Simulated faults may overlap at one process, and starts are not limited. */
  withProcesses(
    _names: readonly string[],
    _starts: number,
    strike: () => Promise<boolean>,
  ): Promise<boolean> {
    return strike();
  }

  async kill(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.#host(name).crash();
  }

  shutDown(name: string): Promise<void> {
    return this.#host(name).shutDown();
  }

  async start(name: string): Promise<void> {
    const host = this.#host(name);
    if (host instanceof ReplicaHost) await this.bringUp(host);
    else if (!host.isUp) await host.start();
  }

  freeze(name: string): void {
    this.#host(name).freeze();
  }

  thaw(name: string): void {
    this.#host(name).thaw();
  }

  async loseDisk(name: string): Promise<boolean> {
    const host = this.world.replica(name);
    if (!this.takeDiskLoss(host)) return false;
    await host.stop();
    host.loseDisk();
    return true;
  }

  async cut(links: readonly Link[], forMs: number): Promise<void> {
    const { network } = this.world;
    // A connection over a cut link breaks when its heartbeat times out, or sooner.
    const breakAfterMs = drawMs(this.random, 200, 3000);
    for (const [from, to] of links) network.cut(from, to, { breakAfterMs });
    await this.pause(forMs);
    for (const [from, to] of links) network.mend(from, to);
  }

  disconnectClient(): boolean {
    this.random.pick(this.players).host.breakConnection();
    return true;
  }

  killClient(): void {
    this.random.pick(this.players).vanish();
  }

  #host(name: string): ReplicaHost | FrontendHost {
    return this.world.machines.get(name) ?? this.world.frontend(name);
  }

  // ---- Only in the simulator ----

  pickReplicaHost(): ReplicaHost | undefined {
    const running = this.world.replicas.filter((host) => host.driver !== null && !host.isFrozen);
    return running.length === 0 ? undefined : this.random.pick(running);
  }

  get primaryHost(): ReplicaHost | undefined {
    return this.world.replicas.find(
      ({ driver, isFrozen }) => !isFrozen && driver?.report(false)['role'] === 'primary',
    );
  }

  /** Returns false if `condition` does not hold within `withinMs`. */
  async waitFor(condition: () => boolean, withinMs: number, pollMs = 50): Promise<boolean> {
    const { scheduler } = this.world;
    const endMs = scheduler.monotonicMs() + withinMs;
    while (!condition()) {
      if (scheduler.monotonicMs() >= endMs) return false;
      await this.pause(pollMs);
    }
    return true;
  }

  /** Handles a replica that stopped by itself. Returns whether a fault explains the stop. */
  onHalt(host: ReplicaHost): boolean {
    if (host.writeFault !== null) return true;
    // One of two processes with the same identity must stop.
    if (this.world.clones.some(({ replica }) => replica === host.replica)) return true;
    if (!this.#damaged.has(host)) return false;
    // No peer has the damaged records, so the operator removes the directory.
    void this.#giveUpDisk(host).then(() => this.bringUp(host));
    return true;
  }

  /** Starts all replicas, and waits until they are members. */
  async rest(): Promise<void> {
    const { world } = this;
    for (const host of world.sites) await this.bringUp(host);
    await this.waitFor(() => world.sites.every(({ isMember }) => isMember), REST_MS);
  }

  /** All faults end; all replicas but `except` run when it resolves. */
  async mendAll(except: ReplicaHost | null): Promise<void> {
    const { world } = this;
    const clients = this.players.map(({ host }) => host);
    for (const host of [...world.machines.values(), ...world.frontends]) host.codeTakesTime = false;
    while (world.sites.some(({ isBlocked }) => isBlocked)) await this.pause(START_AGAIN_MS);
    world.network.mendAll();
    world.dns.isAway = false;
    Object.assign(world.network.conditions, world.normalConditions);
    for (const clone of [...world.clones]) await clone.crash();
    for (const host of [...world.sites, ...world.frontends, ...clients]) host.thaw();
    for (const host of world.frontends) if (!host.isUp) await host.start();
    for (const host of world.sites) {
      host.setNormalSpeed();
      host.crashAfter(Number.POSITIVE_INFINITY);
      host.writeFault = null;
      host.readFault = null;
      if (host === except) continue;
      await this.bringUp(host);
      if (!host.isBranch) await this.setStatus(host.name, 'auto');
    }
  }

  /** Allows the next disk loss once the recovering replica is in sync. */
  #forgetLoss(): void {
    const id = this.#recovering?.memberId ?? null;
    // The replica learns of its admission before the audit does, which would hide that a change is under way.
    const isAudited = id !== null && this.world.isMember(id);
    const isBack = this.#recovering?.isMember === true && isAudited;
    if (isBack && this.#recovering?.driver?.isCounted === true) this.#recovering = null;
  }

  /** A branch counts in no quorum, so its disk may be lost at any time. */
  takeBranchLoss(host: ReplicaHost, { goesOn = true } = {}): void {
    this.#noteLoss(host);
    if (goesOn && host.memberId !== null) this.doubtedDisks.add(host.memberId);
  }

  /** Permits the loss of this disk, and of no other until `host` is in sync again (rule A10). */
  takeDiskLoss(host: ReplicaHost): boolean {
    this.#forgetLoss();
    // A second loss at the recovering replica loses nothing more.
    if (this.#recovering === host) return this.#noteLoss(host);
    // If two members cannot report their records, only `--force` completes a membership change.
    const isSettling = this.#retiring > 0 || this.#mayStillRetire || !this.world.survivesLoss;
    // After other members have left, this disk may hold the last copy of an acknowledged update.
    if (isSettling || !this.world.mayLose(host)) return false;
    if (this.#recovering !== null) return false;
    this.#recovering = host;
    this.#damaged.add(host);
    return this.#noteLoss(host);
  }

  #noteLoss({ memberId }: ReplicaHost): true {
    if (memberId !== null) this.lostDisks.add(memberId);
    return true;
  }

  /** Starts a replica on its current disk, unless it runs or has left. */
  async bringUp(host: ReplicaHost): Promise<void> {
    for (;;) {
      if (host.isUp) return;
      if (!this.world.isWanted(host)) return;
      try {
        return await host.start();
      } catch (error) {
        if (!(error instanceof FatalError)) throw error;
        this.note(`${host.name} cannot start: ${error.message}`);
        // A disk that cannot be used now is not a disk that is lost.
        if (host.readFault !== null || host.writeFault !== null) return;
        if (this.world.clones.includes(host)) return;
        if (!this.#damaged.has(host)) throw error;
        await this.#giveUpDisk(host);
      }
    }
  }

  /** Whether the other members could retire a replica that is away. */
  get mayRetire(): boolean {
    this.#forgetLoss();
    const isOther = this.#retiring > 0 || this.#recovering !== null;
    return (
      !isOther && this.world.survivesLoss && this.world.replicas.every((host) => host.isMember)
    );
  }

  /** An unconfirmed retirement may wait in a log, where the audit does not see it before its commit. */
  get #mayStillRetire(): boolean {
    return (
      this.#hasUnconfirmedRetirement &&
      this.world.replicas.some(({ driver }) => hasUndecided(driver?.figures))
    );
  }

  /** Returns whether `host` has left. After false, it may still leave later. */
  async retire(host: ReplicaHost, force: boolean): Promise<boolean> {
    this.#forgetLoss();
    if (this.#recovering !== null) return false;
    this.#retiring++;
    const { memberId } = host;
    try {
      await this.#askToRetire(host, force);
      // The retirement can succeed without an answer.
      const hasLeft = memberId !== null && !this.world.isMember(memberId);
      this.#hasUnconfirmedRetirement ||= !hasLeft;
      return hasLeft;
    } finally {
      this.#retiring--;
    }
  }

  async #askToRetire(host: ReplicaHost, force: boolean): Promise<void> {
    const { operator } = this.#init;
    const tooLate = this.world.pause(RETIRE_MS).then(() => null);
    const done = operator.retire(host.replica, { force }).then(
      ({ message }) => message,
      (error: unknown) => {
        if (error instanceof HearsayError) return error;
        throw error;
      },
    );
    const outcome = await Promise.race([done, tooLate]);
    const isDone = typeof outcome === 'string';
    const why = outcome instanceof HearsayError ? outcome.message : 'no answer';
    this.note(
      isDone ? `retired: ${outcome}` : `the retirement of ${host.name} is unconfirmed: ${why}`,
    );
  }

  /** Returns false if the replica was not reached. */
  async setStatus(name: string, value: 'OVERLOADED' | 'OFFLINE' | 'auto'): Promise<boolean> {
    const { operator } = this.#init;
    const tooLate = this.world.pause(OPERATOR_MS).then(() => false);
    const done = operator.setStatus(name, value).then(
      () => true,
      (error: unknown) => {
        if (error instanceof HearsayError) return false;
        throw error;
      },
    );
    return Promise.race([done, tooLate]);
  }

  /** Removes a directory that its replica rejects, if the loss is safe. */
  async #giveUpDisk(host: ReplicaHost): Promise<void> {
    await this.world.pause(START_AGAIN_MS);
    if (!host.isUp && this.takeDiskLoss(host)) host.loseDisk();
  }
}
