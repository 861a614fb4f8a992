/** Pauses between attempts. */

import type { Scheduler } from '../ports/scheduler.js';

export const pause = (scheduler: Scheduler, ms: number): Promise<void> =>
  new Promise((resolve) => void scheduler.after(ms, resolve));
