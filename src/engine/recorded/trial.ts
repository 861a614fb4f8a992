/** Tries forced updates at the primary, each after the earlier ones, and leaves the state as it is (rule N6). */

import { assert } from '../../base/assert.js';
import { FatalError, isMachineFailure } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { failureText } from '../../base/text/failure-text.js';
import { forcedFailure, OVERRAN } from '../../compat/stored-errors.js';
import type { UpdateBody } from '../../log/record.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { ProblemLog } from '../../platform/runtime/problem-log.js';
import { during } from '../contract/apply-context.js';
import type { Service } from '../contract/define.js';
import { isReturnedRefusal } from '../contract/returned-values.js';
import { contextOf } from '../calls/call-runner.js';
import type { Supervisor } from '../limits/supervisor.js';
import { encodeRefusal, type LoggedStatement } from './decision.js';
import { expectFitting } from './record-call.js';

export interface TrialInit {
  readonly service: Service;
  readonly database: StateDatabase;
  readonly supervisor: Supervisor;
  readonly problems: Pick<ProblemLog, 'tellFault'>;
}

interface Tried {
  readonly decision: string;
  /** The state has the statements of an update that was then refused. */
  readonly isSpoiled: boolean;
  readonly lacksRow?: true;
}

/** Returns the decisions of the first updates, and of at least one. Null stands for a missing row that a quorum read must confirm (rule N9). */
export function tryForced(
  init: TrialInit,
  bodies: readonly UpdateBody[],
  isTimeUp: () => boolean,
): (string | null)[] {
  const { service, database, supervisor, problems } = init;
  const decisions: (string | null)[] = [];
  const tryAll = (): void => {
    let length = 0;
    for (const body of bodies) {
      const { decision, isSpoiled, lacksRow } = tryOne(init, body);
      // A trial does not write merged tables, so an earlier update may create the row.
      if (lacksRow && decisions.length > 0) return;
      if (lacksRow && body.trial?.isAfterRead !== true) return void decisions.push(null);
      decisions.push(decision);
      length += decision.length;
      // The log would not take more at once, so the rest would be tried again.
      if (isSpoiled || length > LIMITS.uncommittedBytes || isTimeUp()) return;
    }
  };
  const overrun = supervisor.run(() => {
    assert(database.inTrial !== undefined, 'the database cannot undo a trial');
    database.inTrial(tryAll);
  });
  const stopped = bodies[decisions.length];
  if (overrun === null || stopped === undefined) return decisions;
  problems.tellFault(stopped.operation, `it ${supervisor.describe(overrun)} and was stopped`);
  return [...decisions, encodeRefusal(forcedFailure(service.name, stopped.operation, OVERRAN))];
}

function tryOne({ service, database, supervisor, problems }: TrialInit, body: UpdateBody): Tried {
  const { recording, name } = service;
  assert(recording !== undefined, 'only edition 3 records forced updates');
  const { operation, args, trial } = body;
  const context = { ...contextOf(body), calledAtMs: trial?.calledAtMs };
  const statements: LoggedStatement[] = [];
  // A primary that is silent for longer loses its role, and the next primary would try the same update.
  supervisor.allowUpdate(
    operation,
    1,
    Math.min(service.limitsOf(operation).applyMs, LIMITS.recordingMs),
  );
  try {
    const decision = supervisor.limit(() =>
      during(context, () =>
        recording.decide(database, operation, args, context, statements, trial !== undefined),
      ),
    );
    if (typeof decision !== 'string')
      return { decision: encodeRefusal(decision.missing), isSpoiled: true, lacksRow: true };
    expectFitting(operation, args, decision);
    return { decision, isSpoiled: false };
  } catch (error) {
    if (error instanceof FatalError) throw error;
    if (isMachineFailure(error))
      throw new FatalError(`${operation} ran out of memory`, { cause: error, isExhaustion: true });
    const isSpoiled = statements.length > 0;
    if (isReturnedRefusal(error)) return { decision: encodeRefusal(error.message), isSpoiled };
    problems.tellFault(operation, error);
    return {
      decision: encodeRefusal(forcedFailure(name, operation, failureText(error))),
      isSpoiled,
    };
  }
}
