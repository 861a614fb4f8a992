/**
 * Recognizes updates whose first record has moved to the backlog (rule A38). The executed table knows only their
 * numbers, and another body under such a number must still execute (A6). So the driver looks the digest up on disk.
 */

import { keyOf, type LogRecord, type UpdateBody, updatesIn } from '../../../log/record.js';
import type { GossipState } from '../state.js';

/** Whether the number of an update has executed, but the log does not show that this body has. */
const isInDoubt = ({ executed, log }: GossipState, update: UpdateBody): boolean =>
  executed.has(update.session, update.n) && !log.holding(update).some((held) => held.executed);

/** Whether a stable record must wait for a search of the backlog. If so, requests the search. */
export function awaitsSearch(state: GossipState, { origin, seq, body }: LogRecord): boolean {
  const { backlog, log, self } = state;
  // A replica creates records only for numbers that it has not executed.
  if (backlog.upTo.size === 0 || origin === self.origin) return false;
  if (log.heldBy(origin, seq).executed) return false;
  const isOpen = updatesIn(body).some(
    (update) => isInDoubt(state, update) && !backlog.verdicts.has(keyOf(update)),
  );
  if (isOpen) backlog.isSearchDue = true;
  return isOpen;
}

/** Returns the doubtful updates of all unexecuted records, so that one search serves them all. */
export function updatesInDoubt(state: GossipState): UpdateBody[] {
  const { log, value } = state;
  const updates: UpdateBody[] = [];
  for (let position = log.firstUncovered(value); position < log.length; position++) {
    const { body, executed } = log.heldAt(position);
    if (!executed) updates.push(...updatesIn(body).filter((update) => isInDoubt(state, update)));
  }
  return updates;
}

export function onSearched(state: GossipState, verdicts: ReadonlyMap<string, boolean>): void {
  const { backlog, unexecuted } = state;
  backlog.verdicts = new Map(verdicts);
  backlog.isSearchDue = false;
  for (const origin of unexecuted.origins()) unexecuted.retry(origin);
}

/** Returns whether a search found that the update has executed. A verdict serves once, since the update then has. */
export function takeVerdict({ backlog }: GossipState, update: UpdateBody): boolean | undefined {
  const key = keyOf(update);
  const verdict = backlog.verdicts.get(key);
  backlog.verdicts.delete(key);
  return verdict;
}
