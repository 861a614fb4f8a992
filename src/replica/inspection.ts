/** Describes a replica's timestamps, waiting requests and newest records. It asks the rules, and changes nothing. */

import { firstOf, type Inspection, lacking, type Obstacle, summarise } from '../base/inspection.js';
import { LIMITS } from '../base/limits.js';
import { aligned, type RecordRow, type RequestRow, rowOf } from '../log/inspected-rows.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { covers } from './gossip/branches.js';
import { heldUpTo, holdersOf, keepsAll, releasedUpdates } from './gossip/compaction.js';
import { formsOf } from './gossip/waiting.js';
import type { ReplicaState } from './state.js';

export function inspect(state: ReplicaState): Inspection {
  const { self, peers, log, early, waitingById, forced } = state;
  const earlyRows = firstOf(early).map((record) =>
    rowOf(record, 'waits', lacking([early.missingBefore(record)], 'body')),
  );
  const running = [self, ...peers.values()].flatMap(({ origin }) => origin ?? []);
  return aligned(running, {
    name: self.name,
    replicaTimestamp: state.durable.value(),
    valueTimestamp: state.value.value(),
    table: holdersOf(state),
    requests: { total: waitingById.size + forced.pending.size, items: firstOf(requests(state)) },
    early: { total: early.size, items: earlyRows },
    log: { total: log.length - log.base, items: newestRecords(state) },
  });
}

function* requests(state: ReplicaState): Generator<RequestRow> {
  const needs = (request: Parameters<typeof formsOf>[1]): Pick<RequestRow, 'prev' | 'obstacle'> => {
    const forms = formsOf({ state }, request);
    const missing = forms.map((form) => form.missingFrom(state.value));
    return { prev: forms[0], obstacle: lacking(missing, 'forced-log') };
  };
  for (const [ticket] of state.waitingById.values()) {
    const request = ticket?.waiting.request;
    if (request?.kind === 'query') {
      const calls = request.calls ?? [request];
      const kind = calls[0]?.precondition ? 'check' : 'query';
      yield { kind, call: summarise(calls), ...needs(request) };
    } else if (request !== undefined)
      yield {
        kind: 'update',
        call: summarise([request, ...(request.more ?? [])]),
        ...needs(request),
      };
  }
  for (const pending of state.forced.pending.values())
    yield { kind: 'forced update', call: summarise([pending.body]), ...needs(pending) };
}

function newestRecords(state: ReplicaState): RecordRow[] {
  const { log, value, unexecuted } = state;
  const released = releasedUpdates(state);
  const holders = holdersOf(state).map((peer) => ({ peer, upTo: heldUpTo(state, peer.covered) }));

  const whyKept = (position: number, record: VectorTimestamp): Obstacle => {
    const behind = holders.filter(({ upTo }) => upTo <= position).map(({ peer }) => peer);
    const without = behind.filter(({ timestamp }) => !covers(state, timestamp, record));
    if (without.length > 0) return { kind: 'peers', names: without.map(({ name }) => name) };
    if (keepsAll(state)) return { kind: 'forming' };
    if (position > released) return { kind: 'earlier-record' };
    return { kind: 'reports', names: behind.map(({ name }) => name) };
  };

  const length = Math.min(log.length - log.base, LIMITS.inspectedRows);
  return Array.from({ length }, (_, age) => {
    const position = log.length - 1 - age;
    const record = log.at(position);
    const isSecond = log.heldAt(position).positions[0] !== position;
    const own = VectorTimestamp.of([[record.origin, record.seq]]);
    if (position < released) return rowOf(record, 'discardable', null, isSecond);
    if (own.leq(value)) return rowOf(record, 'executed', whyKept(position, own), isSecond);
    // A local record enters the queue once it is durable. A stable record stays there only for a search of the backlog.
    const obstacle: Obstacle = unexecuted.has(record.origin, record.seq)
      ? lacking([unexecuted.missingBefore(record)], 'backlog')
      : { kind: 'disk' };
    return rowOf(record, 'waits', obstacle, isSecond);
  });
}
