/** Stops synchronous code that runs too long or takes too much memory (rule A25). */

export interface Allowance {
  /** Names the work in the notice about a long run. */
  readonly operation: string;
  /** Time during which the process runs. A pause of the whole process does not count. */
  readonly ms: number;
  /** How far the memory of the process may grow. */
  readonly bytes: number;
  /** Whether waiting for pages from the disk or from PostgreSQL counts as time. */
  readonly countsStorage: boolean;
  /** Whether the time is CPU time, so that a busy machine does not make short work look long (rule A49). */
  readonly isSlice?: boolean;
  /** Whether a full heap ends the process instead of the work. */
  readonly mayFillHeap?: boolean;
}

/** The part of an allowance that was exceeded. */
export type Excess = 'time' | 'memory' | 'heap';

export interface Watchdog {
  /** The most memory that service code may take: half of the heap. */
  readonly spareBytes: number;
  /** Why code cannot be stopped at present. Null or absent while the limits hold. */
  readonly whyOff?: string | null;
  /**
   * Runs `batch`, and returns null. If a `limit` inside it is exceeded, the rest of the batch is abandoned, and the
   * result is the excess. No `catch` or `finally` block of the abandoned code runs. A call costs some microseconds.
   *
   * If part of that cost follows the batch, `onEnded` runs before that part. Use it only for work that is otherwise done
   * after the call.
   */
  supervise(batch: () => void, onEnded?: () => void): Excess | null;
  /** Runs `work`, which is the only code that can be stopped. Call it inside `supervise`. It costs nearly nothing. */
  limit<Result>(allowance: Allowance, work: () => Result): Result;
}
