/** Keeps the parts of a local cluster running together: all of them start, and all of them end. */

import type { ControlAction } from '../../wire/messages.js';
import type { ControlReply, DisturbanceMessage } from './child-process.js';
import { type ProcessSpec, type Runner, StartError } from './runner.js';
import {
  type ControlRequest,
  type GivenUp,
  SupervisedProcess,
  type SupervisorComponents,
} from './supervised-process.js';

/** A cluster in which nothing has moved for so long will hardly become ready: a large log is read in seconds. */
const START_LIMIT_MS = 120_000;

/** What a part that was asked to end gets before it is ended. */
const GRACE_MS = 10_000;

/** What reading or saving a large state adds to both, on a machine that is busy besides. */
const STATE_BYTES_A_MS = 2000;

const stopped = (): StartError => new StartError('stopped while it was starting', 3, null);

/** Answered by the one start there is. */
interface Starting {
  readonly notReady: Set<string>;
  readonly resolve: () => void;
  readonly reject: (error: StartError) => void;
}

export interface SupervisorInit {
  readonly restart: boolean;
  /** Size of the state that the replicas begin with. @default 0 */
  readonly stateBytes?: number;
  /** Each message between two parts takes so much longer. @default 0 */
  readonly slowMs?: number;
}

export class Supervisor implements Runner {
  readonly #components: SupervisorComponents;
  readonly #restart: boolean;
  readonly #startLimitMs: number;
  readonly #graceMs: number;
  #parts: readonly SupervisedProcess[] = [];
  #isStopped = false;
  /** Null while nothing starts. */
  #starting: Starting | null = null;
  /** Who waits for a part to have been removed, by its name. */
  readonly #awaited = new Map<string, () => void>();
  readonly #disturbances: Disturbances;

  constructor(components: SupervisorComponents, init: SupervisorInit) {
    this.#components = components;
    this.#restart = init.restart;
    this.#disturbances = new Disturbances(init.slowMs ?? 0);
    const stateMs = Math.round((init.stateBytes ?? 0) / STATE_BYTES_A_MS);
    this.#startLimitMs = START_LIMIT_MS + stateMs;
    this.#graceMs = GRACE_MS + stateMs;
  }

