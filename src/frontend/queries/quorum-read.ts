/**
 * Decides which answers are fresh (rule A10). R members of the current epoch report what they hold. Their reports and
 * all that was acknowledged before that epoch (rule C4) form the target. An answer that reflects the target is fresh.
 */

import type { Answer, Collected } from '../../wire/messages.js';
import { mayBlockReplicas } from './long-queries.js';
import { awaited, isSilent } from '../routing.js';
import type { Given } from './sharing.js';
import { isOfEpoch, type PendingQuery, type Replica, readQuorum, type Target } from '../state.js';
import { closedSince, mergeOf, NO_TIP, reflects } from './target.js';
import { isPassedOver } from '../tiers.js';
import { currentId, type Turn } from '../turn.js';

/** A quorum read that found too few members in sync restarts after this long. */
export const QUORUM_READ_AGAIN_MS = 300;

/** After this long, or half of its timeout if that is less, `auto` accepts a causal answer. */
export const AUTO_PATIENCE_MS = 1000;

/** Returns the time from which `auto` and `causal` accept any answer. */
export function contentAtMs({ calls: [{ startedAtMs }], deadlineMs }: PendingQuery): number {
  return startedAtMs + Math.min(AUTO_PATIENCE_MS, (deadlineMs - startedAtMs) / 2);
}

/** Whether any answer is good enough by now. */
export const isContent = ({ nowMs }: Turn, pending: PendingQuery): boolean =>
  pending.level === 'causal' || (pending.level === 'auto' && nowMs >= contentAtMs(pending));

/** Adds a member's report to the quorum read, if the report counts and belongs to the current round. */
export function addReport(
  turn: Turn,
  pending: PendingQuery,
  replica: Replica,
  message: Answer | Collected,
): void {
  if (pending.level === 'causal' || pending.target !== null || !message.counted) return;
  if (replica.memberId === null || message.requestId !== currentId(pending)) return;
  if (!isOfEpoch(turn.state, replica, message)) return;
  const { replicaTimestamp: timestamp, tip, committed } = message;
  pending.reports.set(replica.memberId, { timestamp, tip, committed });
  setTarget(turn, pending);
}

/** Sets the target once R members of an activated epoch have reported: their logs, merged with the epoch's cut. */
export function setTarget({ state }: Turn, pending: PendingQuery): void {
  const cut = state.known?.cut ?? null;
  if (cut === null || pending.reports.size < readQuorum(state)) return;
  pending.target ??= mergeOf([...pending.reports.values(), { timestamp: cut, tip: NO_TIP }]);
}

export function freshAnswers(turn: Turn, pending: PendingQuery, target: Target): Given[] {
  const fresh: Given[] = [];
  for (const given of pending.answers) {
    const [name, answer] = given;
    // A replica that was asked for the target has it, though closed origins have left its timestamp.
    if (pending.round === 2 && answer.requestId === currentId(pending)) learnClosed(turn, answer);
    else if (!reflects(answer, target) || isPassedOver(turn, pending, name)) continue;
    fresh.push(given);
  }
  return fresh;
}

/** Lowers the cut by an answer that covers it. An origin with a lower count in the answer is closed (rule D5). */
function learnClosed({ state: { known } }: Turn, { valueTimestamp }: Answer): void {
  if (known !== null && known.cut !== null) known.cut = closedSince(known.cut, valueTimestamp);
}

/**
 * Whether a quorum read found too few members in sync, waits for records that only a silent member holds, or leaves
 * `auto` without an answer to fall back on.
 */
export function isStuck(turn: Turn, pending: PendingQuery): boolean {
  if (pending.level === 'causal' || mayBlockReplicas(turn, pending)) return false;
  if (pending.target === null) return awaited(turn.state, pending, turn.nowMs) === 0;
  if (pending.round === 2 && pending.answers.size === 0 && isContent(turn, pending)) return true;
  for (const replica of turn.state.replicas.values()) {
    if (replica.memberId !== null && pending.reports.has(replica.memberId)) {
      if (replica.link === null || isSilent(replica, turn.nowMs)) return true;
    }
  }
  return false;
}
