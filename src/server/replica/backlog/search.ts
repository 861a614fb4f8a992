/** Searches the backlog for the bodies that have executed under given numbers (rules A6, A38). */

import { keyOf, numberOf, type UpdateBody, updatesIn } from '../../../log/record.js';
import { updatesInDoubt } from '../../../replica/questions.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { BacklogSegments, Segment } from './segments.js';

/**
 * Returns for the key of each doubtful update whether the update has executed. It counts as executed unless only
 * other bodies are found under its number.
 */
export async function searchBacklog(
  state: ReplicaState,
  segments: BacklogSegments,
): Promise<Map<string, boolean>> {
  const updates = updatesInDoubt(state);
  const wanted = new Set(updates.map(numberOf));
  const foundKeys = new Set<string>();
  const isInLog = ({ session, n }: UpdateBody): boolean =>
    state.log.withNumber(session, n).some(({ executed }) => executed);
  const foundNumbers = new Set(updates.filter(isInLog).map(numberOf));

  async function search(segment: Segment): Promise<void> {
    for (const { origin, seq, body } of (await segments.read(segment))?.records ?? []) {
      // After a restart, the backlog can be ahead of the state.
      if (seq > state.value.get(origin)) continue;
      for (const update of updatesIn(body)) {
        if (!wanted.has(numberOf(update))) continue;
        foundNumbers.add(numberOf(update));
        foundKeys.add(keyOf(update));
      }
    }
  }

  // All records of an update have one stamp, so a second record costs only these segments.
  const hasStamp = ({ oldestMs, newestMs }: Segment): boolean =>
    updates.some(({ stamp }) => oldestMs <= stamp.physicalMs && stamp.physicalMs <= newestMs);
  const { all } = segments;
  const likely = new Set(all.filter(hasStamp));
  for (const segment of likely) await search(segment);
  for (const segment of all)
    if (foundNumbers.size < wanted.size && !likely.has(segment)) await search(segment);

  const hasExecuted = (update: UpdateBody): boolean =>
    foundKeys.has(keyOf(update)) || !foundNumbers.has(numberOf(update));
  return new Map(updates.map((update) => [keyOf(update), hasExecuted(update)]));
}
