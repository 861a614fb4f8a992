/**
 * Keeps one child process running. Restarts it after a pause that doubles, unless the replica was
 * retired or the exit status shows that a restart cannot help.
 */

import type { Inspection } from '../../base/inspection.js';
import type { Scheduler, TimerHandle } from '../../platform/ports/scheduler.js';
import { Questions } from '../../platform/runtime/questions.js';
import { Backoff } from '../../platform/runtime/retry.js';
import type { ControlAction } from '../../wire/messages.js';
import {
  type BranchEvents,
  type CheckReadiness,
  type Child,
  type ChildMessage,
  type ControlReply,
  describeEnding,
  type DisturbanceMessage,
  type Ending,
  type Inspected,
  type SpawnChild,
} from './child-process.js';
import type { Obstacle, ProcessSpec } from './runner.js';

/** Exit statuses for wrong arguments and for unusable data or ports. A restart would fail in the same way. */
const FINAL_STATUSES: readonly (number | null)[] = [2, 4];

const FIRST_PAUSE_MS = 1000;
const LONGEST_PAUSE_MS = 30_000;
/** A process that ran this long resets the pause. */
const LONG_LIFE_MS = 60_000;

const READINESS_POLL_MS = 50;

/** After this time the launcher reports once what the process waits for. */
const LATE_MS = 30_000;

/** A process has exited and will not be restarted. */
export interface GivenUp {
  /** Describes the process and its exit. */
  readonly what: string;
  readonly exitStatus: number | null;
  readonly obstacle: Obstacle | null;
  /** The replica exited because it was retired. */
  readonly isRemoved: boolean;
}

/** The faults that affect a process, not its messages. */
type ProcessFault = Extract<
  ControlAction,
  'kill' | 'crash' | 'pause' | 'resume' | 'stop' | 'start'
>;

export type ControlRequest = Extract<ChildMessage, { readonly kind: 'control' }>;

export interface SupervisedInit {
  readonly spec: ProcessSpec;
  readonly restart: boolean;
  /** Called after each start, once the process is ready. */
  readonly onReady: (spec: ProcessSpec, pid: number) => void;
  readonly onGivenUp: (givenUp: GivenUp) => void;
  /** Handles a user's request for a fault, which the child forwards. */
  readonly onControl: (request: ControlRequest) => ControlReply;
  /** Looks inside another process, for the child. */
  readonly onInspect: (name: string) => Promise<Inspection | null>;
  readonly onEvents: (events: BranchEvents) => void;
  /** Returns the current network faults of this process. */
  readonly disturbance: () => DisturbanceMessage;
}

export interface SupervisorComponents {
  readonly spawnChild: SpawnChild;
  readonly checkReadiness: CheckReadiness;
  readonly scheduler: Scheduler;
  /** Prints one line for the user. */
  readonly say: (line: string) => void;
}

export class SupervisedProcess {
  readonly name: string;
  readonly role: ProcessSpec['role'];
  readonly address: string;
  readonly zone: string | undefined;
  /** Whether any start of the process has got its port and its data. */
  hasListened = false;
  /** Whether the child exited with status 0 after `stop`. A replica has then saved a snapshot. */
  hasStoppedCleanly = false;
  /** Whether the child has ended, and no later child has become ready. */
  hasEnded = false;
  readonly #init: SupervisedInit;
  readonly #components: SupervisorComponents;
  #process: Child | null = null;
  #startedMs = 0;
  readonly #backoff = new Backoff(FIRST_PAUSE_MS, LONGEST_PAUSE_MS);
  readonly #inspections = new Questions<Inspected>();
  /** The obstacle that the current child reported. */
  #obstacle: Obstacle | null = null;
  #isRemoved = false;
  /** Set while the process is paused or stopped, and only a user can end that. */
  #held: 'pause' | 'stop' | null = null;
  /** Whether this start has been reported as slow. */
  #isLate = false;
  #waitsFor = 'its port';
  /** All reasons for waiting since the start. A repeated reason is no progress. */
  readonly #waits = new Set<string>();
  #progressMs = 0;
  /** The next restart or readiness check. */
  #timer: TimerHandle | null = null;
  /** Set by `stop`. Resolves when the child has exited. */
  #stopped: Promise<void> | null = null;
  #onStopped: () => void = () => {};
  #onPosition: (position: string | null) => void = () => {};

