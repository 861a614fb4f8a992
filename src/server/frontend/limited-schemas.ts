/** Runs a service's schemas at a front end within the limits of a query (rule A25). Only lookups need them. */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { queryMsWithin } from '../../base/service-limits.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { Watchdog } from '../../platform/ports/watchdog.js';
import type { Service } from '../../engine/contract/define.js';
import { restoreRealTime } from '../../engine/environment/timed-service.js';
import { type SuspectCall, Probation, schemaOverrun } from '../shared/probation.js';

export function withLimitedSchemas(
  service: Service,
  watchdog: Watchdog,
  scheduler: Pick<Scheduler, 'monotonicMs'>,
): Service {
  const probation = new Probation();

  /** Throws HearsayError TOO_LARGE if `work` overruns. */
  function limited<Result>(call: SuspectCall, work: () => Result): Result {
    const nowMs = scheduler.monotonicMs();
    const refusal = probation.refusalOf(call, nowMs);
    if (refusal !== undefined) throw new HearsayError('TOO_LARGE', refusal);
    const { operation } = call;
    const limits = service.limitsOf(operation);
    const bytes = Math.min(limits.queryBytes, watchdog.spareBytes);
    // No client waits longer for a blocked front end.
    const fullMs = queryMsWithin(limits, LIMITS.deadPeerMs);
    const ms = probation.applies(call, nowMs) ? LIMITS.probationQueryMs : fullMs;
    let result: Result | undefined;
    const excess = watchdog.supervise(() => {
      result = watchdog.limit({ operation, ms, bytes, countsStorage: true }, work);
    });
    if (excess === null) return result as Result;
    restoreRealTime();
    const what = excess === 'time' ? `ran longer than ${ms} ms` : 'took too much memory';
    const message = schemaOverrun(operation, what);
    probation.onOverrun(call, message, scheduler.monotonicMs());
    throw new HearsayError('TOO_LARGE', message);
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
