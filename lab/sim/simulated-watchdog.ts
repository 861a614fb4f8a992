/** The watchdog of a simulated replica. Service code states its cost with `spend`, so that runs are repeatable. */

import { FatalError } from '../../src/base/errors.js';
import type { Allowance, Excess, Watchdog } from '../../src/ports/watchdog.js';

/** A FatalError passes every handler of service errors, as a real interruption does. */
const STOPPED = new FatalError('stopped by the watchdog');

let running: { readonly replica: string; readonly allowance: Allowance } | null = null;

/** Stops the calling service code if it needs more time at this replica than it has. */
export function spend(msAt: (replica: string) => number): void {
  if (running !== null && msAt(running.replica) > running.allowance.ms) throw STOPPED;
}

export class SimulatedWatchdog implements Watchdog {
  readonly spareBytes = Number.POSITIVE_INFINITY;
  readonly #replica: string;

  constructor(replica: string) {
    this.#replica = replica;
  }

  supervise(batch: () => void): Excess | null {
    try {
      batch();
      return null;
    } catch (error) {
      if (error === STOPPED) return 'time';
      throw error;
    }
  }

  limit<Result>(allowance: Allowance, work: () => Result): Result {
    running = { replica: this.#replica, allowance };
    try {
      return work();
    } finally {
      running = null;
    }
  }
}
