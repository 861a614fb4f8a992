/** Runs service code under the watchdog, and restores the database after that code was stopped (rule A25). */

import { describeBytes } from '../../base/bytes.js';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import type { Recovery, StateDatabase } from '../../platform/ports/database.js';
import type { Excess, Watchdog } from '../../platform/ports/watchdog.js';
import type { ServiceLimits } from '../../base/service-limits.js';
import { restoreRealTime } from '../environment/real-time.js';
import type { SlowOperations } from './slow-operations.js';

/** Why service code was stopped. A FatalError means that the code exhausted SQLite or an allocation. */
export type Overrun = Excess | FatalError;

export interface Supervision {
  /** @default service code is never stopped */
  readonly watchdog?: Watchdog | undefined;
  readonly operations?: Pick<SlowOperations, 'onStopped'>;
  /** Resets what the caller's abandoned `finally` blocks would have reset. */
  readonly onInterrupted?: () => void;
  /** Called when service code may run again. */
  readonly onReady: () => void;
  readonly onFailure: (error: FatalError) => void;
}

const RAN_LONGER = 'ran longer than';

/** Whether the description of an overrun names time. All other overruns concern memory. */
export const isAboutTime = (description: string): boolean => description.startsWith(RAN_LONGER);

const UNSUPERVISED: Supervision = { onReady: () => {}, onFailure: () => {} };

interface LimitedService {
  limitsOf(operation: string): ServiceLimits;
}

export class Supervisor {
  /** False while the database could not survive another interruption. */
  isReady = true;
  /** How often service code was stopped. */
  interruptions = 0;
  readonly #service: LimitedService;
  readonly #recovery: Recovery | undefined;
  readonly #resetEngine: () => void;
  readonly #init: Supervision;
  readonly #allowance = {
    operation: '',
    ms: 0,
    bytes: 0,
    countsStorage: false,
    mayFillHeap: false,
    isSlice: false,
  };

  constructor(
    service: LimitedService,
    recovery: Recovery | undefined,
    resetEngine: () => void,
    init = UNSUPERVISED,
  ) {
    this.#service = service;
    this.#recovery = recovery;
    this.#resetEngine = resetEngine;
    this.#init = init;
  }

  /** Sets the allowance of the following work to that of a query, with this much time. */
  allowQuery(operation: string, ms: number): void {
    this.#allow(operation, ms, this.#service.limitsOf(operation).queryBytes, 1, true);
  }

  /** Like `allowQuery`, but the time is CPU time. */
  allowSlice(operation: string, ms: number): void {
    this.allowQuery(operation, ms);
    this.#allowance.isSlice = true;
  }

  /** Sets the allowance of the following work to a multiple of an update's. `ms` replaces the update's own time. */
  allowUpdate(operation: string, factor: number, ms?: number): void {
    const { applyMs, applyBytes } = this.#service.limitsOf(operation);
    this.#allow(operation, ms ?? applyMs, applyBytes, factor, false);
  }

  /** Extends the current allowance for an update that may have succeeded before. A crash loses nothing, but a failure would. */
  allowWholeHeap(): void {
    this.#allowance.mayFillHeap = true;
  }

  #allow(
    operation: string,
    ms: number,
    bytes: number,
    factor: number,
    countsStorage: boolean,
  ): void {
    const allowance = this.#allowance;
    allowance.operation = operation;
    allowance.ms = ms * factor;
    allowance.bytes = Math.min(bytes, this.#init.watchdog?.spareBytes ?? bytes) * factor;
    allowance.countsStorage = countsStorage;
    allowance.mayFillHeap = false;
    allowance.isSlice = false;
  }

  /** Runs service code within the current allowance. Call it inside `run`. */
  limit<Result>(work: () => Result): Result {
    const { watchdog } = this.#init;
    return watchdog === undefined ? work() : watchdog.limit(this.#allowance, work);
  }

  /**
   * Like `limit`, and also refuses an SQL value that would pass the allowance at once, before the watchdog could notice.
   * SQLite and JavaScript each hold a copy. A logged update may have built such a value, so its execution must use `limit`.
   */
  limitWithValues<Result>(db: StateDatabase, work: () => Result): Result {
    const { watchdog } = this.#init;
    const { bytes } = this.#allowance;
    if (watchdog === undefined || bytes === 0 || db.withValuesUpTo === undefined)
      return this.limit(work);
    return db.withValuesUpTo(bytes / 2, () => this.limit(work));
  }

  /** Runs `batch`, and returns null. If service code overruns, the rest of the batch is abandoned. See `Watchdog.supervise`. */
  run(batch: () => void, onEnded?: () => void): Overrun | null {
    return this.#run(batch, true, onEnded);
  }

  /** Like `run`, for a batch without service code. It skips the costly watchdog, but may still exhaust SQLite. */
  runUnwatched(batch: () => void): Overrun | null {
    return this.#run(batch, false);
  }

  #run(batch: () => void, isWatched: boolean, onEnded?: () => void): Overrun | null {
    const { watchdog, onInterrupted } = this.#init;
    if (watchdog === undefined) {
      batch();
      return null;
    }
    let overrun: Overrun | null = null;
    try {
      if (isWatched) overrun = watchdog.supervise(batch, onEnded);
      else batch();
    } catch (error) {
      if (!(error instanceof FatalError && error.isExhaustion)) throw error;
      overrun = error;
    }
    if (overrun === null) return null;
    restoreRealTime();
    this.interruptions++;
    this.#resetEngine();
    onInterrupted?.();
    if (this.#recovery !== undefined) this.#recover(this.#recovery);
    return overrun;
  }

  /**
   * Supervises work that leaves the state as it is, with the allowance of an update. Throws HearsayError TOO_LARGE
   * if the work overruns, and OVERLOADED if it cannot run now.
   */
  attempt<Result>(operation: string, work: () => Result): Result {
    if (!this.isReady) throw new HearsayError('OVERLOADED', 'SQLite is restarting; try again');
    let result: Result | undefined;
    this.allowUpdate(operation, 1);
    const overrun = this.run(() => {
      result = work();
    });
    if (overrun === null) return result as Result;
    const message = `${operation} of the service ${this.describe(overrun)} and was stopped`;
    this.#init.operations?.onStopped(operation, message);
    throw new HearsayError('TOO_LARGE', message);
  }

  /** Describes an overrun of the current allowance: `ran longer than 2000 ms`. */
  describe(overrun: Overrun): string {
    const { ms, bytes } = this.#allowance;
    if (overrun === 'time') return `${RAN_LONGER} ${ms} ms`;
    if (overrun === 'memory') return `took more than ${describeBytes(bytes)} of memory`;
    if (overrun === 'heap') return 'filled the memory of Node.js (--max-old-space-size)';
    return `ran out of memory or stack (${thrownText(overrun.cause)})`;
  }

  #recover(recovery: Recovery): void {
    const { onReady, onFailure } = this.#init;
    recovery.recover();
    this.isReady = false;
    recovery.prepare().then(
      () => {
        this.isReady = true;
        onReady();
      },
      (cause: unknown) => {
        const remedy = 'nothing acknowledged is lost: restart this replica with more memory';
        onFailure(new FatalError(`SQLite could not be loaded: ${thrownText(cause)}; ${remedy}`));
      },
    );
  }
}
