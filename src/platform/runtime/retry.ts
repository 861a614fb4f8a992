/** Pauses between attempts. */

import { LIMITS } from '../../base/limits.js';
import type { Random } from '../../base/random.js';
import type { Scheduler } from '../ports/scheduler.js';

export const pause = (scheduler: Scheduler, ms: number): Promise<void> =>
  new Promise((resolve) => void scheduler.after(ms, resolve));

/** Pauses that grow with each failure, from `firstMs` up to `longestMs`. */
export class Backoff {
  readonly #firstMs: number;
  readonly #longestMs: number;
  #currentMs: number;

  constructor(firstMs: number, longestMs: number) {
    this.#firstMs = firstMs;
    this.#longestMs = longestMs;
    this.#currentMs = firstMs;
  }

  /** Returns the current pause and doubles it, for schedules that users see or configure. */
  nextDoubling(): number {
    const pauseMs = this.#currentMs;
    this.#currentMs = Math.min(2 * pauseMs, this.#longestMs);
    return pauseMs;
  }

  /**
   * Draws a pause between `firstMs` and three times the last pause ("decorrelated jitter").
   * Short pauses stay likely, so a peer that returns after a long outage is found soon.
   */
  nextRandom(random: Random, longestMs = this.#longestMs): number {
    const upToMs = Math.min(longestMs, 3 * this.#currentMs);
    this.#currentMs = this.#firstMs + random.below(upToMs - this.#firstMs + 1);
    return this.#currentMs;
  }

  reset(): void {
    this.#currentMs = this.#firstMs;
  }
}

/** Returns how much longer a branch waits before its next attempt: a twentieth of the outage so far, up to a limit. */
export const meteredPauseMs = (outageMs: number): number =>
  Math.min(Math.floor(outageMs / 20), LIMITS.branchRedialMs);
