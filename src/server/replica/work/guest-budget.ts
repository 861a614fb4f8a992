/** Gives the queries of guests at most half of a replica's time, so that they cannot starve users (rule A51). */

import { LIMITS } from '../../../base/limits.js';

/** A process that was suspended during a query must not rest as long again. */
const MOST_DEBT_MS = 4000;

export class GuestBudget {
  /** When the replica has spent as much time on other work as on guests. */
  #paidAtMs = -Infinity;

  isSpent(nowMs: number): boolean {
    return this.#paidAtMs - nowMs > LIMITS.sliceMs;
  }

  charge(beganMs: number, endedMs: number): void {
    const paidAtMs = Math.max(this.#paidAtMs, beganMs) + 2 * (endedMs - beganMs);
    this.#paidAtMs = Math.min(paidAtMs, endedMs + MOST_DEBT_MS);
  }
}
