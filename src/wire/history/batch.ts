/** Batches of the change feed. A replica sends whole records, and the reader derives the cursor of each update. */

import { isReservedOrigin, type Origin } from '../../base/ids.js';
import { isAlias, numberOf, type UpdateBody, updatesIn } from '../../log/record.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { fields, flag } from '../fields.js';
import { HEED_REFUSALS } from '../heeded-refusals.js';
import { cursor } from '../messages/history.js';
import { withoutMark } from '../random-mark.js';
import type { Change } from './change.js';
import { shownToConsumers } from './job-changes.js';
import { type Cursor, cursorEnding, readCursor } from './cursor.js';
import {
  decodeAs,
  encodeAs,
  entries,
  type Execution,
  type HistoryEntry,
  SECOND_BODY,
} from './entry.js';

interface BatchBounds {
  /** The cursor that was asked for, or else the start of the history. */
  readonly after: string;
  /** The cursor for the next batch. Equals `after` if the batch has no records. */
  readonly cursor: string;
  /** The replica has nothing more to send yet. */
  readonly isCaughtUp: boolean;
  /** The feed has passed the timestamp that was asked for. */
  readonly isEnd: boolean;
}

export interface SentBatch extends BatchBounds {
  /** The position before the first entry. It may include more second records than `after`. */
  readonly start: string;
  /** An execution is null if the consumer has got that update. */
  readonly entries: readonly HistoryEntry[];
}

export interface FeedUpdate extends Execution {
  readonly body: UpdateBody;
  readonly isSecondBody?: true;
  readonly cursor: string;
}

/** A record, or an update of the forced log. It depends on `prev` and on the earlier records of its origin. */
export interface FeedRecord {
  readonly origin: Origin;
  readonly seq: number;
  readonly prev: VectorTimestamp;
  /** The greatest write time of the record's updates, including those that another record has delivered. */
  readonly latestMs: number;
  /** The least write time of the record's updates, if another record has delivered some of them. */
  readonly repeatsFromMs: number | null;
  /** The updates that no earlier record has delivered. */
  readonly updates: readonly FeedUpdate[];
}

export interface ChangeBatch extends BatchBounds {
  /** The input of `decodeBatch`. */
  readonly bytes: Uint8Array;
  readonly records: readonly FeedRecord[];
}

const batch = fields<SentBatch>({
  after: cursor,
  start: cursor,
  cursor,
  isCaughtUp: flag,
  isEnd: flag,
  entries,
});

export const encodeBatch = (value: SentBatch): Uint8Array => encodeAs(batch, value);

/** Throws HearsayError: VERSION for a newer format, INVALID for other bytes. */
export function decodeBatch(bytes: Uint8Array): ChangeBatch {
  const { start, entries: sent, ...bounds } = decodeAs(batch, bytes);
  const first = readCursor(start);
  let { counts } = first;
  const records = sent.map((entry) => {
    const { origin, seq, prev } = entry.record;
    counts = counts.with(origin, seq);
    const updates = updatesOf(entry, { ...first, counts });
    const hasRepeats = isAlias(entry.record) || entry.executions.includes(null);
    const repeatsFromMs = hasRepeats ? entry.earliestMs : null;
    return { origin, seq, prev, latestMs: entry.latestMs, repeatsFromMs, updates };
  });
  return { ...bounds, bytes, records };
}

/** `end` is the cursor after the whole record. */
function updatesOf({ record, executions }: HistoryEntry, end: Cursor): FeedUpdate[] {
  if (isAlias(record)) return [];
  const skipped: number[] = [];
  for (const [index, execution] of executions.entries())
    if (execution === null) skipped.push(index);
  const last = executions.findLastIndex((execution) => execution !== null);
  const ending =
    executions.length > 1 ? cursorEnding(end, record.origin, skipped) : cursorEnding(end);
  const isForced = isReservedOrigin(record.origin);
  const updates: FeedUpdate[] = [];
  for (const [index, body] of updatesIn(record.body).entries()) {
    const execution = executions[index] ?? null;
    if (execution === null) continue;
    const { keys, error, isGivenUp, answered } = execution;
    // The encoding does not tell the result null from no result.
    const decided: unknown =
      !isForced && Array.isArray(execution.result) ? execution.result[0] : undefined;
    const result: unknown = isForced && error === undefined ? (execution.result ?? null) : decided;
    const text = `${index === last ? 0 : index + 1}${ending}`;
    const update = { body, keys, result, error, isGivenUp, answered, cursor: text };
    const isSecondBody = !isForced && execution.result === SECOND_BODY;
    updates.push(isSecondBody ? { isSecondBody, ...update } : update);
  }
  return updates;
}

export function changesIn({ records }: ChangeBatch): Change[] {
  const changes: Change[] = [];
  for (const { updates } of records)
    for (const update of updates) {
      // No user has caused that update, and it changes no row.
      if (update.body.operation === HEED_REFUSALS) continue;
      const change = shownToConsumers(changeOf(update));
      if (change !== null) changes.push(change);
    }
  return changes;
}

function changeOf({ body, result, error, keys, isSecondBody, cursor: text }: FeedUpdate): Change {
  const { operation, user } = body;
  const [id, args, timeMs] = [numberOf(body), withoutMark(body.args), body.stamp.physicalMs];
  if (error !== undefined) return { id, operation, args, user, timeMs, error, keys, cursor: text };
  // A consumer that acts on the operation must not act twice.
  if (isSecondBody)
    return { id, operation: '!rewrite', args: {}, user, timeMs, isSecondBody, keys, cursor: text };
  if (result !== undefined)
    return { id, operation, args, user, timeMs, result, keys, cursor: text };
  return { id, operation, args, user, timeMs, keys, cursor: text };
}
