/** Puts an inspection into rows and words, which the page and the terminal client share. */

import { isReservedOrigin, nameOf, type Origin } from '../../base/ids.js';
import {
  type CallSummary,
  type Counts,
  type Excerpt,
  type InspectedRecord,
  type Inspection,
  type MissingRecords,
  NAMED_OBSTACLES,
  type Obstacle,
} from '../../base/inspection.js';
import { withScreenNames } from '../../base/text/screen-names.js';
import type { ClusterStatus } from '../api.js';
import { operableIn } from './member-notes.js';

export interface InspectionRow {
  readonly title: string;
  readonly counts: Counts;
  /** The counts are dependencies, and these columns exceed the value timestamp. */
  readonly unmet: readonly number[];
  readonly call: string | null;
  readonly status: InspectedRecord['status'] | null;
  /** The status in words, with its reason. */
  readonly note: string | null;
}

export interface InspectionSection {
  /** Null for the replica's own timestamps. */
  readonly heading: string | null;
  readonly rows: readonly InspectionRow[];
}

/** Lists the replicas that the asked front end can look inside: its own branch, or else the members. */
export const inspectableIn = (status: ClusterStatus): string[] =>
  operableIn(status).map(({ name }) => name);

/** Tells two starts of one replica apart. */
const START_LENGTH = 3;

/** A view that knows the order of the starts names them itself. */
export type LabelledInspection = Inspection & { readonly label?: (origin: string) => string };

/** Names an origin `rm-1`, or `rm-1~3fa` if the inspection has several starts of that replica. */
export function labelOf(
  { origins, label }: Pick<LabelledInspection, 'origins' | 'label'>,
  origin: string,
): string {
  if (label !== undefined) return label(origin);
  if (isReservedOrigin(origin as Origin)) return withScreenNames(origin);
  const name = nameOf(origin as Origin);
  const hasTwin = origins.some((other) => other !== origin && nameOf(other as Origin) === name);
  const start = origin.indexOf('~');
  return hasTwin ? name + origin.slice(start, start + 1 + START_LENGTH) : name;
}

/** Gives an inspection these columns. In a new column, the replica and its peers hold the count in `finals`, or nothing. */
export function withColumns(
  inspection: Inspection,
  origins: readonly string[],
  finals?: ReadonlyMap<string, number>,
): Inspection {
  const wide = (counts: Counts, absent?: typeof finals): Counts =>
    origins.map((origin) => counts[inspection.origins.indexOf(origin)] ?? absent?.get(origin) ?? 0);
  const rows = <Row extends { prev: Counts }>({ total, items }: Excerpt<Row>): Excerpt<Row> => ({
    total,
    items: items.map((row) => ({ ...row, prev: wide(row.prev) })),
  });
  return {
    ...inspection,
    origins,
    replicaTimestamp: wide(inspection.replicaTimestamp, finals),
    valueTimestamp: wide(inspection.valueTimestamp, finals),
    table: inspection.table.map((row) => ({ ...row, timestamp: wide(row.timestamp, finals) })),
    requests: rows(inspection.requests),
    early: rows(inspection.early),
    log: rows(inspection.log),
  };
}

export function sectionsOf(inspection: Inspection): InspectionSection[] {
  const { replicaTimestamp, valueTimestamp, table, requests, early, log } = inspection;
  const plain = (title: string, counts: Counts): InspectionRow => ({
    title,
    counts,
    unmet: [],
    call: null,
    status: null,
    note: null,
  });
  const dependent = (
    title: string,
    { prev, call, obstacle }: Pick<InspectedRecord, 'prev' | 'call' | 'obstacle'>,
    status: InspectedRecord['status'],
  ): InspectionRow => ({
    title,
    counts: prev,
    unmet: [...prev.keys()].filter(
      (column) => status === 'waits' && (prev[column] ?? 0) > (valueTimestamp[column] ?? 0),
    ),
    call: call && describeCall(call),
    status,
    note:
      obstacle === null
        ? 'can be discarded at the next snapshot'
        : describeObstacle(inspection, obstacle),
  });
  const recordRow = (record: InspectedRecord): InspectionRow => {
    const row = dependent(
      `${labelOf(inspection, record.origin)}:${record.seq}`,
      record,
      record.status,
    );
    if (row.call === null) return { ...row, call: 'no body yet' };
    return record.isSecond
      ? { ...row, call: `same update as an earlier record: ${row.call}` }
      : row;
  };
  return [
    {
      heading: null,
      rows: [
        plain('replica timestamp', replicaTimestamp),
        plain('value timestamp', valueTimestamp),
      ],
    },
    {
      heading: table.length === 0 ? 'Timestamp table: no peers' : 'Timestamp table',
      rows: table.map(({ name, timestamp }) => plain(name, timestamp)),
    },
    {
      heading: `Waiting requests: ${describeCount(requests, 'first')}`,
      rows: requests.items.map((request) => dependent(request.kind, request, 'waits')),
    },
    ...(early.total === 0
      ? []
      : [
          {
            heading: `Records not in the log yet: ${describeCount(early, 'first')}`,
            rows: early.items.map(recordRow),
          },
        ]),
    { heading: `Update log: ${describeCount(log, 'newest')}`, rows: log.items.map(recordRow) },
  ];
}

/** Returns null if every origin has a column. */
export const omissionNote = ({ omittedOrigins }: Inspection): string | null =>
  omittedOrigins === 0 ? null : `Origins without a column: ${omittedOrigins}`;

function describeCount({ total, items }: Excerpt<unknown>, end: 'first' | 'newest'): string {
  if (total === 0) return 'none';
  return items.length === total
    ? String(total)
    : `${end} ${items.length} of ${total.toLocaleString('en')}`;
}

const describeCall = ({ text, user, more }: CallSummary): string =>
  `${text}${user === '' ? '' : ` by ${user}`}${more === 0 ? '' : `, and ${more} more`}`;

function describeObstacle(inspection: Inspection, obstacle: Obstacle): string {
  switch (obstacle.kind) {
    case 'dependencies': {
      const forms = obstacle.forms.map((ranges) => describeRanges(inspection, ranges));
      return `waits for ${[...new Set(forms)].join(' or ')}`;
    }
    case 'disk':
      return 'waits for the disk';
    case 'body':
      return 'waits for the first record of its update';
    case 'backlog':
      return 'waits for a search of the backlog';
    case 'forced-log':
      return 'waits for the total order';
    case 'peers':
      return `executed; not known to be at ${describeNames(obstacle.names)}`;
    case 'reports':
      return `executed; kept until this replica catches up with ${describeNames(obstacle.names)}`;
    case 'next-reports':
      return `executed; kept until the next report of ${describeNames(obstacle.names)}`;
    case 'branches':
      return 'executed; not known to be at every branch';
    case 'earlier-record':
      return 'executed; kept behind an earlier record';
  }
}

function describeRanges(inspection: Inspection, ranges: readonly MissingRecords[]): string {
  const named = ranges
    .slice(0, NAMED_OBSTACLES)
    .map(
      ({ origin, from, to }) =>
        `${labelOf(inspection, origin)}:${from === to ? to : `${from}..${to}`}`,
    );
  return named.join(', ') + (ranges.length > named.length ? ' and more' : '');
}

function describeNames(names: readonly string[]): string {
  const more = names.length - NAMED_OBSTACLES;
  return names.slice(0, NAMED_OBSTACLES).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
