/** Logs and counts the operations that block a replica for long, by name. */

import { LIMITS } from '../../../base/limits.js';
import type { TroubleLog } from '../../../runtime/trouble-log.js';

export class SlowOperations {
  /** Runs that ended by themselves after `slowMs` or more. */
  readonly slow = new Map<string, number>();
  /** Runs that the watchdog stopped. */
  readonly stopped = new Map<string, number>();
  readonly #troubles: Pick<TroubleLog, 'tell'>;

  constructor(troubles: Pick<TroubleLog, 'tell'>) {
    this.#troubles = troubles;
  }

  /** Returns whether the run was slow. */
  onRun(operation: string, tookMs: number): boolean {
    if (tookMs < LIMITS.slowMs) return false;
    const blocked = `${operation} of the service blocked this replica for ${Math.round(tookMs)} ms`;
    this.#note(this.slow, operation, 'slow', `${blocked}; add an index, or handle fewer rows`);
    return true;
  }

  onStopped(operation: string, line: string): void {
    this.#note(this.stopped, operation, 'stopped', line);
  }

  #note(counts: Map<string, number>, operation: string, words: string, line: string): void {
    counts.set(operation, (counts.get(operation) ?? 0) + 1);
    this.#troubles.tell({ level: 'warn', place: `${words} ${operation}`, words, line });
  }
}
