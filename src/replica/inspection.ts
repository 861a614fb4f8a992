/** Describes a replica's timestamps, waiting requests and newest records. It asks the rules, and changes nothing. */

import type { Name } from '../base/ids.js';
import { firstOf, type Inspection, lacking, type Obstacle, summarise } from '../base/inspection.js';
import { LIMITS } from '../base/limits.js';
import type { FurtherPast } from '../log/causal-queue.js';
import {
  aligned,
  byName,
  finishedStarts,
  type RecordRow,
  type RequestRow,
  rowOf,
} from '../log/inspected-rows.js';
import type { LogRecord } from '../log/record.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { holdingOf } from './gossip/branches/dropped-origins.js';
import { holdersOf, releasedUpdates } from './gossip/compaction.js';
import { omittedPast } from './gossip/membership/closed-origins.js';
import { formsOf } from './gossip/waiting.js';
import type { ReplicaState } from './state.js';

export function inspect(state: ReplicaState): Inspection {
  const { self, peers, log, early, waitingById, forced } = state;
  const earlyRows = firstOf(early).map((record) =>
    rowOf(record, 'waits', lacking([early.missingBefore(record)], 'body')),
  );
  const running = [self, ...peers.values()].flatMap(({ origin }) => origin ?? []);
  const findings = {
    name: self.name,
    replicaTimestamp: state.durable.value(),
    valueTimestamp: state.value.value(),
    table: byName(holdersOf(state)),
    requests: { total: waitingById.size + forced.pending.size, items: firstOf(requests(state)) },
    early: { total: early.size, items: earlyRows },
    log: { total: log.length - log.base, items: newestRecords(state) },
  };
  const { dropped } = state.membership;
  return aligned(findings, { running, dropped, holdingOf: (report) => holdingOf(state, report) });
}

/**
 * Adds the dropped origins that `prev` omits (rule D9). Only the log shows their order, so an origin counts if all its
 * records precede `position`.
 */
function withDropped(
  { membership, log }: ReplicaState,
  prev: VectorTimestamp,
  position = log.length,
): VectorTimestamp {
  const omitted = finishedStarts(membership.dropped).filter(
    ([origin, final]) =>
      final > 0 &&
      prev.get(origin) === 0 &&
      log.countBefore(origin, position) === log.countBefore(origin, log.length),
  );
  return prev.merge(VectorTimestamp.of(omitted));
}

function* requests(state: ReplicaState): Generator<RequestRow> {
  const needs = (request: Parameters<typeof formsOf>[1]): Pick<RequestRow, 'prev' | 'obstacle'> => {
    const forms = formsOf({ state }, request);
    const missing = forms.map((form) => form.missingFrom(state.value));
    return { prev: withDropped(state, forms[0]), obstacle: lacking(missing, 'forced-log') };
  };
  for (const [ticket] of state.waitingById.values()) {
    const request = ticket?.waiting.request;
    if (request?.kind === 'query') {
      const calls = request.calls ?? [request];
      const kind = calls[0]?.precondition ? 'check' : 'query';
      yield { kind, call: summarise(calls), ...needs(request) };
    } else if (request !== undefined) {
      const calls = [request, ...(request.more ?? [])];
      yield { kind: 'update', call: summarise(calls), ...needs(request) };
    }
  }
  for (const pending of state.forced.pending.values())
    yield { kind: 'forced update', call: summarise([pending.body]), ...needs(pending) };
}

function newestRecords(state: ReplicaState): RecordRow[] {
  const { self, log, value, unexecuted } = state;
  const released = releasedUpdates(state);
  const holders = byName(holdersOf(state));
  const without = (report: 'timestamp' | 'covered'): ((position: number) => Name[]) => {
    const holdings = holders.map((peer) => [peer.name, holdingOf(state, peer[report])] as const);
    return (at) => holdings.flatMap(([name, held]) => (log.isCovered(at, held) ? [] : [name]));
  };
  const [unreported, uncounted] = [without('timestamp'), without('covered')];

  const whyKept = (position: number): Obstacle => {
    const [peers, reports] = [unreported(position), uncounted(position)];
    if (peers.length > 0) return { kind: 'peers', names: peers };
    if (reports.length === 0) return { kind: 'earlier-record' };
    if (self.branch !== undefined) return { kind: 'branches' };
    const names = reports.filter((name) => state.peers.get(name)?.timestamp.leq(value) !== true);
    return names.length > 0 ? { kind: 'reports', names } : { kind: 'next-reports', names: reports };
  };

  const omitted: FurtherPast<LogRecord> = (record, origin) => omittedPast(state, record, origin);
  const length = Math.min(log.length - log.base, LIMITS.inspectedRows);
  return Array.from({ length }, (_, age) => {
    const position = log.length - 1 - age;
    const record = log.at(position);
    const [first] = log.heldAt(position).positions;
    const isSecond = first !== position;
    const shown = { ...record, prev: withDropped(state, record.prev, first) };
    if (position < released) return rowOf(shown, 'discardable', null, isSecond);
    if (record.seq <= value.get(record.origin))
      return rowOf(shown, 'executed', whyKept(position), isSecond);
    // A local record enters the queue once it is durable. A stable record stays there only for a search of the backlog.
    const obstacle: Obstacle = unexecuted.has(record.origin, record.seq)
      ? lacking([unexecuted.missingBefore(record, omitted)], 'backlog')
      : { kind: 'disk' };
    return rowOf(shown, 'waits', obstacle, isSecond);
  });
}
