/** Counts the terminations of service code. */

/** A service and the process that runs it may use different copies of this package, so the copies share this count. */
const SHARED = Symbol.for('hearsay.stoppedCalls');
const stopped = ((globalThis as { [SHARED]?: { count: number } })[SHARED] ??= { count: 0 });

export function countStoppedCall(): void {
  stopped.count++;
}

/** Grows whenever service code is terminated. What that code had borrowed is void afterwards. */
export const stoppedCalls = (): number => stopped.count;