  /**
   * Starts these parts beside those that run, says each that is ready, and resolves once all are. Rejects
   * with StartError when one has given up before, or after two minutes in which nothing moved; `stop` is still to be called.
   */
  async start(parts: readonly ProcessSpec[]): Promise<void> {
    const { scheduler } = this.#components;
    if (this.#isStopped) throw stopped();
    if (parts.length === 0) return;
    const started = new Promise<void>((resolve, reject) => {
      this.#starting = { notReady: new Set(parts.map(({ name }) => name)), resolve, reject };
    });
    const added = parts.map((part) => this.#supervise(part));
    this.#parts = [...this.#parts, ...added];
    for (const part of added) part.start();
    const beganMs = scheduler.monotonicMs();
    const look = (): void => {
      // Whoever takes over a large state says how much of it is there.
      const movedMs = Math.max(beganMs, ...this.#parts.map((part) => part.movedMs));
      const leftMs = movedMs + this.#startLimitMs - scheduler.monotonicMs();
      if (leftMs > 0) limit = scheduler.after(leftMs, look);
      else this.#failStart(this.#tooLate(scheduler.monotonicMs() - beganMs));
    };
    let limit = scheduler.after(this.#startLimitMs, look);
    try {
      await started;
    } finally {
      this.#starting = null;
      limit.cancel();
    }
  }

  /** Names of the parts that a start waits for. */
  get notReady(): readonly string[] {
    return [...(this.#starting?.notReady ?? [])];
  }

  /** Resolves once a part that is taken out of the cluster has ended, or after 10 s: then it is said. */
  async removed(name: string): Promise<void> {
    const { scheduler, say } = this.#components;
    if (!this.#parts.some((part) => part.name === name)) return;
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

  /** Ends all parts: asks, waits up to 10 s, or longer for a large state, then kills. Resolves when no process is left. */
  async stop(): Promise<void> {
    const { scheduler, say } = this.#components;
    this.#isStopped = true;
    const ended = Promise.all(this.#parts.map((part) => part.stop()));
    this.#failStart(stopped());
    for (const resolve of this.#awaited.values()) resolve();
    const limit = scheduler.after(this.#graceMs, () => {
      for (const part of this.#parts) {
        const seconds = Math.round(this.#graceMs / 1000);
        if (part.kill()) say(`${part.name} did not end within ${seconds} s: killed`);
      }
    });
    await ended;
    limit.cancel();
  }

  /** Ends all processes at once. */
  kill(): void {
    for (const part of this.#parts) part.kill();
  }

  #supervise(part: ProcessSpec): SupervisedProcess {
    const onReady = ({ name, address }: ProcessSpec, pid: number): void => {
      this.#components.say(`${name} pid ${pid} ws://${address}`);
      this.#starting?.notReady.delete(name);
      if (this.#starting?.notReady.size === 0) this.#starting.resolve();
    };
    const onGivenUp = (givenUp: GivenUp): void => this.#onGivenUp(supervised, givenUp);
    const onControl = (wish: ControlRequest): ControlReply => this.#control(wish);
    const disturbance = () => this.#disturbances.of(part.name, this.#parts);
    const init = { part, restart: this.#restart, onReady, onGivenUp, onControl, disturbance };
    const supervised = new SupervisedProcess(init, this.#components);
    return supervised;
  }

  #control({ id, name, action }: ControlRequest): ControlReply {
    const trouble = action === 'look' ? null : this.#disturb(name, action);
    const held = this.#parts.flatMap((each) =>
      each.held === null ? [] : [[each.name, each.held] as const],
    );
    const { silent, cutOff } = this.#disturbances;
    const disturbed = { held: Object.fromEntries(held), silent, cutOff };
    return { kind: 'controlled', id, trouble, disturbed };
  }

  /** Answers why it cannot be done, or null. */
  #disturb(name: string, action: Exclude<ControlAction, 'look'>): string | null {
    const part = this.#parts.find((each) => each.name === name);
    // Front ends keep nothing: there is nothing to be seen by stopping one that the page may need.
    const isForAll = action === 'cut-off' || action === 'connect';
    if (part === undefined || !(isForAll || name.startsWith('rm-'))) {
      return `there is no ${isForAll ? 'part' : 'replica'} ${name}`;
    }
    if (!isDisturbance(action)) return part.control(action);
    this.#disturbances.change(name, action);
    for (const each of this.#parts) each.sendDisturbance();
    return null;
  }

  #onGivenUp(part: SupervisedProcess, { what, exitStatus, obstacle, isRemoved }: GivenUp): void {
    if (isRemoved) {
      this.#components.say(`${part.name} is out of the cluster; it is not started again`);
      this.#parts = this.#parts.filter((each) => each !== part);
      this.#awaited.get(part.name)?.();
      if (this.#starting?.notReady.delete(part.name) && this.#starting.notReady.size === 0) {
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

  #tooLate(afterMs: number): StartError {
    const waiting = this.#parts
      .filter(({ name }) => this.#starting?.notReady.has(name))
      .map(({ name, waitsFor }) => `${name} (waits for ${waitsFor})`);
    const message = `not ready after ${Math.round(afterMs / 1000)} s: ${waiting.join(', ')}`;
    return new StartError(message, 4, null);
  }
}

type Action = Extract<ControlAction, 'gossip-off' | 'gossip-on' | 'cut-off' | 'connect'>;

const isDisturbance = (action: ControlAction): action is Action =>
  ['gossip-off', 'gossip-on', 'cut-off', 'connect'].includes(action);

/** The faults that a user has injected: replicas without gossip, and one partition. They survive restarts. */
class Disturbances {
  readonly #silent = new Set<string>();
  readonly #cutOff = new Set<string>();
  readonly #delayMs: number;

  /** Each message between two parts takes `delayMs` longer. */
  constructor(delayMs: number) {
    this.#delayMs = delayMs;
  }

  get silent(): readonly string[] {
    return [...this.#silent];
  }

  get cutOff(): readonly string[] {
    return [...this.#cutOff];
  }

  change(name: string, action: Action): void {
    if (action === 'gossip-off') this.#silent.add(name);
    else if (action === 'gossip-on') this.#silent.delete(name);
    else if (action === 'cut-off') this.#cutOff.add(name);
    else this.#cutOff.delete(name);
  }

  /** What comes of it for one of these parts. */
  of(name: string, parts: readonly Pick<ProcessSpec, 'name' | 'address'>[]): DisturbanceMessage {
    const side = this.#cutOff.has(name);
    return {
      kind: 'disturbance',
      gossip: this.#silent.has(name) ? 'off' : 'on',
      delayMs: this.#delayMs,
      cutOff: parts
        .filter((part) => this.#cutOff.has(part.name) !== side)
        .map(({ address }) => address),
    };
  }
}
