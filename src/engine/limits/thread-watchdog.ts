/**
 * Stops runaway code on the main thread from a second thread. V8's inspector is the only interface that can do so at
 * any moment. It also provides the point at which the main thread continues: the end of `Runtime.evaluate`.
 * `vm` with a timeout starts a thread for each call, cannot bound memory, and counts pauses as time.
 */

import { Session, url as debuggerUrl } from 'node:inspector';
import { getHeapStatistics } from 'node:v8';
import { isMainThread, Worker } from 'node:worker_threads';
import type { Allowance, Excess, Watchdog } from '../../platform/ports/watchdog.js';
import {
  awaitStop,
  changePhase,
  COUNTS_STORAGE,
  EXCESS,
  IDLE,
  IS_PARKED,
  KIBIBYTES,
  MEMORY,
  MS,
  phaseOf,
  RUN_STEP,
  RUNNING,
  signals,
  STATE,
  STOPPING,
} from './signals.js';

const INT32_MAX = 2 ** 31 - 1;

let ofProcess: Watchdog | null = null;

/** Returns the watchdog of this process. A worker thread gets none, because only the main thread can be reached. */
export function threadWatchdog(): Watchdog | undefined {
  return isMainThread ? (ofProcess ??= new ThreadWatchdog()) : undefined;
}

class ThreadWatchdog implements Watchdog {
  readonly spareBytes = getHeapStatistics().heap_size_limit / 2;
  readonly #session = new Session();
  readonly #call: { readonly expression: string };
  #batch: (() => void) | null = null;
  /** The inspector would swallow an error. */
  #thrown: { readonly error: unknown } | null = null;
  #isArmed = false;
  #run = 0;

  constructor() {
    this.#session.connect();
    // A process may hold several copies of this package.
    let entry = '__hearsayBatch';
    while (entry in globalThis) entry += '_';
    Object.defineProperty(globalThis, entry, { value: () => this.#runBatch() });
    this.#call = { expression: `${entry}()` };
    // Options of the embedding program, such as --input-type, may be invalid for a thread.
    const options = { workerData: signals, execArgv: [] };
    new Worker(new URL('./watchdog-main.js', import.meta.url), options).unref();
  }

  supervise(batch: () => void): Excess | null {
    // A developer may pause service code at a breakpoint.
    this.#isArmed = debuggerUrl() === undefined;
    this.#batch = batch;
    if (this.#isArmed) this.#session.post('Runtime.evaluate', this.#call);
    else this.#runBatch();
    this.#isArmed = false;
    const thrown = this.#thrown;
    this.#thrown = null;
    if (thrown !== null) throw thrown.error;
    if (phaseOf(Atomics.exchange(signals, STATE, this.#run | IDLE)) !== STOPPING) return null;
    Atomics.notify(signals, STATE);
    if (signals[EXCESS] !== MEMORY) return 'time';
    // The next run would add its garbage to this garbage, and both together could exhaust the heap.
    this.#session.post('HeapProfiler.collectGarbage');
    return 'memory';
  }

  limit<Result>({ ms, bytes, countsStorage }: Allowance, work: () => Result): Result {
    if (!this.#isArmed) return work();
    signals[MS] = Math.min(ms, INT32_MAX);
    signals[KIBIBYTES] = Math.min(bytes / 1024, INT32_MAX);
    signals[COUNTS_STORAGE] = countsStorage ? 1 : 0;
    const run = (this.#run + RUN_STEP) | 0;
    this.#run = run;
    Atomics.store(signals, STATE, run | RUNNING);
    if (Atomics.load(signals, IS_PARKED) === 1) {
      Atomics.store(signals, IS_PARKED, 0);
      Atomics.notify(signals, IS_PARKED);
    }
    try {
      return work();
    } finally {
      if (!changePhase(signals, run, RUNNING, IDLE)) awaitStop(run);
    }
  }

  #runBatch(): void {
    const batch = this.#batch;
    this.#batch = null;
    try {
      batch?.();
    } catch (error) {
      this.#thrown = { error };
    }
  }
}
