/** The clock of a cluster in a test's process, which `advance` moves from one due job to the next. */

import { setTimeout as sleep } from 'node:timers/promises';
import { RealScheduler } from '../../platform/runtime/system.js';
import type { Running } from '../../server/shared/options.js';

const POLL_MS = 2;

/** Front ends know the members' time to within a heartbeat's way. */
const TOLERANCE_MS = 100;

export class MovedClock extends RealScheduler {
  #aheadMs = 0;

  override wallMs(): number {
    return super.wallMs() + this.#aheadMs;
  }

  /** `processes` lists the running replicas and front ends. */
  async advance(ms: number, processes: () => Running[]): Promise<void> {
    // The jobs' own time does not count, or a slow machine would reach further runs.
    const endMs = this.wallMs() + ms;
    for (;;) {
      const dueMs = Math.min(
        ...(await Promise.all(processes().map(async (each) => each.nextDueMs?.() ?? Infinity))),
      );
      const stepMs = Math.min(dueMs, endMs) - this.wallMs();
      if (stepMs > 0) await this.#jump(stepMs, processes);
      else if (dueMs > endMs && dueMs > this.wallMs()) return;
      else await sleep(POLL_MS);
    }
  }

  async #jump(ms: number, processes: () => Running[]): Promise<void> {
    this.#aheadMs += ms;
    const reachedMs = this.wallMs() - TOLERANCE_MS;
    for (const each of processes()) each.announceClock?.();
    do await sleep(POLL_MS);
    while (processes().some((each) => (each.clusterClockMs?.() ?? Infinity) < reachedMs));
  }
}
