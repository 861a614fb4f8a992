/**
 * A machine of the simulated cluster: its clock, which outlives processes, and the process that runs on
 * it now. A process can be frozen and thawed; when it dies, its timers and connections die with it.
 */

import type { Name } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import type { WrapTransport } from '../../../src/server/process/both-servers.js';
import type { Discovery } from '../../../src/platform/ports/discovery.js';
import type { EventSink } from '../../../src/platform/ports/event-sink.js';
import type { Scheduler } from '../../../src/platform/ports/scheduler.js';
import type { KeepConnected, Transport } from '../../../src/platform/ports/transport.js';
import type { Outside } from '../../../src/engine/contract/contract.js';
import type { Visitor } from '../../../src/platform/ports/visitor.js';
import type { Service } from '../../../src/engine/service/define.js';
import type { JobCode } from '../../../src/engine/service/job-code.js';
import type { MemoryNetwork } from '../../network/memory-transport.js';
import type { MemberAddress } from '../../../src/wire/messages.js';
import { HostScheduler } from './host-scheduler.js';
import type { VirtualScheduler } from './virtual-scheduler.js';

export type SimulatedToken = Pick<Visitor, 'user' | 'claims'>;

/** What a world gives its hosts. */
export interface Surroundings {
  readonly scheduler: VirtualScheduler;
  readonly network: MemoryNetwork;
  readonly random: Random;
  readonly service: Service;
  /** What the service's lookups may reach. */
  readonly outside: Outside;
  /** The functions of jobs, for one start of a front end. */
  readonly jobsOf?: ((host: Host, scheduler: Scheduler) => JobCode) | undefined;
  /** The list of `--members`, or empty. */
  readonly members: readonly MemberAddress[];
  /** Where a process looks for replicas. */
  readonly discoveryOf: (host: Name, scheduler: Scheduler) => Discovery;
  /** Processes trace what they do. */
  readonly trace: boolean;
  readonly zoneFlagOf: (host: Name) => { readonly zone?: string };
  readonly minZones: 1 | 2;
  readonly frontendTurnMs: number;
  /** `name` differs from `host` for the front end of `serve`. */
  readonly transportOf: (host: Name, wrap?: WrapTransport, name?: Name) => Transport;
  /** Names of the optional features that have run. */
  readonly features: Set<string>;
  /** The current token of each client machine that has one. */
  readonly tokens: ReadonlyMap<string, SimulatedToken>;
  readonly keepConnected: (host: Name, transport: Transport, scheduler: Scheduler) => KeepConnected;
  readonly sinkOf: (host: Name) => EventSink;
}

export abstract class Host {
  readonly name: Name;
  /** The service of its next start. */
  service: Service;
  /** Otherwise service code overruns without any time passing. */
  codeTakesTime = false;
  protected readonly surroundings: Surroundings;
  #scheduler: HostScheduler | null = null;
  #wallOffsetMs = 0;
  #driftPpm = 0;
  #isFrozen = false;
  #frozenAtMs = 0;
  #frozenMs = 0;
  #worstClockErrorMs = 0;
  #restarts = -1;

  constructor(surroundings: Surroundings, name: Name) {
    this.surroundings = surroundings;
    this.name = name;
    this.service = surroundings.service;
  }

  /** A process lives here, starting or running, frozen or not. */
  get isUp(): boolean {
    return this.#scheduler !== null;
  }

  get restarts(): number {
    return this.#restarts;
  }

  get isFrozen(): boolean {
    return this.#isFrozen;
  }

  /** Whether service code occupies the process. */
  get isBlocked(): boolean {
    return this.#scheduler !== null && this.#scheduler.leadMs > 0;
  }

  /** Stops the process until `thaw`. If the machine `isAsleep`, its monotonic clock stands still too. */
  freeze({ isAsleep = false } = {}): void {
    if (this.#scheduler === null || this.#isFrozen) return;
    this.#isFrozen = true;
    this.#frozenAtMs = this.#nowMs;
    this.surroundings.network.freeze(this.name);
    this.#scheduler.freeze(isAsleep);
  }

  thaw(): void {
    if (!this.#isFrozen) return;
    this.#frozenMs = this.frozenMs;
    this.#isFrozen = false;
    this.#resume();
  }

  /** Lets the running code take `ms`. The rest of its turn happens that much later, and other events wait. */
  block(ms: number): void {
    const scheduler = this.#scheduler;
    if (scheduler === null || ms === 0 || !this.codeTakesTime) return;
    const { network, scheduler: world, features } = this.surroundings;
    features.add('slow code');
    scheduler.skip(ms);
    network.busyUntilMs.set(this.name, world.monotonicMs() + scheduler.leadMs);
    network.freeze(this.name);
    scheduler.freeze(false);
    world.after(scheduler.leadMs, () => this.#resume());
  }

  /** The input that waited in the sockets comes first, then the late timers. */
  #resume(): void {
    if (this.#isFrozen || this.isBlocked) return;
    this.surroundings.network.thaw(this.name);
    this.#scheduler?.thaw();
  }

  /** How long this machine's processes have been frozen, in total. */
  get frozenMs(): number {
    return this.#frozenMs + (this.#isFrozen ? this.#nowMs - this.#frozenAtMs : 0);
  }

  get #nowMs(): number {
    return this.surroundings.scheduler.monotonicMs();
  }

  /** The wall clock of this machine jumps, forward or back. */
  stepClock(byMs: number): void {
    this.#worstClockErrorMs = this.worstClockErrorMs;
    this.#wallOffsetMs += byMs;
    this.#scheduler?.stepWallClock(byMs);
  }

  /** The wall clock of this machine runs faster (or slower, below 0) by so many millionths. */
  setDrift(ppm: number): void {
    this.#worstClockErrorMs = this.worstClockErrorMs;
    this.#driftPpm = ppm;
    if (this.#scheduler !== null) this.#scheduler.driftPpm = ppm;
  }

  /** The furthest that the wall clock has been off so far, ms. */
  get worstClockErrorMs(): number {
    return Math.max(this.#worstClockErrorMs, Math.abs(this.clockErrorMs));
  }

  /** How far the wall clock is off now, ms. */
  get clockErrorMs(): number {
    return this.#scheduler === null
      ? this.#wallOffsetMs
      : this.#scheduler.wallMs() - this.#scheduler.leadMs - this.surroundings.scheduler.wallMs();
  }

  /** Timers of the process that lives here; of nobody when none does. */
  protected get processScheduler(): Scheduler {
    return this.#scheduler ?? this.surroundings.scheduler;
  }

  /** A new process begins: its timers. */
  protected begin(): HostScheduler {
    const scheduler = new HostScheduler(this.surroundings.scheduler);
    scheduler.stepWallClock(this.#wallOffsetMs);
    scheduler.driftPpm = this.#driftPpm;
    this.#scheduler = scheduler;
    this.#restarts++;
    return scheduler;
  }

  /** The process is gone, with its timers and its place in the network. */
  protected end(): void {
    this.#isFrozen = false;
    this.surroundings.network.crash(this.name);
    if (this.#scheduler === null) return;
    this.#wallOffsetMs = this.clockErrorMs;
    this.#scheduler.kill();
    this.#scheduler = null;
  }
}