  constructor(init: SupervisedInit, components: SupervisorComponents) {
    this.name = init.spec.name;
    this.role = init.spec.role;
    this.address = init.spec.address;
    this.zone = init.spec.zone;
    this.#init = init;
    this.#components = components;
  }

  get waitsFor(): string {
    return this.#waitsFor;
  }

  /** The time at which the process last reported a new reason for waiting. */
  get progressMs(): number {
    return this.#progressMs;
  }

  start(): void {
    const { spawnChild, scheduler, say } = this.#components;
    this.#startedMs = scheduler.monotonicMs();
    this.#obstacle = null;
    this.#isLate = false;
    this.#waits.clear();
    this.#process = spawnChild(this.#init.spec, {
      onMessage: (message) => this.#onMessage(message),
      // Some lines already start with the name.
      onLine: (line) => say(line.startsWith(`${this.name}: `) ? line : `${this.name}: ${line}`),
      onEnd: (ending) => this.#onEnd(ending),
    });
    this.sendDisturbance();
  }

  sendDisturbance(): void {
    this.#process?.tell(this.#init.disturbance());
  }

  sendEvents(events: BranchEvents): void {
    this.#process?.tell(events);
  }

  /** Asks the child to exit and cancels restarts. Resolves once the child has exited. */
  stop(): Promise<void> {
    if (this.#stopped !== null) return this.#stopped;
    this.#stopped = new Promise((resolve) => {
      this.#onStopped = resolve;
    });
    this.#timer?.cancel();
    if (this.#held === 'pause') this.#process?.resume();
    if (this.#process === null) this.#onStopped();
    else this.#process.terminate();
    return this.#stopped;
  }

  /** Resumes a paused child, and starts at once a child that is not running. */
  revive(): void {
    if (this.#held === 'pause') this.#process?.resume();
    this.#held = null;
    if (this.#process !== null || this.#stopped !== null) return;
    this.#timer?.cancel();
    this.start();
  }

  /** Resolves with a replica's digest of its executed updates, or with null if it has more to execute or exits. */
  askPosition(): Promise<string | null> {
    return new Promise((resolve) => {
      this.#onPosition = resolve;
      if (this.#process === null) resolve(null);
      else this.#process.tell({ kind: 'ask-position' });
    });
  }

  /** Resolves with null if the child is no replica that serves, or cannot answer. */
  async inspect(): Promise<Inspection | null> {
    const asked = this.#process;
    if (asked === null || this.#held !== null) return null;
    const answer = this.#inspections.ask((id) =>
      asked.tell({ kind: 'inspect', id, name: this.name }),
    );
    return (await answer.catch(() => null))?.inspection ?? null;
  }

  get held(): 'pause' | 'stop' | null {
    return this.#held;
  }

  /** Injects or undoes a fault. Returns the reason for a refusal, or null. */
  control(action: ProcessFault): string | null {
    const running = this.#process;
    if (action === 'start') {
      if (this.#held !== 'stop' || running !== null) return `${this.name} is not stopped`;
      this.#held = null;
      this.start();
      return null;
    }
    if (running === null) return `${this.name} is not running`;
    if (action === 'resume') {
      if (this.#held !== 'pause') return `${this.name} is not paused`;
      this.#held = null;
      running.resume();
    } else if (action === 'kill' || action === 'crash') {
      // After a crash, or with --no-restart, the user can start the process again.
      this.#held = this.#init.restart && action === 'kill' ? null : 'stop';
      running.kill();
    } else if (action === 'pause') {
      this.#held = 'pause';
      running.pause();
    } else {
      this.#held = 'stop';
      // A frozen process handles no SIGTERM.
      running.resume();
      running.terminate();
    }
    return null;
  }

  /** Kills the child. Returns false if no child is running. */
  kill(): boolean {
    const killed = this.#process;
    killed?.kill();
    return killed !== null;
  }

  #onMessage(message: ChildMessage): void {
    switch (message.kind) {
      case 'listening':
        this.hasListened = true;
        this.#checkReadiness();
        break;
      case 'cannot-start':
        this.#obstacle = message.obstacle;
        break;
      case 'removed':
        this.#isRemoved = true;
        break;
      case 'position':
        this.#onPosition(message.position);
        break;
      case 'events':
        this.#init.onEvents(message);
        break;
      case 'inspect': {
        const [asker, { id, name }] = [this.#process, message];
        void this.#init
          .onInspect(name)
          .then((inspection) => asker?.tell({ kind: 'inspected', id, inspection }));
        break;
      }
      case 'inspected':
        this.#inspections.end(message.id, message);
        break;
      case 'control':
        this.#process?.tell(this.#init.onControl(message));
        break;
    }
  }

  #checkReadiness(): void {
    const { checkReadiness, scheduler } = this.#components;
    const asked = this.#process;
    void checkReadiness(this.#init.spec).then((waitsFor) => {
      if (asked === null || this.#process !== asked || this.#stopped !== null) return;
      if (waitsFor === null) {
        this.hasEnded = false;
        this.#init.onReady(this.#init.spec, asked.pid);
      } else {
        this.#waitsFor = waitsFor;
        if (!this.#waits.has(waitsFor)) this.#progressMs = scheduler.monotonicMs();
        this.#waits.add(waitsFor);
        this.#reportSlowStart();
        this.#timer = scheduler.after(READINESS_POLL_MS, () => this.#checkReadiness());
      }
    });
  }

  #reportSlowStart(): void {
    const { scheduler, say } = this.#components;
    if (this.#isLate || scheduler.monotonicMs() - this.#startedMs < LATE_MS) return;
    this.#isLate = true;
    say(`${this.name} is not ready after ${LATE_MS / 1000} s: it waits for ${this.#waitsFor}`);
  }

  #onEnd(ending: Ending): void {
    const pid = this.#process?.pid;
    this.#process = null;
    this.hasEnded = true;
    this.#timer?.cancel();
    this.#onPosition(null);
    this.#inspections.failAll('the process has ended');
    if (this.#stopped !== null) {
      this.hasStoppedCleanly = ending.exitStatus === 0;
      this.#onStopped();
      return;
    }
    const { restart, onGivenUp } = this.#init;
    const { exitStatus } = ending;
    const obstacle = this.#obstacle;
    const why = obstacle === null ? '' : ` (${obstacle.message})`;
    const what = `${this.name}, pid ${pid}, ${describeEnding(ending)}${why}`;
    const isRemoved = this.#isRemoved && exitStatus === 0;
    if (this.#held === 'stop' && !isRemoved) {
      this.#components.say(`${what} on request; it waits to be started again`);
      return;
    }
    this.#held = null;
    if (isRemoved || !restart || FINAL_STATUSES.includes(exitStatus)) {
      this.#held = 'stop';
      onGivenUp({ what, exitStatus, obstacle, isRemoved });
    } else {
      this.#startLater(what);
    }
  }

  #startLater(what: string): void {
    const { scheduler, say } = this.#components;
    const livedMs = scheduler.monotonicMs() - this.#startedMs;
    if (livedMs >= LONG_LIFE_MS) this.#backoff.reset();
    const pauseMs = this.#backoff.nextDoubling();
    say(`${what}; starting it again in ${pauseMs / 1000} s`);
    this.#timer = scheduler.after(pauseMs, () => this.start());
  }
}
