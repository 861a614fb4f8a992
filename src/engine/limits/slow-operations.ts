/** Logs and counts the operations that block a replica for long, by name. */

import { LIMITS } from '../../base/limits.js';
import { BUILT_IN_WORK } from '../../base/text/built-in-work.js';
import type { ProblemLog } from '../../platform/runtime/problem-log.js';

export class SlowOperations {
  /** Runs that ended by themselves after `slowMs` or more. */
  readonly slow: Map<string, number>;
  /** Runs that the watchdog stopped. */
  readonly stopped: Map<string, number>;
  readonly #problems: Pick<ProblemLog, 'tell'>;

  /** Counts start at 0, because Prometheus sees no increase in the first value of a series. */
  constructor(
    operations: readonly { readonly name: string }[],
    problems: Pick<ProblemLog, 'tell'>,
  ) {
    this.slow = new Map(operations.map(({ name }) => [name, 0]));
    this.stopped = new Map(this.slow);
    this.#problems = problems;
  }

  /** Returns whether the run was slow. */
  onRun(operation: string, tookMs: number): boolean {
    if (tookMs < LIMITS.slowMs) return false;
    const blocked = `blocked this replica for ${Math.round(tookMs)} ms`;
    const builtIn = BUILT_IN_WORK.get(operation);
    const line =
      builtIn === undefined
        ? `${operation} of the service ${blocked}; add an index, or handle fewer rows; give a report a queryMs above ${LIMITS.queryMs}, so that even its first run delays no other request`
        : `${builtIn.what} ${blocked}; if that recurs, ${builtIn.remedy}`;
    count(this.slow, operation);
    this.#problems.tell({ level: 'warn', place: `slow ${operation}`, words: '', line });
    return true;
  }

  onStopped(operation: string, line: string): void {
    count(this.stopped, operation);
    this.#problems.tell({ level: 'warn', place: `stopped ${operation}`, words: line, line });
  }
}

function count(counts: Map<string, number>, operation: string): void {
  counts.set(operation, (counts.get(operation) ?? 0) + 1);
}
