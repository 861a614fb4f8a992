/** Runs the calls of a reader's job, with the same engine and limits as the replica's thread (rule A49). */

import { HearsayError } from '../../../base/errors.js';
import type { Service } from '../../../engine/service/define.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import type { ReaderCall, ReaderEvent } from '../../../platform/ports/readers.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { Watchdog } from '../../../platform/ports/watchdog.js';
import type { CallOutcome, QueryCall, RunDetails } from '../../../wire/messages.js';
import { declinedCall, ServiceState } from '../state/service-state.js';

export interface ViewReaderInit {
  readonly service: Service;
  /** Opened on the job's view. */
  readonly database: StateDatabase;
  readonly scheduler: Pick<Scheduler, 'monotonicMs'>;
  readonly watchdog: Watchdog;
  readonly report: (event: ReaderEvent) => void;
}

type Result = readonly [CallOutcome, RunDetails];

/** Returns false after an overrun, which may have damaged SQLite. The database then stays open. */
export function readView(init: ViewReaderInit, calls: readonly ReaderCall[]): boolean {
  const { database, scheduler, watchdog, report } = init;
  const problems = {
    tellFault: (operation: string, error: unknown) => report({ kind: 'fault', operation, error }),
  };
  const limits = { watchdog, onReady: () => {}, onFailure: () => {} };
  const service = new ServiceState(init.service, database, problems, limits);
  const { supervisor } = service.engine;
  service.onWholeTable = (operation, { table, helpfulIndex }) =>
    report({ kind: 'whole-table', operation, table, helpfulIndex: helpfulIndex() });
  for (const { call, ms } of calls) {
    const [beganMs, results] = [scheduler.monotonicMs(), [] as Result[]];
    supervisor.allowQuery(call.operation, ms);
    const overrun = supervisor.run(() => void results.push(resultOf(service, call)));
    if (overrun !== null) {
      report({ kind: 'overrun', what: supervisor.describe(overrun) });
      return false;
    }
    const tookMs = scheduler.monotonicMs() - beganMs;
    const [outcome, details] = results[0] as Result;
    report({ kind: 'result', outcome, details, tookMs });
  }
  service.close();
  return true;
}

function resultOf(service: ServiceState, call: QueryCall): Result {
  try {
    if (call.wantsTables !== true) return [service.read(call), {}];
    return service.watched(call.operation, () => service.read(call));
  } catch (error) {
    if (error instanceof HearsayError) return [declinedCall(error), {}];
    throw error;
  }
}
