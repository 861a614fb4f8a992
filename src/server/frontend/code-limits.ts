/** Runs a service's schemas and `apply` functions at a front end within their limits (rule A25). */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { queryMsWithin } from '../../base/service-limits.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { Watchdog } from '../../platform/ports/watchdog.js';
import type { Service } from '../../engine/service/define.js';
import { restoreRealTime } from '../../engine/environment/index.js';
import { type SuspectCall, Probation, schemaOverrun } from '../shared/probation.js';

/** A `forecast` runs the `apply` of a logged call. */
type Code = 'schema' | 'apply' | 'forecast';

export class CodeLimits {
  readonly #service: Pick<Service, 'limitsOf'>;
  readonly #watchdog: Watchdog | undefined;
  readonly #scheduler: Pick<Scheduler, 'monotonicMs'>;
  readonly #probation = new Probation();
  #running: Readonly<{ code: Code; call: SuspectCall; ms: number; isOnProbation: boolean }> | null =
    null;

  /** Without a watchdog, no code is stopped. */
  constructor(
    service: Pick<Service, 'limitsOf'>,
    watchdog: Watchdog | undefined,
    scheduler: Pick<Scheduler, 'monotonicMs'>,
  ) {
    this.#service = service;
    this.#watchdog = watchdog;
    this.#scheduler = scheduler;
  }

  /** Whether the latest overrun fails no call. A logged call may take longer at the members, which judge it (rule A26). */
  get isForecast(): boolean {
    return this.#running?.code === 'forecast';
  }

  /** Runs `batch`, and returns null. After an overrun, the rest is abandoned, and this returns the error TOO_LARGE. */
  supervise(batch: () => void): HearsayError | null {
    if (this.#watchdog === undefined) {
      batch();
      return null;
    }
    const excess = this.#watchdog.supervise(batch);
    if (excess === null || this.#running === null) return null;
    restoreRealTime();
    const { code, call, ms, isOnProbation } = this.#running;
    const why = isOnProbation ? ', its limit after a recent overrun,' : '';
    const what = excess === 'time' ? `ran longer than ${ms} ms${why}` : 'took too much memory';
    const message =
      code === 'schema'
        ? schemaOverrun(call.operation, what)
        : `the apply of ${call.operation} ${what} and was stopped; look for an endless loop, or write less at a time`;
    if (!this.isForecast) this.#probation.onOverrun(call, message, this.#scheduler.monotonicMs());
    return new HearsayError('TOO_LARGE', message);
  }

  /** Runs service code inside `supervise`. Throws HearsayError TOO_LARGE if the call might only repeat an overrun. */
  limit<Result>(code: Code, call: SuspectCall, work: () => Result): Result {
    const watchdog = this.#watchdog;
    if (watchdog === undefined) return work();
    const nowMs = this.#scheduler.monotonicMs();
    const refusal = this.#probation.refusalOf(call, nowMs);
    if (refusal !== undefined) throw new HearsayError('TOO_LARGE', refusal);
    const { operation } = call;
    const limits = this.#service.limitsOf(operation);
    const isSchema = code === 'schema';
    const bytes = Math.min(isSchema ? limits.queryBytes : limits.applyBytes, watchdog.spareBytes);
    // No client waits longer for a blocked front end.
    const fullMs = isSchema
      ? queryMsWithin(limits, LIMITS.deadPeerMs)
      : Math.min(limits.applyMs, LIMITS.recordingMs);
    const isOnProbation = this.#probation.applies(call, nowMs);
    const ms = isOnProbation ? LIMITS.probationQueryMs : fullMs;
    this.#running = { code, call, ms, isOnProbation };
    return watchdog.limit({ operation, ms, bytes, countsStorage: true }, work);
  }
}

/** Whether a front end runs code of this service for an update. */
export const runsCodeFor = (service: Service, operation: string): boolean =>
  !service.parsesPlainly(operation) || service.orderingOf(operation) === 'causal';

/** Returns a service that supervises each parse by itself, for lookups. */
export function withLimitedSchemas(service: Service, limits: CodeLimits): Service {
  function limited<Result>(call: SuspectCall, work: () => Result): Result {
    let result: Result | undefined;
    const overrun = limits.supervise(() => {
      result = limits.limit('schema', call, work);
    });
    if (overrun !== null) throw overrun;
    return result as Result;
  }

  return {
    ...service,
    parse: (kind, operation, args, user) =>
      limited({ operation, args, user }, () => service.parse(kind, operation, args, user)),
    // The limit covers the part before the first `await`, which validates the arguments.
    lookUp: async (operation, args, user, outside) =>
      limited({ operation, args, user }, () => service.lookUp(operation, args, user, outside)),
  };
}
