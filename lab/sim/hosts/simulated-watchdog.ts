/** The watchdog of a simulated process. Service code states its cost with `spend`, so that runs are repeatable. */

import type { Allowance, Excess, Watchdog } from '../../../src/platform/ports/watchdog.js';
import type { Host } from './host.js';

/** Returns a value that passes every handler of errors, as a real interruption does: `instanceof` throws it again. */
function newInterruption(): Error {
  const interruption: Error = new Proxy(new Error('stopped by the watchdog'), {
    getPrototypeOf() {
      throw interruption;
    },
  });
  return interruption;
}

const STOPPED = newInterruption();
const HEAP_FILLED = newInterruption();

let running: { readonly host: Host; readonly allowance: Allowance } | null = null;

/** Blocks the process of the calling service code. Stops that code if it needs more time than it has. */
export function spend(msAt: (machine: string) => number): void {
  if (running === null) return;
  const { host, allowance } = running;
  const ms = msAt(host.name);
  host.block(Math.min(ms, allowance.ms));
  if (ms > allowance.ms) throw STOPPED;
}

/** Stops the calling service code, unless that code may use the whole heap. */
export function fillHeap(): void {
  if (running !== null && !running.allowance.mayFillHeap) throw HEAP_FILLED;
}

export class SimulatedWatchdog implements Watchdog {
  readonly spareBytes = Number.POSITIVE_INFINITY;
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  supervise(batch: () => void): Excess | null {
    try {
      batch();
      return null;
    } catch (error) {
      if (error === STOPPED) return 'time';
      if (error === HEAP_FILLED) return 'heap';
      throw error;
    }
  }

  limit<Result>(allowance: Allowance, work: () => Result): Result {
    running = { host: this.#host, allowance };
    try {
      return work();
    } finally {
      running = null;
    }
  }
}
