/**
 * Computes the target that a fresh answer must reflect (rules A10, B11). The target has the causal updates of the
 * quorum's members, their epoch's cut, and the furthest of their forced logs. A forced update enters a member's
 * timestamp only when the member learns of the commit, which may be after the client's answer. So the target uses
 * the ends of the forced logs instead of the forced part of the timestamps, unless the primary reports what is
 * committed.
 */

import { orderedIn } from '../../log/forced-log.js';
import { compareBallots, isLater, isSameBallot, ZERO_BALLOT } from '../../timestamp/ballot.js';
import { causalPart, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Tip } from '../../wire/messages/forced.js';
import type { Answer } from '../../wire/messages.js';
import type { Report, Target } from '../state.js';

/** The tip that demands nothing of the forced log. */
export const NO_TIP: Tip = { view: ZERO_BALLOT, seq: 0 };

export function mergeOf(reports: readonly Report[]): Target {
  let timestamp = VectorTimestamp.zero;
  let tip = NO_TIP;
  for (const told of reports) {
    timestamp = timestamp.merge(told.timestamp);
    tip = laterTip(tip, told.tip);
  }
  // Entries that the latest primary has not committed were not answered. Waiting for them costs a round trip.
  for (const {
    committed,
    tip: { view },
  } of reports) {
    if (committed !== undefined && isSameBallot(view, tip.view)) tip = { view, seq: committed };
  }
  return { timestamp: causalPart(timestamp), tip };
}

/**
 * Lowers a timestamp by an answer that covers it. An origin with a lower count in the answer was closed since, and
 * counts no further (rule D5).
 */
export function closedSince(asked: VectorTimestamp, answered: VectorTimestamp): VectorTimestamp {
  if (asked.leq(answered)) return asked;
  return VectorTimestamp.of(
    [...asked.entries()].map(([origin, count]) => [origin, Math.min(count, answered.get(origin))]),
  );
}

/** By view, then by entry: the log of a later view has all that was answered in earlier ones. */
const laterTip = (one: Tip, other: Tip): Tip =>
  (compareBallots(one.view, other.view) || one.seq - other.seq) >= 0 ? one : other;

/**
 * Whether an answer reflects the target. The no-op of a later view may replace the tip's entry, which may be
 * discarded.
 */
export function reflects(
  { valueTimestamp, executedView }: Answer,
  { timestamp, tip }: Target,
): boolean {
  if (!timestamp.leq(valueTimestamp)) return false;
  return tip.seq <= orderedIn(valueTimestamp) || isLater(executedView, tip.view);
}
