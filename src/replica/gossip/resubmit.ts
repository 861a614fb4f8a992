/** Resubmits the updates that only an earlier identity held. They keep their ids, so each executes once (rule D7). */

import { trace } from '../../base/followed-requests.js';
import { type LogRecord, numberOf, type UpdateBody, updatesIn } from '../../log/record.js';
import { resumeRequest } from './resume.js';
import { appendOwn } from './store.js';
import type { Turn } from './turn.js';
import { allWaiting } from './waiting.js';

export function resubmit(turn: Turn, inherited: readonly LogRecord[], hasMore = false): void {
  const { state } = turn;
  const { received, executed, log, membership, self } = state;
  const tooOld: UpdateBody[] = [];
  // Each update gets a record of its own, because the new cluster may hold or reject some updates of a group.
  const updates = inherited.flatMap(({ origin, seq, body: all }) =>
    updatesIn(all).map((body) => ({ origin, seq, body })),
  );
  for (const { origin, seq, body } of updates) {
    if (seq <= received.get(origin)) continue;
    if (executed.has(body.session, body.n) || log.holding(body).length > 0) continue;
    // The members have kept all sessions and tombstones that an awaited record can meet (rule D10).
    if (body.stamp.physicalMs < state.forced.log.floorMs && !membership.awaits(origin, seq)) {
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
  if (hasMore) return;
  state.compaction.resubmittedLength = log.length;
  for (const waiting of allWaiting(turn)) resumeRequest(turn, waiting);
}
