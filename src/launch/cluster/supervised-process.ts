/**
 * Keeps one part running: starts it, sees it become ready, says how it ended, and starts it again after
 * a pause that doubles. A part that says by its exit status that it cannot start or go on is left alone,
 * and so is one that was taken out of the cluster.
 */

import type { Scheduler, TimerHandle } from '../../ports/scheduler.js';
import type { ControlAction } from '../../wire/messages.js';
import {
  type CheckReadiness,
  type Child,
  type ChildMessage,
  type ControlReply,
  describeEnding,
  type DisturbanceMessage,
  type Ending,
  type SpawnChild,
} from './child-process.js';
import type { Obstacle, ProcessSpec } from './runner.js';

/** Wrong arguments, and data or a place that it cannot use: the next start would end the same way. */
const FINAL_STATUSES: readonly (number | null)[] = [2, 4];

const FIRST_PAUSE_MS = 1000;
const LONGEST_PAUSE_MS = 30_000;
/** After a life as long as this the next pause is the first one again. */
const LONG_LIFE_MS = 60_000;

/** Between two questions whether a part is ready: much less than its start takes. */
const ASK_AGAIN_MS = 50;

/** A part that is not ready by then is said, with what it waits for; once a start. */
const LATE_MS = 30_000;

/** A part has ended and is not started again. */
export interface GivenUp {
  /** Which part ended how, in words. */
  readonly what: string;
  readonly exitStatus: number | null;
  readonly obstacle: Obstacle | null;
  /** That was its task: it was taken out of the cluster. */
  readonly isRemoved: boolean;
}

/** What is done to a process itself. */
type BreakAction = Extract<ControlAction, 'kill' | 'pause' | 'resume' | 'stop' | 'start'>;

export type ControlRequest = Extract<ChildMessage, { readonly kind: 'control' }>;

export interface SupervisedInit {
  readonly part: ProcessSpec;
  readonly restart: boolean;
  /** It answers; `pid` is new with every start. */
  readonly onReady: (part: ProcessSpec, pid: number) => void;
  readonly onGivenUp: (givenUp: GivenUp) => void;
  /** It passes on what somebody wants to be done to a part. */
  readonly onControl: (wish: ControlRequest) => ControlReply;
  /** What is done to its messages. */
  readonly disturbance: () => DisturbanceMessage;
}

export interface SupervisorComponents {
  readonly spawnChild: SpawnChild;
  readonly checkReadiness: CheckReadiness;
  readonly scheduler: Scheduler;
  /** Tells the person at the terminal one line. */
  readonly say: (line: string) => void;
}

export class SupervisedProcess {
  readonly #init: SupervisedInit;
  readonly #components: SupervisorComponents;
  #process: Child | null = null;
  #startedMs = 0;
  #nextPauseMs = FIRST_PAUSE_MS;
  /** What this start named as the reason for its end. */
  #obstacle: Obstacle | null = null;
  #isRemoved = false;
  /** What somebody has done to it by hand, until that is undone. */
  #held: 'pause' | 'stop' | null = null;
  /** It was said that this start takes long. */
  #isLate = false;
  #waitsFor = 'its port';
  /** All that it has waited for since the start: what comes again is no progress. */
  readonly #waits = new Set<string>();
  #movedMs = 0;
  /** The next start, or the next question whether it is ready. */
  #timer: TimerHandle | null = null;
  /** Set once it is to end; resolves when it has. */
  #stopped: Promise<void> | null = null;
  #onStopped: () => void = () => {};

  constructor(init: SupervisedInit, components: SupervisorComponents) {
    this.#init = init;
    this.#components = components;
  }

  get address(): string {
    return this.#init.part.address;
  }

  get name(): string {
    return this.#init.part.name;
  }

  /** What it waits for before it is ready, in words. */
  get waitsFor(): string {
    return this.#waitsFor;
  }

  /** When it last waited for something new. */
  get movedMs(): number {
    return this.#movedMs;
  }

