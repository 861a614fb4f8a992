/** Records an update of a history, as its front end or the primary would (rules N2, N6, N9 and N10). */

import { assert } from '../../../base/assert.js';
import { NO_CLAIMS } from '../../../base/claims.js';
import { during, ReturnedRefusal, type RunContext } from '../../../engine/contract/index.js';
import { timeOfStamp } from '../../../engine/environment/index.js';
import {
  encodeRefusal,
  TrialState,
  TriedUpdate,
  withSharedTexts,
} from '../../../engine/recorded/index.js';
import { checkInTrial, expectFitting } from '../../../engine/execution/index.js';
import type { Service } from '../../../engine/service/define.js';
import type { UpdateBody } from '../../../log/record.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import { laterStamp, ZERO_STAMP } from '../../../timestamp/stamp.js';
import { type History, type HistoryUpdate, partsOfStamp } from './history.js';

export interface Recorded {
  /** Null if the cluster logs no writes for the call. */
  readonly body: UpdateBody | null;
  /** Another order of the causal updates could give another body. */
  readonly readsCausal: boolean;
}

/** With `needsRows`, the edit of a missing row has no body. Throws what `apply` throws. */
export function record(
  service: Service,
  database: StateDatabase,
  history: History,
  update: HistoryUpdate,
  call: UpdateBody,
  needsRows: boolean,
): Recorded {
  // The primary has executed exactly the update's dependencies.
  const latest = history
    .filter((_, number) => update.after.has(number))
    .reduce((later, { stamp }) => laterStamp(later, partsOfStamp(stamp).stamp), ZERO_STAMP);
  const writer = { ...partsOfStamp(update.stamp), digest: '' };
  const tried = new TriedUpdate(new TrialState(database, latest), writer, true);
  const body = loggedBody(service, database, update, call, needsRows, tried);
  return { body, readsCausal: tried.readsCausal };
}

function loggedBody(
  service: Service,
  database: StateDatabase,
  { user, id, stamp, ordering, sent, claims = NO_CLAIMS, clockAheadMs = 0 }: HistoryUpdate,
  call: UpdateBody,
  needsRows: boolean,
  tried: TriedUpdate,
): UpdateBody | null {
  const { recording } = service;
  const { operation, args } = call;
  const context = { user, id, stamp, calledAtMs: clockAheadMs + timeOfStamp(stamp) };
  const body = { ...call, ...partsOfStamp(stamp), digest: '' };
  try {
    if (ordering === 'forced' && sent !== undefined) {
      const trial = { claims: JSON.stringify(claims) };
      if (checkInTrial(service, database, { trial, ...body }, tried) !== null) return null;
    }
    return during(context, () => {
      if (ordering === 'forced')
        return decided(recording, database, body, context, needsRows, tried);
      if (!recording.covers(operation))
        return needsRows && recording.missingForCall(database, operation, args, context) !== null
          ? null
          : call;
      const recorded = recording.record(operation, args, context);
      expectFitting(operation, args, recorded.writes);
      if (needsRows && recording.missingFor(database, args, recorded) !== null) return null;
      return { ...body, writes: recorded.writes };
    });
  } catch (error) {
    if (!(error instanceof ReturnedRefusal)) throw error;
    return ordering === 'forced' ? { ...body, decision: encodeRefusal(error) } : null;
  }
}

function decided(
  recording: Service['recording'],
  database: StateDatabase,
  body: UpdateBody,
  context: RunContext,
  needsRows: boolean,
  tried: TriedUpdate,
): UpdateBody | null {
  const { operation, args } = body;
  assert(database.inTrial !== undefined, 'the database cannot undo a trial');
  const decision = database.inTrial(() =>
    recording.decide(
      database,
      operation,
      args,
      { mayCompress: true, ...context },
      [],
      needsRows,
      tried,
    ),
  );
  if (typeof decision !== 'string') return null;
  expectFitting(operation, args, withSharedTexts(decision));
  return { ...body, decision };
}
