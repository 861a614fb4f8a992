/**
 * The loop that runs a core, in replicas, front ends and clients alike. Input becomes an event, the core's `step`
 * returns effects, and the driver performs them. Output is flushed once for each turn of the event loop.
 */

import { FatalError } from '../../base/errors.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';

interface Tick {
  readonly kind: 'tick';
  readonly nowMs: number;
}

interface Driver<Event, Effect> {
  step(event: Event | Tick): readonly Effect[];
  /** Performs the effects in order. Returns an event that the core must get before any other, or null. */
  perform(effects: readonly Effect[]): Event | null;
  /** Queues the last output of a turn. That output schedules no further flush. */
  beforeFlush?(): void;
  flush?(): void;
  /** Stops the driver. Without this method a FatalError is thrown like any other error. */
  halt?(error: FatalError): void;
}

export class CoreLoop<Event, Effect> {
  readonly #scheduler: Scheduler;
  readonly #driver: Driver<Event, Effect>;
  #wake: { readonly atMs: number; readonly timer: TimerHandle } | null = null;
  #willFlush = false;
  #isStopped = false;

  constructor(scheduler: Scheduler, driver: Driver<Event, Effect>) {
    this.#scheduler = scheduler;
    this.#driver = driver;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** The monotonic clock, which events carry. */
  nowMs(): number {
    return this.#scheduler.monotonicMs();
  }

  handle(event: Event | Tick): void {
    if (this.#isStopped) return;
    try {
      this.perform(this.#driver.step(event));
    } catch (error) {
      this.fail(error);
    }
  }

  /** Performs effects and all steps that follow from them. A restart can replay thousands, so this does not recurse. */
  perform(effects: readonly Effect[]): void {
    const driver = this.#driver;
    let next = driver.perform(effects);
    while (next !== null && !this.#isStopped) next = driver.perform(driver.step(next));
  }

  /** Halts the driver on a FatalError. Any other error is a bug, and is thrown again. */
  fail(error: unknown): void {
    if (!(error instanceof FatalError) || this.#driver.halt === undefined) throw error;
    if (!this.#isStopped) this.#driver.halt(error);
  }

  /** Sends the core a tick at the earliest time that it has asked for. The core then asks for its next one. */
  wakeAt(atMs: number): void {
    if (this.#isStopped || (this.#wake !== null && this.#wake.atMs <= atMs)) return;
    this.#wake?.timer.cancel();
    const timer = this.#scheduler.after(Math.max(0, atMs - this.nowMs()), () => {
      this.#wake = null;
      this.handle({ kind: 'tick', nowMs: this.nowMs() });
    });
    this.#wake = { atMs, timer };
  }

  /** Flushes after all input that has arrived by now. */
  flushSoon(): void {
    if (this.#willFlush || this.#isStopped) return;
    this.#willFlush = true;
    this.#scheduler.soon(() => this.flush());
  }

  flush(): void {
    if (this.#isStopped) return;
    this.#driver.beforeFlush?.();
    this.#willFlush = false;
    if (!this.#isStopped) this.#driver.flush?.();
  }

  stop(): void {
    this.#isStopped = true;
    this.#wake?.timer.cancel();
  }
}
