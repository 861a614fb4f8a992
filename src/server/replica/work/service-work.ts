/** Connects the parts that run a replica's service code: the queue, its supervisor, and the members' verdicts. */

import type { StateDatabase } from '../../../platform/ports/database.js';
import type { TroubleLog } from '../../../platform/runtime/trouble-log.js';
import type { Service } from '../../../engine/contract/define.js';
import type { ReplicaContext } from '../components.js';
import { QueryRunner } from './query-runner.js';
import { SlowOperations } from '../../../engine/limits/slow-operations.js';
import type { Standings } from './standings.js';
import { Supervisor } from '../../../engine/limits/supervisor.js';
import { Verdicts } from './verdicts.js';
import { WorkQueue, type WorkQueueInit } from './work-queue.js';

export interface ServiceWorkInit
  extends Pick<WorkQueueInit, 'acknowledge' | 'forget' | 'onExecuted'> {
  readonly database: StateDatabase;
  readonly operations: Service['operations'];
  readonly standings: Standings;
  readonly troubles: TroubleLog;
}

export interface ServiceWork {
  readonly supervisor: Supervisor;
  readonly queue: WorkQueue;
  readonly verdicts: Verdicts;
  readonly operations: SlowOperations;
}

export function serviceWork(context: ReplicaContext, init: ServiceWorkInit): ServiceWork {
  const { service, loop, watchdog } = context;
  const operations = new SlowOperations(init.operations, init.troubles);
  const supervisor = new Supervisor({
    watchdog,
    operations,
    recovery: init.database.recovery,
    onInterrupted: () => service.onInterrupted(),
    onReady: () => loop.flushSoon(),
    onFailure: (error) => loop.fail(error),
  });
  const verdicts = new Verdicts({
    ...context,
    standings: init.standings,
    isPast: (update) => queue.isPast(update),
    onVerdict: () => {
      queue.onVerdict();
      loop.flushSoon();
    },
  });
  const queries = new QueryRunner({ ...context, name: context.init.name, supervisor, operations });
  const queue: WorkQueue = new WorkQueue({
    ...{ ...context, ...init },
    ...{ supervisor, queries, verdicts, operations },
  });
  service.supervision = { supervisor, queue };
  return { supervisor, queue, verdicts, operations };
}
