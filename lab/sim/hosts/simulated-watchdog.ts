/** The watchdog of a simulated process. Service code states its cost with `spend`, so that runs are repeatable. */

import type { Random } from '../../../src/base/random.js';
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

type Process = Pick<Host, 'name' | 'block'>;

const SLICE_ENDS_ONE_IN = 4;

let running: { readonly host: Process; readonly allowance: Allowance } | null = null;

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
  readonly #host: Process;
  readonly #random: Random | null;

  /** With `random`, some slices end although their code is quick. */
  constructor(host: Process, random: Random | null = null) {
    this.#random = random;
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
    if (allowance.isSlice === true && this.#random?.chance(1, SLICE_ENDS_ONE_IN)) throw STOPPED;
    running = { host: this.#host, allowance };
    try {
      return work();
    } finally {
      running = null;
    }
  }
}
