/** The parts of a loop that polls DNS or etcd: its pauses, its error log, its first answer and the order of results. */

import { thrownText } from '../../base/errors.js';
import type { Random } from '../../base/random.js';
import type { EventSink } from '../ports/event-sink.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import { Backoff } from '../runtime/retry.js';

/** The shortest and the longest pause after a failure. */
const PAUSE_MIN_MS = 200;
const PAUSE_MAX_MS = 3000;

export interface DiscoveryComponents {
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** Logs when discovery begins to fail, and when it recovers. */
  readonly say: Say;
}

type Components = Omit<DiscoveryComponents, 'say'>;

interface Waiting {
  readonly sinceMs: number;
  readonly resolve: () => void;
  timer: TimerHandle;
}

/** A random pause between two attempts, which can be cut short. */
export class Pause {
  readonly #components: Components;
  readonly #backoff = new Backoff(PAUSE_MIN_MS, PAUSE_MAX_MS);
  #waiting: Waiting | null = null;

  constructor(components: Components) {
    this.#components = components;
  }

  /** After a failure: longer and longer, until `reset`. */
  async afterFailure(): Promise<void> {
    await this.#wait(this.#backoff.nextRandom(this.#components.random));
  }

  /** Between attempts that went well: up to a quarter shorter than `usualMs`, by chance. */
  async usual(usualMs: number): Promise<void> {
    const quarter = Math.floor(usualMs / 4);
    await this.#wait(usualMs - this.#components.random.below(quarter + 1));
  }

  /** Resets the backoff after a success. */
  reset(): void {
    this.#backoff.reset();
  }

  /** Shortens the current pause to the minimum, so frequent calls cannot cause a storm of attempts. */
  hurry(): void {
    const waiting = this.#waiting;
    if (waiting === null) return;
    waiting.timer.cancel();
    const { scheduler } = this.#components;
    const elapsedMs = scheduler.monotonicMs() - waiting.sinceMs;
    const leftMs = Math.max(0, PAUSE_MIN_MS - elapsedMs);
    waiting.timer = scheduler.after(leftMs, () => this.end());
  }

  /** Ends the present pause, if there is one. */
  end(): void {
    const waiting = this.#waiting;
    this.#waiting = null;
    waiting?.timer.cancel();
    waiting?.resolve();
  }

  #wait(delayMs: number): Promise<void> {
    const { scheduler } = this.#components;
    return new Promise((resolve) => {
      const timer = scheduler.after(delayMs, () => this.end());
      this.#waiting = { sinceMs: scheduler.monotonicMs(), resolve, timer };
    });
  }
}

export type Say = EventSink['say'];

/** Logs a failure once when it begins, and once when it ends. */
export class Problem {
  readonly #say: Say;
  /** The thing that cannot be done, as in "cannot …". */
  readonly #what: string;
  #words: string | null = null;

  constructor(what: string, say: Say) {
    this.#what = what;
    this.#say = say;
  }

  /** The latest reason for the present problem; null when there is none. */
  get words(): string | null {
    return this.#words;
  }

  /** Records a failure. `consequence` describes how the process continues. */
  began(error: unknown, consequence: string): void {
    const isNew = this.#words === null;
    const why = thrownText(error);
    this.#words = `cannot ${this.#what}: ${why}`;
    if (isNew) this.#say('warn', `${this.#words}; ${consequence}`);
  }

  /** Notes that all is well again. */
  ended(): void {
    if (this.#words === null) return;
    this.#words = null;
    this.#say('info', `can ${this.#what} now`);
  }
}

export class FirstLook {
  /** Resolves after the first answer. */
  readonly made: Promise<void>;
  /** Resolves `made`. */
  make: () => void = () => {};

  constructor() {
    this.made = new Promise((resolve) => {
      this.make = resolve;
    });
  }
}

/** A copy of `items`, each once, in any order with equal chance (Fisher and Yates). */
export function shuffled<T>(items: Iterable<T>, random: Random): T[] {
  const left = [...new Set(items)];
  const drawn: T[] = [];
  while (left.length > 0) drawn.push(...left.splice(random.below(left.length), 1));
  return drawn;
}
