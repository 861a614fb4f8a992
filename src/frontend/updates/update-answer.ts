/** Builds the answer to a causal update from the acknowledgements of its replicas (rule A7). */

import { traceRequest } from '../../base/followed-requests.js';
import { asShown } from '../../compat/stored-errors.js';
import { numberOf } from '../../log/record.js';
import { laterStamp, ZERO_STAMP } from '../../timestamp/stamp.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { isAtBranch } from '../branch.js';
import { holders } from './copies.js';
import { noteWait } from '../lag.js';
import { isExcepted } from './pending-update.js';
import { awaited } from '../routing.js';
import { addToForms, type Copy } from '../queries/sharing.js';
import type { CausalCall, PendingUpdate } from '../state.js';
import { closeCall, conclude, fail, type Turn } from '../turn.js';

/** Answers the updates of a group that have their copies. The group must split if a replica has left some of them out. */
export function answerUpdate(turn: Turn, pending: PendingUpdate): 'ended' | 'open' | 'must-split' {
  const copies = holders(turn, pending);
  // A session's dependencies have two forms, one for the records of each replica in its pair. If either replica
  // fails, the other replica still holds one complete form (A7).
  const [first] = copies;
  if (first === undefined) return 'open';
  for (const { failure } of pending.acknowledged.values()) {
    if (failure === undefined) continue;
    // Not definite: the update may have succeeded at another replica, and an operator may retry it (A19).
    fail(turn, pending, 'REFUSED', asShown(failure), false);
    return 'ended';
  }
  const second = copies.find(([, other]) => !other.timestamp.equals(first[1].timestamp));
  const alone = [first[1].timestamp, first[1].timestamp] as const;
  let hasExceptions = false;
  let isHeldBack = false;
  for (const [index, call] of pending.calls.entries()) {
    if (call.isOver) continue;
    if (isExcepted(pending, index)) {
      hasExceptions = true;
      continue;
    }
    const forms = second === undefined ? alone : formsOf(turn, pending, call, first, second);
    if (forms === null) isHeldBack = true;
    else replyUpdated(turn, call, copies, forms);
  }
  // Waiting for all answers keeps the errors of the excepted updates definite.
  if (hasExceptions && awaited(turn.state, pending, turn.nowMs) === 0) return 'must-split';
  if (hasExceptions || isHeldBack) return 'open';
  for (const name of pending.outstanding.keys()) noteWait(turn, pending, name);
  conclude(turn, pending);
  return 'ended';
}

/** The first form stays complete at a branch, so that a cut blocks no session there (rule K4). */
const formsOf: typeof addToForms = (turn, pending, call, first, second) =>
  isAtBranch(turn.state)
    ? [first[1].timestamp, second[1].timestamp]
    : addToForms(turn, pending, call, first, second);

function replyUpdated(
  turn: Turn,
  call: CausalCall,
  copies: readonly Copy[],
  [timestamp, alternative]: readonly [VectorTimestamp, VectorTimestamp],
): void {
  const { client, request } = call;
  closeCall(turn, call);
  traceRequest(turn, request, () => ({
    event: `update ${request.operation} done`,
    id: numberOf(request),
    from: copies.map(([name]) => name).join(' '),
    before: request.prev,
    after: timestamp,
  }));
  let latest = ZERO_STAMP;
  for (const [, copy] of copies) latest = laterStamp(latest, copy.latest);
  const message = {
    kind: 'updated',
    requestId: request.requestId,
    copies: copies.length,
    timestamp,
    latest,
    result: null,
    ...(alternative === timestamp ? null : { alternative }),
  } as const;
  turn.effects.push({ kind: 'reply', client, message });
}
