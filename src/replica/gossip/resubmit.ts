/** Resubmits the updates that only an earlier identity held. They keep their ids, so each executes once (rule D7). */

import { trace } from '../../base/followed-requests.js';
import type { Origin } from '../../base/ids.js';
import {
  type LogRecord,
  numberOf,
  timestampOf,
  type UpdateBody,
  updatesIn,
} from '../../log/record.js';
import type { ReplicaEvent } from '../interface/events.js';
import { resumeRequest } from './resume.js';
import type { GossipState } from './state.js';
import { appendOwn } from './store.js';
import { describeRanges, type Turn } from './turn.js';
import { allWaiting } from './waiting.js';

/**
 * Describes what must happen before these records are resubmitted, or returns null. A resubmitted update depends only
 * on this state, so it would overtake a dependency that a member has reported and this state lacks.
 */
export function resubmissionWaitsFor(
  { membership, value, branches }: GossipState,
  records: readonly LogRecord[],
): string | null {
  const cut = membership.normalise(membership.cut).timestamp;
  const missing = cut
    .missingFrom(value)
    .filter(({ origin, from }) =>
      records.some((record) => timestampOf(record).get(origin) >= from),
    );
  if (missing.length === 0) return null;
  const remedy =
    branches.outdated ??
    'if their holder is away, reconnect it, replace it, or retire it with --force';
  return `the earlier updates ${describeRanges(missing)}; ${remedy}`;
}

/** Whether this replica has an update of an earlier identity, or will get the original record from its peers. */
export function isInCluster(
  state: GossipState,
  origin: Origin,
  seq: number,
  body: UpdateBody,
): boolean {
  const { received, value, executed, ids, log, membership } = state;
  const isCovered = seq <= Math.max(received.get(origin), membership.finalOf(origin) ?? 0);
  const isExecuted = seq <= Math.max(value.get(origin), membership.dropped.get(origin) ?? 0);
  // A copy may have given the position to another update, so the position counts only if the id cannot (rule L6).
  if (isCovered && !(isExecuted && ids.isComplete(body.stamp))) return true;
  return executed.has(body.session, body.n) || log.holding(body).length > 0;
}

export function resubmit(
  turn: Turn,
  { records, hasMore, isRemembered }: Extract<ReplicaEvent, { kind: 'resubmit' }>,
): void {
  const { state } = turn;
  const { received, log, membership, self } = state;
  const tooOld: UpdateBody[] = [];
  // Each update gets a record of its own, because the new cluster may hold or reject some updates of a group.
  const updates = records.flatMap(({ origin, seq, body: all }) =>
    updatesIn(all).map((body) => ({ origin, seq, body })),
  );
  for (const { origin, seq, body } of updates) {
    if (isInCluster(state, origin, seq, body)) continue;
    // The members have kept all sessions and tombstones that an awaited record can meet (rule D10).
    const isOld = isRemembered !== true && body.stamp.physicalMs < state.forced.log.floorMs;
    if (isOld && !membership.awaits(origin, seq)) {
      tooOld.push(body);
      continue;
    }
    const record: LogRecord = {
      origin: self.origin,
      seq: received.get(self.origin) + 1,
      // Each original dependency is in the current state, was resubmitted before, or is lost.
      prev: state.value.value(),
      body,
    };
    appendOwn(turn, record);
    trace(turn, () => ({
      event: `resubmitted ${body.operation}`,
      id: numberOf(body),
      before: record.prev,
    }));
  }
  if (tooOld.length > 0) turn.effects.push({ kind: 'unsettled', bodies: tooOld });
  if (hasMore === true) return;
  state.compaction.resubmittedLength = log.length;
  for (const waiting of allWaiting(turn)) resumeRequest(turn, waiting);
}
