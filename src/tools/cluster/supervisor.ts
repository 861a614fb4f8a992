/**
 * Runs the replicas and front ends of a local cluster as child processes, and applies the faults that
 * users inject.
 */

import { thrownText } from '../../base/errors.js';
import type { TimerHandle } from '../../platform/ports/scheduler.js';
import { pause } from '../../platform/runtime/retry.js';
import type { ControlAction } from '../../wire/messages.js';
import type { BranchEvents, ControlReply, DisturbanceMessage } from './child-process.js';
import { Disturbances, isDisturbance } from './disturbances.js';
import { type ProcessSpec, type Runner, StartError } from './runner.js';
import {
  type ControlRequest,
  type GivenUp,
  SupervisedProcess,
  type SupervisorComponents,
} from './supervised-process.js';

/** A start fails after this long without progress. Even a large log is read in seconds. */
const START_LIMIT_MS = 120_000;

/** The time that a child gets to exit before it is killed. */
const GRACE_MS = 10_000;

const SETTLE_POLL_MS = 10;

/** Gossip resumes this long after `connect-stale`, even if its client has gone. A query times out earlier. */
const STALE_MS = 15_000;

/** How fast a busy machine reads or saves a state. A large state extends both limits above. */
const STATE_BYTES_PER_MS = 2000;

const stopped = (): StartError => new StartError('stopped while it was starting', 3, null);

/** The start in progress. */
interface Starting {
  readonly notReady: Set<string>;
  readonly resolve: () => void;
  readonly reject: (error: StartError) => void;
}

export interface ProcessSupervisorInit {
  readonly restart: boolean;
  /** Size of the state that the replicas begin with. @default 0 */
  readonly stateBytes?: number;
  /** Added delay of each message between processes. @default 0 */
  readonly slowMs?: number;
  /** Added round trip between processes of different regions. @default 0 */
  readonly roundTripMs?: number;
  /** Whether `start` prints a line for each process. @default true */
  readonly announces?: boolean;
  /** Lets the page add replicas. */
  readonly cluster?: () => GrowingCluster | undefined;
}

interface GrowingCluster {
  readonly freeNames: readonly string[];
  addReplica(name: string): Promise<unknown>;
}

export class ProcessSupervisor implements Runner {
  readonly #components: SupervisorComponents;
  readonly #restart: boolean;
  readonly #announces: boolean;
  readonly #startLimitMs: number;
  readonly #graceMs: number;
  #processes: readonly SupervisedProcess[] = [];
  #isStopped = false;
  #hasMore = false;
  #arePortsFinal = false;
  /** The lines of ready processes that are not printed yet. */
  readonly #unannounced: string[] = [];
  #starting: Starting | null = null;
  /** Resolves the pending calls of `removed`, by replica name. */
  readonly #awaited = new Map<string, () => void>();
  readonly #disturbances: Disturbances;
  readonly #gossipTimers = new Map<string, TimerHandle>();
  readonly #cluster: ProcessSupervisorInit['cluster'];
  /** The replica that the page is adding. */
  #adding: string | null = null;

  constructor(components: SupervisorComponents, init: ProcessSupervisorInit) {
    this.#components = components;
    this.#cluster = init.cluster;
    this.#restart = init.restart;
    this.#announces = init.announces ?? true;
    this.#disturbances = new Disturbances(init.slowMs ?? 0, init.roundTripMs ?? 0);
    const stateMs = Math.round((init.stateBytes ?? 0) / STATE_BYTES_PER_MS);
    this.#startLimitMs = START_LIMIT_MS + stateMs;
    this.#graceMs = GRACE_MS + stateMs;
  }

