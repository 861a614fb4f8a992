/**
 * Tracks a session's burst: its open causal updates without a lookup, which travel together and keep their
 * order (rule A27). `resend.ts` sends them again after a setback.
 */

import { LIMITS } from '../../base/limits.js';
import type { SessionEffect } from './events.js';
import type { OpenRequest, SessionState } from './state.js';

/** Whether a further update may follow the open updates. */
export function mayExtendBurst({ burst }: SessionState): boolean {
  const { updates, isStalled, window } = burst;
  return !isStalled && updates.length < window && updates.at(-1)?.sentAtMs != null;
}

export function joinBurst({ burst }: SessionState, open: OpenRequest): void {
  const predecessor = burst.updates.at(-1);
  burst.updates.push(open);
  if (predecessor === undefined) return;
  open.follows = predecessor.identity?.n;
  open.isInBurst = predecessor.isInBurst = true;
}

export function predecessorOf({ burst }: SessionState, open: OpenRequest): OpenRequest | undefined {
  const at = burst.updates.indexOf(open);
  return at > 0 ? burst.updates[at - 1] : undefined;
}

/** Removes a request that has ended, and adds its outcome to `effects` once the earlier updates have ended too. */
export function reportInOrder(
  state: SessionState,
  open: OpenRequest,
  outcome: SessionEffect,
  effects: SessionEffect[],
): void {
  const { burst } = state;
  const predecessor = open.isInBurst ? predecessorOf(state, open) : undefined;
  const waits = predecessor !== undefined && predecessor.deadlineMs <= open.deadlineMs;
  const outcomes = waits ? (predecessor.laterOutcomes ??= []) : effects;
  outcomes.push(outcome);
  if (open.laterOutcomes !== null) for (const later of open.laterOutcomes) outcomes.push(later);
  if (burst.updates[0] === open) burst.updates.shift();
  else if (predecessor !== undefined) burst.updates.splice(burst.updates.indexOf(open), 1);
  if (outcome.kind === 'updated') burst.window = Math.min(burst.window + 1, LIMITS.burstUpdates);
}

/** Notes that an update has reached no replica. Its front end then forwards none of the later updates either. */
export function recallFollowers({ burst }: SessionState, open: OpenRequest): void {
  if (!open.isInBurst || open.isRecalled) return;
  for (const later of burst.updates.slice(burst.updates.indexOf(open) + 1)) {
    later.isRecalled = later.unknownAttempts === 0;
  }
}
