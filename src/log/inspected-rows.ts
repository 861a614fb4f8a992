/** Turns records and timestamps into the rows of an `Inspection`, which all have the same columns. */

import { compareNames, type Origin } from '../base/ids.js';
import {
  type Counts,
  type Excerpt,
  type Findings,
  type InspectedRecord,
  type InspectedRequest,
  type Inspection,
  type Obstacle,
  summarise,
} from '../base/inspection.js';
import { LIMITS } from '../base/limits.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { isAlias, type TravellingRecord, updatesIn } from './record.js';
import type { Holding } from './update-log.js';

export type RecordRow = InspectedRecord<VectorTimestamp>;
export type RequestRow = InspectedRequest<VectorTimestamp>;

export function rowOf(
  record: TravellingRecord,
  status: RecordRow['status'],
  obstacle: Obstacle | null,
  isSecond = isAlias(record),
): RecordRow {
  const { origin, seq, prev } = record;
  const call = isAlias(record) ? null : summarise(updatesIn(record.body));
  return { origin, seq, call, isSecond, prev, status, obstacle };
}

/** Sorts peers, and lists each once. While the members change, a peer counts for both configurations. */
export const byName = <Peer extends { readonly name: string }>(peers: readonly Peer[]): Peer[] =>
  [...new Map(peers.map((peer) => [peer.name, peer])).values()].sort((one, other) =>
    compareNames(one.name, other.name),
  );

interface Origins {
  /** The origins of the current starts. They get a column before their first record. */
  readonly running: readonly Origin[];
  /** The final counts of the origins that have left the timestamps. Their records may still be in the log. */
  readonly dropped: ReadonlyMap<Origin, number>;
  readonly holdingOf: (report: VectorTimestamp) => Holding;
}

/** The views keep the columns of so many origins that have left the timestamps. */
const FINISHED_STARTS = 12;

/** Returns the final counts of the origins that were dropped last, oldest first. */
export const finishedStarts = (dropped: Origins['dropped']): [Origin, number][] =>
  [...dropped].slice(-FINISHED_STARTS);

export function aligned(
  findings: Findings<VectorTimestamp>,
  { running, dropped, holdingOf }: Origins,
): Inspection {
  // Without these columns, equal replicas would differ by the records that their logs still have.
  const finished = finishedStarts(dropped).flatMap(([origin, final]) =>
    final > 0 ? [origin] : [],
  );
  const all = [...new Set([...originsByInterest(running, findings), ...finished])];
  const origins = all.slice(0, LIMITS.inspectedOrigins).sort(compareNames) as Origin[];
  const countsOf = (timestamp: VectorTimestamp): Counts =>
    origins.map((origin) => timestamp.get(origin));
  const heldBy = (report: VectorTimestamp): Counts => {
    const held = holdingOf(report);
    return origins.map(
      (origin) => (held.mayLack?.(origin) ? undefined : dropped.get(origin)) ?? held.get(origin),
    );
  };
  const withCounts = <Row extends RecordRow | RequestRow>({ total, items }: Excerpt<Row>) => ({
    total,
    items: items.map((row) => ({ ...row, prev: countsOf(row.prev) })),
  });
  return {
    name: findings.name,
    origins,
    omittedOrigins: all.length - origins.length,
    replicaTimestamp: heldBy(findings.replicaTimestamp),
    valueTimestamp: heldBy(findings.valueTimestamp),
    table: findings.table.map(({ name, timestamp }) => ({ name, timestamp: heldBy(timestamp) })),
    requests: withCounts(findings.requests),
    early: withCounts(findings.early),
    log: withCounts(findings.log),
  };
}

/** Lists the origins that explain the rows first, because the last origins may be omitted. */
function originsByInterest(
  running: readonly Origin[],
  { requests, early, log, table, replicaTimestamp, valueTimestamp }: Findings<VectorTimestamp>,
): Set<string> {
  const records = [...early.items, ...log.items];
  const rows = [...requests.items, ...records];
  const missing = rows.flatMap(({ obstacle }) =>
    obstacle?.kind === 'dependencies' ? obstacle.forms.flat() : [],
  );
  const origins = new Set([...[...missing, ...records].map(({ origin }) => origin), ...running]);
  const timestamps = [
    ...rows.map(({ prev }) => prev),
    ...[valueTimestamp, replicaTimestamp],
    ...table.map(({ timestamp }) => timestamp),
  ];
  for (const timestamp of timestamps)
    for (let index = 0; index < timestamp.size; index++) origins.add(timestamp.originAt(index));
  return origins;
}