  /**
   * Prints a line for each process that becomes ready. Rejects with StartError if a process gives up
   * or progress stops.
   */
  async start(specs: readonly ProcessSpec[], hasMore = false): Promise<void> {
    const { scheduler } = this.#components;
    if (this.#isStopped) throw stopped();
    this.#hasMore = hasMore;
    if (specs.length === 0) return this.#announce();
    const started = new Promise<void>((resolve, reject) => {
      this.#starting = { notReady: new Set(specs.map(({ name }) => name)), resolve, reject };
    });
    const added = specs.map((spec) => this.#supervise(spec));
    this.#processes = [...this.#processes, ...added];
    // Running processes need the distances to the added ones.
    for (const child of this.#processes) child.sendDisturbance();
    for (const child of added) child.start();
    const beganMs = scheduler.monotonicMs();
    const look = (): void => {
      // A replica that downloads a large state reports its progress.
      const progressMs = Math.max(beganMs, ...this.#processes.map((child) => child.progressMs));
      const leftMs = progressMs + this.#startLimitMs - scheduler.monotonicMs();
      if (leftMs > 0) limit = scheduler.after(leftMs, look);
      else this.#failStart(this.#timeoutError(scheduler.monotonicMs() - beganMs));
    };
    let limit = scheduler.after(this.#startLimitMs, look);
    try {
      await started;
      this.#announce();
    } finally {
      this.#starting = null;
      limit.cancel();
    }
  }

  /** Names of the processes that the start waits for. */
  get notReady(): readonly string[] {
    return [...(this.#starting?.notReady ?? [])];
  }

  /** Waits for at most the grace period, then prints a warning. */
  async removed(name: string): Promise<void> {
    const { scheduler, say } = this.#components;
    if (!this.#processes.some((child) => child.name === name)) return;
    await new Promise<void>((resolve) => {
      const limit = scheduler.after(GRACE_MS, () => {
        say(`${name} is out of the cluster and has not ended within ${GRACE_MS / 1000} s`);
        resolve();
      });
      this.#awaited.set(name, () => {
        limit.cancel();
        resolve();
      });
    });
    this.#awaited.delete(name);
  }

  /** Asks all children to exit, and kills those that remain after the grace period. */
  async stop(): Promise<void> {
    const { scheduler, say } = this.#components;
    this.#isStopped = true;
    for (const timer of this.#gossipTimers.values()) timer.cancel();
    const ended = Promise.all(this.#processes.map((child) => child.stop()));
    this.#failStart(stopped());
    for (const resolve of this.#awaited.values()) resolve();
    const limit = scheduler.after(this.#graceMs, () => {
      for (const child of this.#processes) {
        const seconds = Math.round(this.#graceMs / 1000);
        if (child.kill()) say(`${child.name} did not end within ${seconds} s: killed`);
      }
    });
    await ended;
    limit.cancel();
  }

  /**
   * Like `stop`, but first stops the front ends, undoes all injected faults, and lets every replica execute every
   * update. Returns whether all replicas then saved the same state, so that the next start replays nothing.
   */
  async stopSettled(): Promise<boolean> {
    const { scheduler } = this.#components;
    let limit: TimerHandle | undefined;
    const late = new Promise<false>((resolve) => {
      limit = scheduler.after(this.#graceMs, () => resolve(false));
    });
    const isSettled = await Promise.race([this.#settle(), late]);
    limit?.cancel();
    await this.stop();
    return isSettled && this.#replicas.every((replica) => replica.hasStoppedCleanly);
  }

  get #replicas(): readonly SupervisedProcess[] {
    return this.#processes.filter(({ role }) => role === 'replica');
  }

  async #settle(): Promise<boolean> {
    const frontends = this.#processes.filter(({ role }) => role === 'frontend');
    await Promise.all(frontends.map((frontend) => frontend.stop()));
    this.#disturbances.clear();
    for (const replica of this.#replicas) {
      replica.revive();
      replica.sendDisturbance();
    }
    // One round is not enough: a replica may answer before it reads the last request of a front end.
    for (let earlier: string | null = null; !this.#isStopped;) {
      const positions = await Promise.all(this.#replicas.map((replica) => replica.askPosition()));
      const common = new Set(positions).size === 1 ? (positions[0] ?? null) : null;
      if (common !== null && common === earlier) return true;
      earlier = common;
      await pause(this.#components.scheduler, SETTLE_POLL_MS);
    }
    return false;
  }

  /** Names of the processes that have not been retired. */
  get names(): readonly string[] {
    return this.#processes.map(({ name }) => name);
  }

  kill(): void {
    for (const child of this.#processes) child.kill();
  }

  /** Prints addresses only once all processes have their ports. Until then, a new attempt may move every process. */
  #announce(): void {
    this.#arePortsFinal ||= !this.#hasMore && this.#processes.every((child) => child.hasListened);
    if (!this.#arePortsFinal) return;
    for (const line of this.#unannounced.splice(0)) this.#components.say(line);
  }

  #supervise(spec: ProcessSpec): SupervisedProcess {
    const onReady = ({ name, address }: ProcessSpec, pid: number): void => {
      if (this.#announces || this.#starting === null)
        this.#unannounced.push(`${name} pid ${pid} ws://${address}`);
      this.#announce();
      this.#starting?.notReady.delete(name);
      if (this.#starting?.notReady.size === 0) this.#starting.resolve();
    };
    const onGivenUp = (givenUp: GivenUp): void => this.#onGivenUp(supervised, givenUp);
    const onControl = (request: ControlRequest): ControlReply => this.#control(request);
    const disturbance = (): DisturbanceMessage =>
      this.#disturbances.of(supervised, this.#processes);
    const onEvents = (events: BranchEvents): void => {
      for (const each of this.#processes) if (each.role === 'frontend') each.sendEvents(events);
    };
    const init = {
      spec,
      restart: this.#restart,
      onReady,
      onGivenUp,
      onControl,
      onInspect: async (name: string) =>
        (await this.#processes.find((each) => each.name === name)?.inspect()) ?? null,
      onEvents,
      disturbance,
    };
    const supervised = new SupervisedProcess(init, this.#components);
    return supervised;
  }

  #control({ id, name, action }: ControlRequest): ControlReply {
    const problem = action === 'look' ? null : this.#disturb(name, action);
    const held = this.#processes.flatMap((each) =>
      each.held === null ? [] : [[each.name, each.held] as const],
    );
    const { silent, cutOff } = this.#disturbances;
    const zones = this.#processes.flatMap((each) =>
      each.zone === undefined ? [] : [[each.name, each.zone] as const],
    );
    const regions = zones.length === 0 ? {} : { regions: Object.fromEntries(zones) };
    const addresses = this.#processes.flatMap((each) =>
      each.role === 'branch' ? [[each.name, each.address] as const] : [],
    );
    const branches = addresses.length === 0 ? {} : { branches: Object.fromEntries(addresses) };
    const disturbed = { held: Object.fromEntries(held), silent, cutOff, ...regions, ...branches };
    const added = this.#adding === null ? this.notReady : [this.#adding];
    const restarting = this.#processes.filter((each) => each.hasEnded && each.held === null);
    const starting = [...new Set([...added, ...restarting.map((each) => each.name)])];
    const growth = { processes: this.names, starting, freeNames: this.#freeNames };
    return { kind: 'controlled', id, problem, disturbed: { ...disturbed, ...growth } };
  }

  /** Only one start runs at a time. */
  get #freeNames(): readonly string[] {
    const isBusy = this.#isStopped || this.#starting !== null || this.#adding !== null;
    return isBusy ? [] : (this.#cluster?.()?.freeNames ?? []);
  }

  async #add(name: string): Promise<void> {
    this.#adding = name;
    try {
      await this.#cluster?.()?.addReplica(name);
    } catch (error) {
      if (!this.#isStopped) this.#components.say(`could not add ${name}: ${thrownText(error)}`);
    }
    this.#adding = null;
  }

  /** Returns the reason for a refusal, or null. */
  #disturb(name: string, action: Exclude<ControlAction, 'look'>): string | null {
    if (action === 'start' && this.#freeNames.includes(name)) void this.#add(name);
    if (action === 'start' && name === this.#adding) return null;
    const named = this.#processes.filter((each) => each.name === name || each.zone === name);
    const [child] = named;
    // A front end has no data to show a recovery with, and the web page may depend on it.
    const allowsFrontend = action === 'cut-off' || action === 'connect';
    const isReplica = child?.name === name && child.role !== 'frontend';
    if (child === undefined || !(allowsFrontend || isReplica)) {
      return `there is no ${allowsFrontend ? 'process' : 'replica'} ${name}`;
    }
    if (!isDisturbance(action)) return child.control(action);
    for (const each of named) this.#disturbances.change(each.name, action);
    // A stale replica hears last, so that its peers have paused their gossip before it dials them.
    const others = this.#processes.filter((each) => !named.includes(each));
    for (const each of [...others, ...named]) each.sendDisturbance();
    if (action === 'connect-stale') this.#resumeGossipLater(name);
    return null;
  }

  #resumeGossipLater(name: string): void {
    this.#gossipTimers.get(name)?.cancel();
    const timer = this.#components.scheduler.after(STALE_MS, () => {
      this.#disturbances.resumeGossip(name);
      for (const each of this.#processes) each.sendDisturbance();
    });
    this.#gossipTimers.set(name, timer);
  }

  #onGivenUp(child: SupervisedProcess, { what, exitStatus, obstacle, isRemoved }: GivenUp): void {
    if (isRemoved) {
      this.#components.say(`${child.name} is out of the cluster; it is not started again`);
      this.#processes = this.#processes.filter((each) => each !== child);
      this.#awaited.get(child.name)?.();
      if (this.#starting?.notReady.delete(child.name) && this.#starting.notReady.size === 0) {
        this.#starting.resolve();
      }
      return;
    }
    if (this.#starting === null) {
      this.#components.say(`${what}; it is not started again`);
      return;
    }
    const message = `the cluster did not start: ${what}`;
    this.#failStart(new StartError(message, exitStatus === 2 ? 2 : 4, obstacle));
  }

  #failStart(error: StartError): void {
    this.#starting?.reject(error);
  }

  #timeoutError(afterMs: number): StartError {
    const waiting = this.#processes
      .filter(({ name }) => this.#starting?.notReady.has(name))
      .map(({ name, waitsFor }) => `${name} (waits for ${waitsFor})`);
    const message = `not ready after ${Math.round(afterMs / 1000)} s: ${waiting.join(', ')}`;
    return new StartError(message, 4, null);
  }
}
