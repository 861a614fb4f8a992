/** Answers a request for changes from a replica's history. The replica keeps nothing about the consumer. */

import { HearsayError } from '../../../base/errors.js';
import { type Cursor, cursorText, readCursor } from '../../../wire/history/cursor.js';
import type { SentBatch } from '../../../wire/history/batch.js';
import type { Position } from '../../../wire/history/position.js';
import { selectEntries } from './reader.js';
import { TimestampBuilder, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { GetChanges } from '../../../wire/messages/history.js';
import type { ReplicaContext } from '../components.js';
import type { History } from './history.js';
import { isShared } from '../../../replica/questions.js';

export const START_AGAIN = 'start again from a new backup or export, which gives its cursor';

export function textOf(
  { init }: ReplicaContext,
  { positions }: History,
  position: Position,
): string {
  const lastDropped = positions.lastDroppedIn(position);
  return cursorText({ ...position, clusterId: init.cluster.clusterId, lastDropped });
}

/** Returns null if the history lacks updates after the cursor. Rejects with HearsayError. */
export async function readBatch(
  context: ReplicaContext,
  history: History,
  { after, until }: GetChanges,
): Promise<SentBatch | null> {
  const { positions, segments } = history;
  const cursor = after === null ? null : readCursor(after);
  if (cursor !== null) expectUsable(context, history, cursor);
  const target = until === null ? null : targetOf(context, history, until);
  const selection = await selectEntries(
    { segments, positions, isShared: ({ origin, seq }) => isShared(context.state, origin, seq) },
    cursor ?? history.oldest.before,
    cursor?.begun,
  );
  if (selection === null) return null;
  const { entries, isCaughtUp } = selection;
  const counts = new TimestampBuilder(selection.start.counts);
  for (const { record } of entries) counts.advance(record.origin, record.seq);
  const end = positions.shorten({ dropped: selection.start.dropped, counts: counts.value() });
  const start = textOf(context, history, selection.start);
  return {
    after: after ?? start,
    start,
    cursor: entries.length === 0 ? (after ?? start) : textOf(context, history, end),
    entries,
    isCaughtUp,
    isEnd: target !== null && positions.covers(end, target),
  };
}

/** Throws unless this replica has executed all records that the cursor names. */
function expectUsable({ state, init }: ReplicaContext, history: History, cursor: Cursor): void {
  const { positions } = history;
  const { clusterId } = init.cluster;
  if (cursor.clusterId !== clusterId) {
    const cause = `this cursor belongs to another cluster than ${clusterId}, perhaps to the one before a restore`;
    throw new HearsayError('INVALID', `${cause}; ${START_AGAIN}`);
  }
  const { begun, dropped } = cursor;
  const counts = begun === undefined ? cursor.counts : cursor.counts.with(begun.origin, begun.seq);
  const isKnown = dropped <= positions.known;
  const isVoid =
    [...counts].some(([origin, count]) => count > (state.membership.finalOf(origin) ?? count)) ||
    (isKnown && positions.lastDroppedIn(cursor) !== cursor.lastDropped);
  if (isVoid) {
    const cause = 'this cursor includes updates that the cluster has lost with its replicas';
    throw new HearsayError('EXPIRED', `${cause}; ${START_AGAIN}`);
  }
  if (!isKnown || !positions.covers(history.end, { dropped, counts }))
    throw new HearsayError('UNAVAILABLE', `${init.name} has not reached this cursor yet`);
}

/** Completes the timestamp of a fresh query. That timestamp omits the origins that its replica has dropped. */
function targetOf({ state }: ReplicaContext, { end }: History, until: VectorTimestamp): Position {
  const { membership } = state;
  const closed = [...end.counts].filter(
    ([origin]) =>
      membership.finalOf(origin) !== null ||
      (until.get(origin) === 0 && membership.isFrozen(origin)),
  );
  const counts = membership.normalise(until).timestamp.merge(VectorTimestamp.of(closed));
  return { dropped: end.dropped, counts };
}
