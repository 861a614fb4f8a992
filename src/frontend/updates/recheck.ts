/** Sends a declined update through a quorum read, if it can succeed afterwards (rules N9, N10, A6). */

import { reasonOf } from '../../base/errors.js';
import { afterQuorumRead, type FormAtFrontend, sentFormOf } from '../../log/update-form.js';
import type { Declined } from '../../wire/messages.js';
import { checkAgain } from '../queries/on-query.js';
import { type CheckedUpdate, formOf, type PendingForced, type PendingUpdate } from '../state.js';
import { conclude, type Turn, updatesOf } from '../turn.js';

/** Returns whether it has replaced the request. */
export function rechecks(
  turn: Turn,
  pending: PendingForced | PendingUpdate,
  declined: Declined,
): boolean {
  const [call, ...others] = updatesOf(pending);
  if (call === undefined || others.length > 0 || call.request.repeats !== undefined) return false;
  const form = nextFormOf(turn, call.request, declined);
  if (form === null) return false;
  conclude(turn, pending);
  // Another copy may still be logged, so later errors are those of a retry.
  const request = { ...call.request, attempt: call.request.attempt + 1, form };
  const ordering = pending.kind === 'forced' ? 'forced' : 'causal';
  checkAgain(turn, { ...call, request, ordering, checkKind: 'probe' });
  return true;
}

function nextFormOf(
  { state }: Turn,
  request: CheckedUpdate,
  declined: Declined,
): FormAtFrontend | null {
  const form = formOf(request);
  switch (declined.cause ?? null) {
    case 'causal-read':
      state.readingUpdates.add(request.operation);
      return afterQuorumRead(form);
    case 'missing-row':
      return afterQuorumRead(form);
    // A release has changed the operation's ordering. The probe finds the first attempt in the other log.
    case 'other-ordering':
      return { kind: 'rejected', reason: reasonOf(declined), soFar: sentFormOf(form) };
    case 'rollout':
    case 'home':
    case null:
      return null;
  }
}
