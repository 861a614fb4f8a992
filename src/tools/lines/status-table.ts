/** Formats the status of a cluster as a table. */

import { NEAR_MS } from '../../base/distance.js';
import { compareNames } from '../../base/ids.js';
import type { BranchStatus } from '../../base/peer-lag.js';
import type {
  ClusterStatus,
  MemberStatus,
  PlainTimestamp,
  ProcessVersions,
} from '../../client/api.js';
import {
  branchesOfConcern,
  branchSummary,
  concernsOf,
  isUnlinked,
} from '../../client/status/branch-notes.js';
import { timeOf } from '../../client/status/lag-notes.js';
import { replicasOf, roleOf, statusOf } from '../../client/status/member-notes.js';
import {
  BRANCHES_NAMED,
  type Warning,
  type WarningKind,
  warningsOf,
} from '../../client/status/warnings.js';
import { longQueriesIn, longQueryText } from '../../client/status/long-queries.js';
import { printable } from '../../base/text/printable.js';
import { sourceName, withScreenNames } from '../../base/text/screen-names.js';

/** Digits of a state hash that tell equal states from different ones on a screen. */
const HASH_SHOWN = 8;

/** These warnings follow the previous line without an empty line. */
const UNSPACED: readonly WarningKind[] = [
  'heldVersion',
  'majority',
  'absences',
  'clocks',
  'rebuilds',
];

/** The words in which the table differs between a screen and a pipe. */
interface Names {
  readonly inSync: string;
  readonly source: (source: string) => string;
  readonly originOrEpoch: (text: string) => string;
}

const SCREEN_NAMES: Names = {
  inSync: 'IN SYNC',
  source: sourceName,
  originOrEpoch: withScreenNames,
};

/** Scripts parse these words. */
const PARSED_NAMES: Names = { inSync: 'COUNTED', source: String, originOrEpoch: String };

/** One line for the cluster, one for each process, and a summary of the branches. */
export function statusTable(
  service: string,
  status: ClusterStatus,
  listsBranches = false,
  isOnScreen = false,
): string {
  const names = isOnScreen ? SCREEN_NAMES : PARSED_NAMES;
  const { clusterId, epoch, view, members, frontends, branches = [] } = status;
  const replicas = replicasOf(status);
  // A branch without a link gets no list of the branches.
  const isBranch: IsBranch = (name) =>
    isUnlinked(status)
      ? !name.startsWith('!') && !members.some((member) => member.name === name)
      : branches.some((each) => each.name === name);
  const [primaryName = ''] = view?.owner.split('.') ?? [];
  const leaderless = isUnlinked(status) ? ', no link' : ', no primary';
  const primary = view === null ? leaderless : `, view ${view.n} led by ${primaryName}`;
  const rows = [
    [
      'NAME',
      'ROLE',
      'STATUS',
      'PID',
      'ADDRESS',
      'RECORDS',
      'LAG',
      names.inSync,
      'STATE',
      'APPLIED',
    ],
    ...replicas.map((replica) => memberRow(replica, isBranch, names)),
    ...frontends.map(({ name, pid, address }) => [name, 'front end', '', orDash(pid), address]),
  ];
  const lines = [
    `${service}, cluster ${clusterId}, ${names.originOrEpoch(`epoch ${epoch}`)}${primary}`,
    '',
    ...aligned(rows),
    ...siteLines(status),
    ...versionLines(status),
    ...branchLines(branches, listsBranches),
    ...longQueryLines(status),
    ...warningsOf(status).flatMap(warningLines),
  ];
  return lines.map((line) => printable(line)).join('\n');
}

function longQueryLines(status: ClusterStatus): string[] {
  const running = longQueriesIn(status).map(longQueryText);
  if (running.length === 0) return [];
  return ['', `long queries: ${running.join(', ')}; "hearsay stop-query ID" stops one`];
}

/** Lists the zones and the round trips to each member, unless the cluster is one unnamed site. */
function siteLines({ members, frontends }: ClusterStatus): string[] {
  const hasZones = [...members, ...frontends].some(({ zone }) => typeof zone === 'string');
  if (!hasZones && members.every(({ roundTripMs }) => (roundTripMs ?? 0) <= NEAR_MS)) return [];
  const cell = (ms: number | null | undefined): string =>
    typeof ms === 'number' ? `${ms.toFixed(ms < 10 ? 1 : 0)} ms` : '-';
  const rows = [
    ['ROUND TRIP', 'ZONE', ...members.map(({ name }) => name)],
    ...members.map(({ name, zone, peerRoundTripsMs }) => [
      `from ${name}`,
      zone ?? '-',
      ...members.map((peer) => cell(peerRoundTripsMs?.[peer.name])),
    ]),
    // Only the front end that answered has a process id, and has reported its round trips.
    ...frontends.map(({ name, zone, pid }) => [
      `from ${name}`,
      zone ?? '-',
      ...members.map(({ roundTripMs }) => cell(pid === null ? null : roundTripMs)),
    ]),
  ];
  return ['', ...aligned(rows)];
}

