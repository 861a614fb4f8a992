/** Chooses the records or entries that move to the backlog next (rule A38). */

import { LIMITS } from '../../../base/limits.js';
import type { LogRecord } from '../../../log/record.js';
import { fullnessBetween, releasedEntries, releasedUpdates } from '../../../replica/questions.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { BacklogContents } from '../../../wire/backlog.js';

/** A segment is read as a whole, so it takes at most this share of the log's limits. */
const SEGMENT_SHARE = 0.25;

/** Returns null unless the part of the logs that only waits for peers exceeds `keptShare` of a limit. */
export function nextSegment(state: ReplicaState, keptShare: number): BacklogContents | null {
  const { log, forced, value, durableLength } = state;
  const from = { length: releasedUpdates(state), forced: releasedEntries(state) };
  // Timestamps count only updates, so no peer could report a later entry.
  const lastEntry = forced.log.lastUpdateUpTo(Math.min(forced.executed, forced.durable.commit));
  const to = {
    length: Math.max(from.length, Math.min(log.firstUncovered(value), durableLength)),
    forced: Math.max(from.forced, lastEntry),
  };
  if (fullnessBetween(state, from, to) <= keptShare) return null;
  const ofRecords = fullnessBetween(state, from, { length: to.length, forced: from.forced });
  const ofEntries = fullnessBetween(state, from, { length: from.length, forced: to.forced });
  return ofRecords >= ofEntries
    ? { records: recordsIn(state, from.length, to.length), entries: [] }
    : { records: [], entries: entriesIn(state, from.forced, to.forced) };
}

const isFull = ({ tuning }: ReplicaState, updates: number, bytes: number): boolean =>
  updates >= Math.min(LIMITS.backlogSegmentUpdates, SEGMENT_SHARE * tuning.logLimit) ||
  bytes >= Math.min(LIMITS.backlogSegmentBytes, SEGMENT_SHARE * tuning.logBytesLimit);

function recordsIn(state: ReplicaState, from: number, to: number): LogRecord[] {
  const { log, backlog } = state;
  const records: LogRecord[] = [];
  for (let position = from; position < to; position++) {
    const updates = log.sizeFrom(from) - log.sizeFrom(position);
    if (isFull(state, updates, log.bytesBefore(position) - log.bytesBefore(from))) break;
    const record = log.at(position);
    if (record.seq > backlog.upTo.get(record.origin)) records.push(record);
  }
  return records;
}

function entriesIn(state: ReplicaState, after: number, last: number): BacklogContents['entries'] {
  const { log } = state.forced;
  let seq = after + 1;
  while (seq < last && !isFull(state, seq - after, log.bytesUpTo(seq) - log.bytesUpTo(after)))
    seq++;
  return log.slice(after + 1, seq);
}
