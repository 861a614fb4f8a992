/** Merges the replicas' reports into the status of the cluster. */

import { compareNames, type Name } from '../../base/ids.js';
import type { PeerLag } from '../../base/peer-lag.js';
import { ownBranchOf } from '../../frontend/branch.js';
import type { FrontendState } from '../../frontend/state.js';
import type { Watchdog } from '../../platform/ports/watchdog.js';
import type { MemberAddress } from '../../wire/messages.js';
import type {
  ClusterStatus,
  MemberReport,
  MemberStatus,
  ProcessVersions,
} from '../../wire/status.js';
import { mergeBranches } from './branch-status.js';

/** The cluster as it is known without asking. */
export interface ClusterKnown {
  readonly clusterId: string;
  readonly epoch: number;
  readonly members: readonly MemberAddress[];
  readonly frontends: readonly (MemberAddress & { readonly pid: number | null })[];
}

/** What the front end that merges the reports knows by itself. */
export interface Observer {
  readonly state: FrontendState;
  readonly cluster: { readonly known: ClusterKnown };
  /** The versions of this front end or of a member; null if they are unknown. */
  readonly versionsOf: (name: Name) => ProcessVersions | null;
  readonly watchdog?: Pick<Watchdog, 'whyOff'> | undefined;
  /** The zone of this front end. */
  readonly zone?: string | null;
}

type Reports = ReadonlyMap<Name, MemberReport>;

/** Trusts the fields, because only replicas of this cluster send reports. Fields of a later release pass through. */
export const isMemberReport = (value: unknown): value is MemberReport =>
  typeof value === 'object' && value !== null;

/** A member without a report is UNREACHABLE. `asked` has the members to which the front end had a connection. */
export function mergeReports(
  observer: Observer,
  reports: Reports,
  asked: ReadonlySet<Name>,
  wallMs: number,
): ClusterStatus {
  const { clusterId, epoch, members, frontends } = observer.cluster.known;
  const held = heldByAny(reports);
  const statusOf = (name: Name): MemberStatus | null => {
    const report = reports.get(name);
    return report === undefined ? null : reportedStatus(observer, name, report, held);
  };
  const [branch] = ownBranchOf(observer.state);
  const branches = mergeBranches(
    members.map(({ name }) => ({ ...reports.get(name), name })),
    wallMs,
  );
  return {
    clusterId,
    epoch,
    view: latestView(reports),
    ...(branch !== undefined && { branch: statusOf(branch) }),
    ...(branches.length > 0 && { branches }),
    members: members
      .toSorted((one, other) => compareNames(one.name, other.name))
      .map(
        (member) =>
          statusOf(member.name) ??
          // A member that has just died keeps its connections for a while, also the one to this front end.
          unreachable(
            observer,
            member,
            asked.has(member.name) ? [] : peersOf(member.name, reports),
          ),
      ),
    frontends: frontends.map((frontend) => ({
      ...frontend,
      ...(frontend.name === observer.state.self.name
        ? ownDetails(observer)
        : reportedDetails(frontend.name, reports)),
    })),
  };
}

function reportedStatus(
  { state, versionsOf }: Observer,
  name: Name,
  report: MemberReport,
  held: ReadonlyMap<string, number>,
): MemberStatus {
  const { frontendZones: _, frontendVersions: __, ...shown } = report;
  const replica = state.replicas.get(name);
  let lagRecords = 0;
  for (const [origin, count] of held) lagRecords += count - (report.replicaTS?.[origin] ?? 0);
  return {
    failedUpdates: null,
    history: null,
    ...shown,
    zone: replica?.zone ?? null,
    roundTripMs: replica?.roundTripMs ?? null,
    // Clients take a member without `serviceVersion` for a release that cannot be rebuilt.
    ...('serviceVersion' in report ? versionsOf(name) : null),
    lagRecords,
  };
}

function unreachable(
  { state, versionsOf }: Observer,
  { name, address }: MemberAddress,
  connectedTo: readonly Name[],
): MemberStatus {
  return {
    name,
    id: null,
    origin: null,
    address,
    pid: null,
    status: { value: 'UNREACHABLE', source: 'auto' },
    replicaTS: null,
    valueTS: null,
    stateHash: null,
    logRecords: null,
    lagRecords: null,
    history: null,
    failedUpdates: null,
    counted: null,
    clockAheadMs: null,
    role: null,
    mayVote: null,
    view: null,
    epoch: null,
    waitsFor: null,
    zone: state.replicas.get(name)?.zone ?? null,
    roundTripMs: null,
    ...versionsOf(name),
    ...(connectedTo.length > 0 && { connectedTo }),
  };
}

/** Counts, for each origin, the records that at least one replica holds. */
function heldByAny(reports: Reports): Map<string, number> {
  const held = new Map<string, number>();
  for (const { replicaTS } of reports.values()) {
    for (const [origin, count] of Object.entries(replicaTS ?? {})) {
      held.set(origin, Math.max(held.get(origin) ?? 0, count));
    }
  }
  return held;
}

/** Returns the replicas that report a connection to a member. */
function peersOf(member: Name, reports: Reports): Name[] {
  const isConnected = ({ name, absentSinceMs }: PeerLag): boolean =>
    name === member && absentSinceMs === null;
  return [...reports]
    .filter(([, { peerLags = [] }]) => peerLags.some(isConnected))
    .map(([name]) => name)
    .toSorted(compareNames);
}

type FrontendDetails = Omit<ClusterStatus['frontends'][number], 'name' | 'address' | 'pid'>;

function ownDetails(observer: Observer): FrontendDetails {
  const { state, zone = null, versionsOf, watchdog } = observer;
  const limitsOff = watchdog?.whyOff ?? null;
  return {
    zone,
    ...versionsOf(state.self.name),
    ...(limitsOff !== null && { limitsOff }),
  };
}

/** Returns the zone and the versions of another front end, as the replicas report them. */
function reportedDetails(name: Name, reports: Reports): FrontendDetails {
  const all = [...reports.values()];
  const [zone = null] = all.flatMap(({ frontendZones }) => frontendZones?.[name] ?? []);
  const [versions] = all.flatMap(({ frontendVersions }) => frontendVersions?.[name] ?? []);
  return { zone, ...versions };
}

/** The primary's view, or null. If two replicas claim to be primary, the later view counts. */
function latestView(reports: Reports): ClusterStatus['view'] {
  const views = [...reports.values()].flatMap(({ role, view }) =>
    role === 'primary' ? (view ?? []) : [],
  );
  return views.toSorted((one, other) => other.n - one.n)[0] ?? null;
}
