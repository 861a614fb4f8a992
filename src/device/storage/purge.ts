/** Decides when the rows that have left a scope also leave the storage (rule A42). Only a new image removes them. */

import type { ScopeLayouts } from '../../base/rows/rows-query.js';
import type { Scheduler, TimerHandle } from '../../platform/ports/scheduler.js';
import type { RowLog } from './row-log.js';

const DELAY_MS = 2000;
/** A long image waits longer, so that steady changes write at most so many characters in a millisecond. */
const LENGTH_A_MS = 100;

export class Purge {
  readonly #log: RowLog;
  readonly #scheduler: Scheduler;
  readonly #onDue: () => void;
  #timer: TimerHandle | null = null;

  constructor(log: RowLog, scheduler: Scheduler, onDue: () => void) {
    this.#log = log;
    this.#scheduler = scheduler;
    this.#onDue = onDue;
  }

  /** A row leaves a scope by a prefix only when it is deleted. `isCurrent`: the cluster has the rows with this digest. */
  isNeeded(digest: string, layouts: ScopeLayouts, isCurrent: boolean): boolean {
    const hasConditions = Object.values(layouts).some(({ conditions }) => conditions !== undefined);
    return hasConditions && this.#log.mayHaveOtherRows(isCurrent ? digest : null);
  }

  schedule(): void {
    const delayMs = DELAY_MS + this.#log.imageLength / LENGTH_A_MS;
    this.#timer ??= this.#scheduler.after(delayMs, () => this.flush());
  }

  /** Makes a scheduled purge due at once. */
  flush(): void {
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#timer = null;
    this.#onDue();
  }
}
