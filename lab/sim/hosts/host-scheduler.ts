/**
 * The clocks and timers of one simulated process. While the process is frozen, as by SIGSTOP, due timers wait. While
 * its machine sleeps, the monotonic clock stands still too. The wall clock may jump and drift, but timers ignore it.
 *
 * A process goes on with `network.thaw(host)` first, then `thaw()`: both set what waited to run at this
 * instant, in the order of the calls. So input comes before late timers, as in an event loop that was
 * stopped while it polled, and a `soon` set by the first of it runs after the last.
 */

import { assert } from '../../../src/base/assert.js';
import type { Scheduler, TimerHandle } from '../../../src/platform/ports/scheduler.js';
import { MemoryBacklog } from '../../network/memory-backlog.js';

const MILLION = 1_000_000;

const NO_TIMER: TimerHandle = { cancel: () => {} };

export class HostScheduler implements Scheduler {
  readonly #world: Scheduler;
  readonly #late: MemoryBacklog;
  /** Timers that are set and neither ran nor were cancelled, late ones included. */
  readonly #timers = new Set<TimerHandle>();
  #isDead = false;
  #sleptMs = 0;
  #asleepSinceMs: number | null = null;
  #busyUntilMs = 0;
  #steppedMs = 0;
  #driftPpm = 0;
  #driftSinceMs: number;
  /** How far the wall clock drifted before that, in millionths of a millisecond: a whole number. */
  #driftedBefore = 0;

  constructor(world: Scheduler) {
    this.#world = world;
    this.#late = new MemoryBacklog(world);
    this.#driftSinceMs = world.monotonicMs();
  }

  monotonicMs(): number {
    return (this.#asleepSinceMs ?? this.#world.monotonicMs()) + this.leadMs - this.#sleptMs;
  }

  /** Moves this process's clocks ahead of the world, because its running code has taken `ms`. */
  skip(ms: number): void {
    this.#busyUntilMs = this.#world.monotonicMs() + this.leadMs + ms;
  }

  get leadMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#world.monotonicMs());
  }

  /** A whole number. */
  wallMs(): number {
    return Math.floor(
      this.#world.wallMs() + this.leadMs + this.#steppedMs + this.#drifted() / MILLION,
    );
  }

  /** Does nothing once the process is dead. */
  after(delayMs: number, run: () => void): TimerHandle {
    if (this.#isDead) return NO_TIMER;
    let sleptMs = this.#sleptMs;
    const dueMs = this.monotonicMs() + delayMs;
    const runNow = (): void => {
      if (sleptMs !== this.#sleptMs && this.#timers.has(handle)) {
        sleptMs = this.#sleptMs;
        const leftMs = Math.max(0, dueMs - this.monotonicMs());
        timer = this.#world.after(leftMs, () => this.#late.take(runNow));
      } else if (this.#timers.delete(handle)) run();
    };
    let timer = this.#world.after(this.leadMs + Math.max(0, delayMs), () =>
      this.#late.take(runNow),
    );
    const handle: TimerHandle = {
      cancel: () => {
        if (this.#timers.delete(handle)) timer.cancel();
      },
    };
    this.#timers.add(handle);
    return handle;
  }

  soon(run: () => void): void {
    this.after(0, run);
  }

  get driftPpm(): number {
    return this.#driftPpm;
  }

  /** From now on the wall clock gains so many millionths (loses, below 0); a whole number. */
  set driftPpm(ppm: number) {
    assert(Number.isInteger(ppm) && ppm > -MILLION, `a drift of ${ppm} millionths: time stands`);
    this.#driftedBefore = this.#drifted();
    this.#driftSinceMs = this.#world.monotonicMs();
    this.#driftPpm = ppm;
  }

  /** The wall clock jumps, forward or back. */
  stepWallClock(byMs: number): void {
    this.#steppedMs += byMs;
  }

  /** Stops the timers, and in a sleep also the monotonic clock. */
  freeze(isAsleep = false): void {
    if (isAsleep) this.#asleepSinceMs = this.#world.monotonicMs();
    this.#late.freeze();
  }

  /** It goes on: timers that came due run at this instant, in the order in which they were due. */
  thaw(): void {
    if (this.#asleepSinceMs !== null)
      this.#sleptMs += this.#world.monotonicMs() - this.#asleepSinceMs;
    this.#asleepSinceMs = null;
    this.#late.thaw();
  }

  /** The process is dead: its timers are gone, and it sets no more. */
  kill(): void {
    this.#isDead = true;
    this.#late.clear();
    for (const timer of this.#timers) timer.cancel();
  }

  #drifted(): number {
    const forMs = this.#world.monotonicMs() - this.#driftSinceMs;
    return this.#driftedBefore + forMs * this.#driftPpm;
  }
}
