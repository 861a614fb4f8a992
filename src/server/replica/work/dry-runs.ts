/**
 * Checks the followers of a burst together with their first update (rule A27). The replica applies each update in a
 * trial, so that the next check sees it. Any failure ends the dry run, and the remaining followers are checked singly.
 */

import { FatalError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import type { Service } from '../../../engine/service/define.js';
import type { UnjudgedUpdate } from '../../../engine/execution/index.js';
import type { SlowOperations, Supervisor } from '../../../engine/limits/index.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { Query } from '../../../wire/messages.js';
import type { ServiceState } from '../state/service-state.js';

/** An operation stays out of dry runs for this long after it was slow or stopped. */
const PAUSE_MS = 60_000;

export interface DryRunsInit {
  readonly service: Pick<ServiceState, 'dryRun' | 'read' | 'withDependence'>;
  readonly limitsOf: Service['limitsOf'];
  readonly scheduler: Pick<Scheduler, 'monotonicMs'>;
  readonly supervisor: Pick<Supervisor, 'allowQuery'>;
  readonly operations: SlowOperations;
  /** False while the replica may decline updates whose checks hold. The errors of lone updates are more exact. */
  readonly mayDryRun: () => boolean;
}

export class DryRuns {
  /** How many followers have passed in the latest dry run, even if it was stopped. */
  cleared = 0;
  readonly #init: DryRunsInit;
  readonly #pauses = new Map<string, { readonly overruns: number; readonly untilMs: number }>();
  #running = '';

  constructor(init: DryRunsInit) {
    this.#init = init;
  }

  /** Tries up to `count` followers of a check that holds. If that check has read no table, the next ones probably need no trial. */
  run(
    { precondition, burst, operation, args, user, made }: Query,
    count: number,
    hasRead: boolean,
  ): void {
    const { service, scheduler, mayDryRun } = this.#init;
    this.cleared = 0;
    if (precondition === null || burst === undefined || !mayDryRun()) return;
    const { session } = precondition;
    let previous: Omit<UnjudgedUpdate, 'session'> = {
      n: precondition.n,
      stamp: burst.stamp,
      operation,
      args,
      user,
      made,
    };
    const checkAll = (apply?: (update: UnjudgedUpdate) => void): void => {
      const untilMs = scheduler.monotonicMs() + LIMITS.rehearsalMs;
      for (const follower of burst.followers.slice(0, count)) {
        if (this.#isPaused(previous.operation) || this.#isPaused(follower.operation)) return;
        if (apply) this.#limited(previous.operation, () => apply({ session, ...previous }));
        const check = { precondition: { session, n: follower.n }, ...follower };
        const holds = (): boolean =>
          this.#limited(follower.operation, () => service.read(check)).kind === 'holds';
        // Without a trial, a check that reads a table has missed its predecessors.
        const [isPassed, isOutdated] = apply ? [holds(), false] : service.withDependence(holds);
        if (!isPassed || isOutdated) return;
        this.cleared++;
        previous = follower;
        if (scheduler.monotonicMs() >= untilMs) return;
      }
    };
    try {
      if (hasRead) service.dryRun(checkAll);
      else checkAll();
    } catch (error) {
      // The real run reports the service's error.
      if (error instanceof FatalError) throw error;
    }
  }

  onOverrun(what: string): void {
    const line = `${this.#running} ${what} in a dry run, so this replica checks its updates one at a time for a while`;
    this.#init.operations.onStopped(this.#running, line);
  }

  #limited<Result>(operation: string, work: () => Result): Result {
    const { supervisor, scheduler, operations, limitsOf } = this.#init;
    const { queryMs, applyMs } = limitsOf(operation);
    const beganMs = scheduler.monotonicMs();
    this.#running = operation;
    supervisor.allowQuery(operation, Math.min(queryMs, applyMs, LIMITS.rehearsedCallMs));
    const result = work();
    operations.onRun(operation, scheduler.monotonicMs() - beganMs);
    return result;
  }

  #isPaused(operation: string): boolean {
    const { operations, scheduler } = this.#init;
    const overruns =
      (operations.slow.get(operation) ?? 0) + (operations.stopped.get(operation) ?? 0);
    if (overruns === 0) return false;
    const [pause, nowMs] = [this.#pauses.get(operation), scheduler.monotonicMs()];
    if (pause?.overruns === overruns) return nowMs < pause.untilMs;
    this.#pauses.set(operation, { overruns, untilMs: nowMs + PAUSE_MS });
    return true;
  }
}
