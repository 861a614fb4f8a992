/**
 * Stops runaway code on the main thread from a second thread. V8's inspector is the only interface that can do so at
 * any moment. It also provides the point at which the main thread continues: the end of `Runtime.evaluate`.
 * `vm` with a timeout starts a thread for each call, cannot bound memory, and counts pauses as time.
 */

import { Session, url as debuggerUrl } from 'node:inspector';
import { getHeapStatistics } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { thrownText } from '../../base/errors.js';
import type { Allowance, Excess, Watchdog } from '../../platform/ports/watchdog.js';
import { emptyAsyncStack, inAsyncScope } from './async-scope.js';
import { shareHeapSizes } from './heap-probe.js';
import { keepThreadRunning } from './keep-thread.js';
import { NOTICE_AFTER_MS, shareName } from './long-run-notice.js';
import { ProcessState } from './process-state.js';
import {
  awaitStop,
  changePhase,
  COUNTS_STORAGE,
  EXCESS,
  GUARDS_HEAP,
  IDLE,
  IS_INSPECTED,
  IS_PARKED,
  IS_SLICE,
  KIBIBYTES,
  MEMORY,
  MS,
  phaseOf,
  RUN_STEP,
  RUNNING,
  signals,
  STATE,
  STOPPING,
  TIME,
} from '../environment/signals.js';

const INT32_MAX = 2 ** 31 - 1;

let ofThread: ThreadWatchdog | null = null;

/** Returns the watchdog of this thread, which needs `shieldProcess`. If it cannot stop code, it runs all work without limits. */
export const threadWatchdog = (): ThreadWatchdog => (ofThread ??= new ThreadWatchdog());

class ThreadWatchdog implements Watchdog {
  readonly spareBytes = getHeapStatistics().heap_size_limit / 2;
  whyOff: string | null = null;
  readonly #followers = new Set<(whyOff: string | null) => void>();
  readonly #session = new Session();
  readonly #call = { expression: '' };
  #batch: (() => void) | null = null;
  #onEnded: (() => void) | undefined;
  /** The inspector would swallow an error. */
  #thrown: { readonly error: unknown } | null = null;
  #isArmed = false;
  /** The heap is guarded only after the first stop, because the guard slows code down in a nearly full heap. */
  #hasStopped = false;
  #run = 0;

  constructor() {
    if (!isMainThread) {
      this.whyOff = 'it runs in a worker thread, and only the main thread can be stopped';
      return;
    }
    try {
      this.#openEntry();
    } catch (error) {
      this.whyOff = `the inspector of Node.js cannot be used (${thrownText(error)})`;
      return;
    }
    shareHeapSizes(signals);
    keepThreadRunning((failure) => {
      if (failure === this.whyOff) return;
      this.whyOff = failure;
      for (const follower of this.#followers) follower(failure);
    });
  }

  /** Calls `follower` now if the limits are off, and at each change. Returns a function that ends the calls. */
  follow(follower: (whyOff: string | null) => void): () => void {
    if (this.whyOff !== null) follower(this.whyOff);
    this.#followers.add(follower);
    return () => void this.#followers.delete(follower);
  }

  /** Gives the inspector a global function that runs the next batch. */
  #openEntry(): void {
    this.#session.connect();
    // The inspector evaluates in the main context. A test runner such as Jest loads this module in another one.
    const mainGlobal = runInThisContext('globalThis') as object;
    // A process may hold several copies of this package.
    let entry = '__hearsayBatch';
    while (entry in mainGlobal) entry += '_';
    Object.defineProperty(mainGlobal, entry, { value: () => this.#runBatch() });
    this.#call.expression = `${entry}()`;
  }

  supervise(batch: () => void, onEnded?: () => void): Excess | null {
    if (this.whyOff !== null) {
      batch();
      return null;
    }
    const before = new ProcessState();
    signals[IS_INSPECTED] = debuggerUrl() === undefined ? 0 : 1;
    this.#batch = batch;
    this.#onEnded = onEnded;
    this.#isArmed = true;
    // A stop skips the end of the batch's own scope. On newer Node.js, only this outer scope then restores the context.
    const hasEnded = inAsyncScope(() => {
      this.#session.post('Runtime.evaluate', this.#call);
      this.#isArmed = false;
      // The repair of the stack sets a timer, which would wait for another stop if the phase stayed.
      const isStopped = phaseOf(Atomics.exchange(signals, STATE, this.#run | IDLE)) === STOPPING;
      if (isStopped) emptyAsyncStack();
      return !isStopped;
    });
    const thrown = this.#thrown;
    this.#thrown = null;
    if (thrown !== null) throw thrown.error;
    if (hasEnded) return null;
    this.#hasStopped = true;
    Atomics.notify(signals, STATE);
    before.restore();
    if (signals[EXCESS] === TIME) return 'time';
    // The next run would add its garbage to this garbage, and both together could exhaust the heap.
    this.#session.post('HeapProfiler.collectGarbage');
    return signals[EXCESS] === MEMORY ? 'memory' : 'heap';
  }

  limit<Result>(allowance: Allowance, work: () => Result): Result {
    if (!this.#isArmed) return work();
    const { operation, ms, bytes, countsStorage, mayFillHeap, isSlice } = allowance;
    if (ms > NOTICE_AFTER_MS) shareName(signals, operation);
    signals[MS] = Math.min(ms, INT32_MAX);
    signals[KIBIBYTES] = Math.min(bytes / 1024, INT32_MAX);
    signals[COUNTS_STORAGE] = countsStorage ? 1 : 0;
    signals[IS_SLICE] = isSlice ? 1 : 0;
    signals[GUARDS_HEAP] = this.#hasStopped && !mayFillHeap ? 1 : 0;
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
    const onEnded = this.#onEnded;
    this.#batch = null;
    if (batch === null) return;
    try {
      inAsyncScope(batch);
      this.#isArmed = false;
      onEnded?.();
    } catch (error) {
      this.#thrown = { error };
    }
  }
}
