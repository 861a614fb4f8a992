/**
 * Moves the mark of rule A24 out of an update's arguments while the update travels to a follower of the feed. A reader
 * of release 0.4.0 would show the mark as an argument, but ignores the result of a causal update.
 */

import { bodyOfAll, isAlias, type UpdateBody, updatesIn } from '../../log/record.js';
import { bodyDigest } from '../digest.js';
import { isMarked, RANDOM_MARK, withMark, withoutMark } from '../random-mark.js';
import type { Execution, HistoryEntry } from './entry.js';

export function withHiddenMarks(entry: HistoryEntry): HistoryEntry {
  const { record, executions } = entry;
  if (isAlias(record)) return entry;
  const updates = updatesIn(record.body);
  const isMoved = updates.map(({ args }, at) => executions[at] != null && isMarked(args));
  if (!isMoved.includes(true)) return entry;
  // No encoding has the digests, so they need not follow the arguments.
  const body = bodyOfAll(
    updates.map((update, at) =>
      isMoved[at] ? { ...update, args: withoutMark(update.args) } : update,
    ),
  );
  return {
    ...entry,
    record: { ...record, body },
    executions: executions.map((execution, at) =>
      execution !== null && isMoved[at]
        ? { ...execution, result: execution.result ?? RANDOM_MARK }
        : execution,
    ),
  };
}

/** Returns a causal update as the log has it. */
export function withRestoredMark(update: UpdateBody, { result }: Execution): UpdateBody {
  if (result !== RANDOM_MARK) return update;
  const { operation, user, stamp, session } = update;
  const args = withMark(update.args);
  return { ...update, args, digest: bodyDigest(operation, args, user, stamp, session) };
}
