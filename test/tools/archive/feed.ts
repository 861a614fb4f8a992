/** Builds records and updates of the change feed. */

import type { Origin, SessionId } from '../../../src/base/ids.js';
import type { FeedRecord, FeedUpdate } from '../../../src/wire/history/batch.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';

/** The update's session is `s` followed by its time. */
export function updateAt(
  physicalMs: number,
  operation = 'write',
  args: Readonly<Record<string, unknown>> = {},
  outcome: Partial<FeedUpdate> = {},
): FeedUpdate {
  const session = `s${physicalMs}` as SessionId;
  const stamp = { physicalMs, logical: 0 };
  const body = { session, n: 1, digest: '0'.repeat(32), stamp, operation, args, user: '' };
  return { body, keys: [], cursor: '', ...outcome };
}

/** `place` is `origin:seq`. `repeatedMs` is the time of an update that an earlier record has delivered. */
export function recordOf(
  place: string,
  times: readonly number[],
  prev: Readonly<Record<string, number>> = {},
  repeatedMs = 0,
): FeedRecord {
  const [origin, seq] = place.split(':');
  return {
    origin: origin as Origin,
    seq: Number(seq),
    prev: VectorTimestamp.of(Object.entries(prev) as [Origin, number][]),
    latestMs: Math.max(repeatedMs, ...times),
    repeatsFromMs: repeatedMs === 0 ? null : Math.min(repeatedMs, ...times),
    updates: times.map((timeMs) => updateAt(timeMs)),
  };
}
