/** How late this process's event loop is: measured while it has something to do, for each look wakes the process. */

import { monitorEventLoopDelay, performance } from 'node:perf_hooks';

/** Only delays of 200 ms and more matter. */
const RESOLUTION_MS = 50;

/** A process that was at work for a smaller part of the time since the last look has nobody who waits. */
const IDLE_SHARE = 0.05;

export class LoopDelay {
  readonly #delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  #used = performance.eventLoopUtilization();

  constructor() {
    this.#delays.enable();
  }

  /** The 99th percentile since the last look; 0 where the process had hardly anything to do. */
  lookMs(): number {
    const delayMs = this.#delays.count === 0 ? 0 : this.#delays.percentile(99) / 1e6;
    const used = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(used, this.#used);
    this.#used = used;
    this.#delays.reset();
    if (utilization < IDLE_SHARE) this.#delays.disable();
    else this.#delays.enable();
    return delayMs;
  }

  close(): void {
    this.#delays.disable();
  }
}