/** Lists the processes by the versions that they run. An upgrade is complete when one line of each kind remains. */
function versionLines(status: ClusterStatus): string[] {
  const { members, frontends } = status;
  const processes = [...members, ...frontends];
  if (isUnlinked(status) || processes.every(({ serviceVersion }) => serviceVersion === undefined))
    return [];
  // Scripts find a process by its name, so names are repeated only while they matter.
  const linesOf = (describe: (process: ProcessVersions) => string, all: string): string[] => {
    const groups = new Map<string, string[]>();
    for (const each of processes) {
      const versions = describe(each);
      groups.set(versions, [...(groups.get(versions) ?? []), each.name]);
    }
    return [...groups].map(
      ([versions, names]) => `${versions}: ${groups.size === 1 ? all : names.join(', ')}`,
    );
  };
  // Scripts wait for "all processes" after a service's upgrade, so hearsay's line avoids those words.
  return [
    '',
    ...linesOf(describeHearsay, 'everywhere'),
    ...linesOf(describeService, 'all processes'),
  ];
}

const describeHearsay = ({ hearsayVersion }: ProcessVersions): string =>
  `hearsay ${hearsayVersion ?? 'of unknown version'}`;

function describeService({ serviceVersion, serviceDigest, protocol }: ProcessVersions): string {
  if (serviceVersion === undefined) return 'unknown version';
  const code = serviceDigest?.slice(0, HASH_SHOWN) ?? 'unknown';
  return `service version ${serviceVersion} (${code}), protocol ${protocol ?? '-'}`;
}

function warningLines({ kind, findings, remedies }: Warning): string[] {
  // The table of branches has a column for these findings.
  if (kind === 'branches') return [...remedies];
  return [...(UNSPACED.includes(kind) ? [] : ['']), ...findings, ...remedies];
}

/** Summarizes the branches, and lists those that need attention, or all of them. */
function branchLines(branches: readonly BranchStatus[], listsAll: boolean): string[] {
  if (branches.length === 0) return [];
  const listed = listsAll ? branches : branchesOfConcern(branches).slice(0, BRANCHES_NAMED);
  const rows = listed.map((branch) => [
    branch.name,
    branch.absentSinceMs === null ? 'connected' : `away since ${timeOf(branch.absentSinceMs)}`,
    branch.relay ?? '-',
    String(branch.records),
    orDash(branch.serviceVersion),
    branch.hearsayVersion ?? '-',
    concernsOf(branch),
  ]);
  const hint = listed.length < branches.length ? '; "hearsay status --branches" lists all' : '';
  return [
    '',
    `${branchSummary(branches)}${hint}`,
    ...versionCounts(
      'the service',
      branches.flatMap((each) => each.serviceVersion ?? []),
    ),
    ...versionCounts(
      'releases',
      branches.flatMap((each) => each.hearsayVersion ?? []),
    ),
    ...(rows.length === 0
      ? []
      : aligned([['BRANCH', 'LINK', 'RELAY', 'LAG', 'VERSION', 'HEARSAY', 'NOTE'], ...rows])),
  ];
}

/** Counts the branches by the version that they ran last. */
function versionCounts(what: string, versions: readonly (number | string)[]): string[] {
  const counts = [...new Set(versions)]
    .toSorted((one, other) => `${one}`.localeCompare(`${other}`, 'en', { numeric: true }))
    .map(
      (version) => `${versions.filter((each) => each === version).length} with version ${version}`,
    );
  return counts.length === 0 ? [] : [`${what} at the branches: ${counts.join(', ')}`];
}

type IsBranch = (name: string) => boolean;

function memberRow(member: MemberStatus, isBranch: IsBranch, names: Names): string[] {
  const { name, status, pid, address, logRecords, lagRecords, counted, stateHash, valueTS } =
    member;
  return [
    name,
    roleOf(member),
    status.source === 'auto'
      ? statusOf(member)
      : `${status.value} (${names.source(status.source)})`,
    orDash(pid),
    // No process dials a branch.
    member.role === 'branch' ? '-' : address,
    orDash(logRecords),
    orDash(lagRecords),
    counted === null ? '-' : counted ? 'yes' : 'no',
    stateHash?.slice(0, HASH_SHOWN) ?? '-',
    valueTS === null ? '-' : names.originOrEpoch(shortTimestamp(valueTS, isBranch)),
  ];
}

/** Counts the applied records of each member, over all its starts. All branches share one count. */
function shortTimestamp(timestamp: PlainTimestamp, isBranch: IsBranch): string {
  const counts = new Map<string, number>();
  for (const [origin, count] of Object.entries(timestamp)) {
    const [replica = origin] = origin.split('.');
    const name = isBranch(replica) ? 'branches' : replica;
    counts.set(name, (counts.get(name) ?? 0) + count);
  }
  const entries = [...counts].sort(([one], [other]) => compareNames(one, other));
  return entries.length === 0 ? '-' : entries.map(([name, count]) => `${name}:${count}`).join(' ');
}

const orDash = (value: number | null): string => (value === null ? '-' : String(value));

function aligned(rows: readonly (readonly string[])[]): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [column, cell] of row.entries()) {
      widths[column] = Math.max(widths[column] ?? 0, cell.length);
    }
  }
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