  start(): void {
    const { spawnChild, scheduler, say } = this.#components;
    this.#startedMs = scheduler.monotonicMs();
    this.#obstacle = null;
    this.#isLate = false;
    this.#waits.clear();
    this.#process = spawnChild(this.#init.part, {
      onMessage: (message) => this.#onMessage(message),
      // Some of what it prints carries its name already.
      onLine: (line) => say(line.startsWith(`${this.name}: `) ? line : `${this.name}: ${line}`),
      onEnd: (ending) => this.#onEnd(ending),
    });
    this.sendDisturbance();
  }

  sendDisturbance(): void {
    this.#process?.tell(this.#init.disturbance());
  }

  /** Asks the process to end and starts none again; resolves once there is none. */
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

  get held(): 'pause' | 'stop' | null {
    return this.#held;
  }

  /** Breaks it, or mends it. Answers why that cannot be done, or null. */
  control(action: BreakAction): string | null {
    const running = this.#process;
    if (action === 'start') {
      if (this.#held !== 'stop' || running !== null) return `${this.name} is not stopped`;
      this.#held = null;
      this.start();
      return null;
    }
    if (running === null) return `${this.name} does not run at present`;
    if (action === 'resume') {
      if (this.#held !== 'pause') return `${this.name} is not paused`;
      this.#held = null;
      running.resume();
    } else if (action === 'kill') {
      // Where nobody starts it again by himself, it waits for a word.
      this.#held = this.#init.restart ? null : 'stop';
      running.kill();
    } else if (action === 'pause') {
      this.#held = 'pause';
      running.pause();
    } else {
      this.#held = 'stop';
      // A process that stands still hears nothing.
      running.resume();
      running.terminate();
    }
    return null;
  }

  /** Ends the process at once; false when there is none. */
  kill(): boolean {
    const killed = this.#process;
    killed?.kill();
    return killed !== null;
  }

  #onMessage(message: ChildMessage): void {
    switch (message.kind) {
      case 'listening':
        this.#checkReadiness();
        break;
      case 'cannot-start':
        this.#obstacle = message.obstacle;
        break;
      case 'removed':
        this.#isRemoved = true;
        break;
      case 'control':
        this.#process?.tell(this.#init.onControl(message));
        break;
    }
  }

  #checkReadiness(): void {
    const { checkReadiness, scheduler } = this.#components;
    const asked = this.#process;
    void checkReadiness(this.#init.part).then((waitsFor) => {
      if (asked === null || this.#process !== asked || this.#stopped !== null) return;
      if (waitsFor === null) {
        this.#init.onReady(this.#init.part, asked.pid);
      } else {
        this.#waitsFor = waitsFor;
        if (!this.#waits.has(waitsFor)) this.#movedMs = scheduler.monotonicMs();
        this.#waits.add(waitsFor);
        this.#sayWhenLate();
        this.#timer = scheduler.after(ASK_AGAIN_MS, () => this.#checkReadiness());
      }
    });
  }

  #sayWhenLate(): void {
    const { scheduler, say } = this.#components;
    if (this.#isLate || scheduler.monotonicMs() - this.#startedMs < LATE_MS) return;
    this.#isLate = true;
    say(`${this.name} is not ready after ${LATE_MS / 1000} s: it waits for ${this.#waitsFor}`);
  }

  #onEnd(ending: Ending): void {
    const pid = this.#process?.pid;
    this.#process = null;
    this.#timer?.cancel();
    if (this.#stopped !== null) {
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
      this.#components.say(`${what}, as somebody wished; it waits to be started again`);
      return;
    }
    this.#held = null;
    if (isRemoved || !restart || FINAL_STATUSES.includes(exitStatus)) {
      onGivenUp({ what, exitStatus, obstacle, isRemoved });
    } else {
      this.#startLater(what);
    }
  }

  #startLater(what: string): void {
    const { scheduler, say } = this.#components;
    const livedMs = scheduler.monotonicMs() - this.#startedMs;
    const pauseMs = livedMs >= LONG_LIFE_MS ? FIRST_PAUSE_MS : this.#nextPauseMs;
    this.#nextPauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS);
    say(`${what}; starting it again in ${pauseMs / 1000} s`);
    this.#timer = scheduler.after(pauseMs, () => this.start());
  }
}
