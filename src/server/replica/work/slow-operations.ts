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
    const line = `${blocked}; add an index, or handle fewer rows`;
    count(this.slow, operation);
    this.#troubles.tell({ level: 'warn', place: `slow ${operation}`, words: '', line });
    return true;
  }

  onStopped(operation: string, line: string): void {
    count(this.stopped, operation);
    this.#troubles.tell({ level: 'warn', place: `stopped ${operation}`, words: line, line });
  }
}

function count(counts: Map<string, number>, operation: string): void {
  counts.set(operation, (counts.get(operation) ?? 0) + 1);
}
