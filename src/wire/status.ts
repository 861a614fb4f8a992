/** The types of a `status-report`: what a replica sends to a front end, and what the front end sends to a client. */

import type { JobsReport } from '../base/jobs.js';
import type { BranchReport, BranchStatus, PeerLag } from '../base/peer-lag.js';
import type { MemberAddress, StatusValue } from './messages.js';
import type { SecondBody } from '../base/text/second-bodies.js';

type PlainTimestamp = Readonly<Record<string, number>>;

/** The versions of a process. They are absent if no reachable process knows them. */
export interface ProcessVersions {
  /** The version of hearsay, or null if it is unknown. */
  readonly hearsayVersion?: string | null;
  /** The `version` of the service. A member that cannot be reached shows what it ran last. */
  readonly serviceVersion?: number;
  /** Differs if the service's version, operations or arguments differ. */
  readonly serviceDigest?: string | null;
  /** The highest protocol version that the process speaks. */
  readonly protocol?: number | null;
}

export interface MemberStatus extends ProcessVersions {
  readonly name: string;
  /** Member id, origin, process id and so on are null while the member cannot be reached. */
  readonly id: string | null;
  readonly origin: string | null;
  readonly address: string;
  readonly pid: number | null;
  readonly status: { readonly value: StatusValue | 'UNREACHABLE'; readonly source: string };
  /** Present if the front end has no connection to the member, but these other members have one. */
  readonly connectedTo?: readonly string[];
  /** The member's `--zone`, or null. */
  readonly zone?: string | null;
  /** The round trip from the front end that answered; null if it is not measured. */
  readonly roundTripMs?: number | null;
  /** The round trips from this member to its connected peers, by name. */
  readonly peerRoundTripsMs?: Readonly<Record<string, number | null>>;
  readonly replicaTS: PlainTimestamp | null;
  readonly valueTS: PlainTimestamp | null;
  /** The final counts of the latest starts that have left all timestamps, oldest first. Absent if there are none. */
  readonly finishedStarts?: PlainTimestamp;
  /** Null unless it was asked for: it reads the whole state. */
  readonly stateHash: string | null;
  readonly logRecords: number | null;
  /** Records that some member holds and this member lacks. */
  readonly lagRecords: number | null;
  /** How far each other member is behind this member. Absent if the member is unreachable. */
  readonly peerLags?: readonly PeerLag[];
  /** The updates that this member keeps on disk for other members. Absent in the same cases. */
  readonly backlog?: { readonly bytes: number; readonly isDamaged: boolean };
  /** Causal updates whose `apply` failed at this member, and that wait for a retry or a discard. */
  readonly failedUpdates?: number | null;
  /** Absent if the member is unreachable. */
  readonly secondBodies?: SecondBodiesReport;
  /** The values that this member keeps for another build of the service. Null or absent if there are none. */
  readonly spare?: SpareReport | null;
  /** The `unique` lists that stored rows break. Absent in the same cases. */
  readonly duplicates?: readonly DuplicatesReport[];
  /** The references that stored rows break. Absent in the same cases. */
  readonly orphans?: readonly OrphansReport[];
  /** The jobs that need an operator. Absent at a branch, and if the service has no scheduled work. */
  readonly jobs?: JobsReport;
  /** The digest of the service's own files. Null or absent if it is unknown. */
  readonly serviceBuild?: string | null;
  /** Null if the replica keeps no history. While `isCopying`, a peer may have older history that this replica lacks. */
  readonly history?: {
    readonly sinceMs: number;
    readonly bytes: number;
    readonly isCopying: boolean;
  } | null;
  /** Present if the member's service has a file column. */
  readonly files?: FilesReport;
  /** The member's `--quota`, and the size of its state. Absent if it has no quota. */
  readonly quota?: { readonly bytes: number; readonly usedBytes: number };
  /** The member's data disk; null if unknown. At the level `full` the member refuses updates that add data. */
  readonly disk?: {
    readonly level: 'ok' | 'low' | 'full';
    readonly freeBytes: number;
    readonly sizeBytes: number;
    readonly reserveBytes: number;
  } | null;
  /** The replica counts for fresh queries; false while it catches up after its start. */
  readonly counted: boolean | null;
  /** How far the member's clock is ahead of the median of all members' clocks; null if it hears no other member. */
  readonly clockAheadMs: number | null;
  /** If not 0, the member hears no other member, and the time that it trusts is so many ms before its own clock. */
  readonly clockDoubtedMs?: number;
  /** If above 0, new causal updates end as EXPIRED here: the oldest write time it accepts is so many ms ahead. */
  readonly floorAheadMs?: number;
  /** How far the latest write time in its data is ahead of the clocks, ms; 0 up to a minute. */
  readonly stampsAheadMs?: number;
  /** The primary orders forced updates. Only `ClusterStatus.branch` has the role `branch`. */
  readonly role: 'primary' | 'backup' | 'branch' | null;
  /** The latest view that the member knows, or null. */
  readonly view: { readonly n: number; readonly owner: string } | null;
  /** False while the member may have forgotten an earlier vote. */
  readonly mayVote: boolean | null;
  /** The member's current epoch; 0 while it is a learner. */
  readonly epoch: number | null;
  /** False for a replica that has a member's name but a new disk, until it replaces that member. */
  readonly isMember?: boolean;
  /** Describes what a membership change waits for here; null if nothing. */
  readonly waitsFor: string | null;
  /**
   * Members that had another state after the same updates, at the latest comparison. This field and the
   * following ones are absent if the member cannot be reached.
   */
  readonly differsFrom?: readonly string[];
  /** For some of those members, the possible causes: another build, time zone or locale. */
  readonly divergenceCauses?: Readonly<Record<string, string>>;
  /** Replicas that were retired in their absence, and whose updates are not merged yet. */
  readonly awaited?: readonly string[];
  /** The branches whose release keeps the cluster from a higher version, which all members can run. */
  readonly clusterVersionHeldBy?: readonly string[];
  /** Updates that the replica could not save when it last rejoined. Updates that shared a record count as one. */
  readonly lostUpdates?: number;
  /** After `hearsay restore --refill`: how long the cluster still takes the updates of the earlier cluster's branches. */
  readonly refillsForMs?: number;
  /** Updates that returned too late to merge, and wait here for `hearsay unsettled`. */
  readonly unsettledUpdates?: number;
  /** The replica is retired, and serves its site alone until its next identity has caught up. */
  readonly standsIn?: boolean;
  /** Members at equal positions must have equal state hashes. */
  readonly statePosition?: string;
  /** The member from which this replica is about to be rebuilt, or null. */
  readonly rebuildsFrom?: string | null;
  /** Why the member cannot stop service code that exceeds its limits, or null if it can. */
  readonly limitsOff?: string | null;
  /** The member's processor and Node.js, with checksums of how they round. Null for a built-in service. */
  readonly arithmetic?: string | null;
  /** Why the service may compute other last digits here than at a peer, or than before a replay. */
  readonly mathWarnings?: readonly string[];
  /** The columns to which another member gives another key position, type or default (rule N18). */
  readonly tableConflicts?: readonly string[];
  /** The queries that run in this member's readers. */
  readonly longQueries?: readonly LongQueryStatus[];
}

export interface LongQueryStatus {
  /** `REPLICA:NUMBER`, for `hearsay stop-query`. */
  readonly id: string;
  readonly operation: string;
  readonly runningMs: number;
}

/** Every client may ask for the status, so only the answer to an administrator's stop names the user. */
export interface StoppedQuery extends LongQueryStatus {
  readonly user: string;
}

/** What a replica reports. The front end adds the lag, the zone and its own round trip. */
export interface MemberReport
  extends Omit<MemberStatus, 'lagRecords' | 'connectedTo' | 'zone' | 'roundTripMs'> {
  /** The voting members, as this replica knows them. */
  readonly members?: readonly (MemberAddress & { readonly id: string | null })[];
  readonly clusterVersion?: number;
  /** Present if the cluster has branches. */
  readonly branches?: readonly BranchReport[];
  /** Only a branch reports why it receives no updates until it is upgraded. */
  readonly outdated?: string | null;
  /** Front ends do not connect to each other, so the replicas report their zones and versions, by name. */
  readonly frontendZones?: Readonly<Record<string, string | null>>;
  readonly frontendVersions?: Readonly<Record<string, ProcessVersions>>;
}

export interface ClusterStatus {
  readonly clusterId: string;
  readonly epoch: number;
  /** The view of the forced log; null while there is none. */
  readonly view: { readonly n: number; readonly owner: string } | null;
  readonly members: readonly MemberStatus[];
  /** The branches, which `members` omits. Absent if there are none, or if no voting member answers. */
  readonly branches?: readonly BranchStatus[];
  /** Present if the front end of a branch answered: the report of that branch, or null if it sent none. */
  readonly branch?:
    | (MemberStatus & {
        /** Why the branch receives no updates until it is upgraded, or null. */
        readonly outdated?: string | null;
      })
    | null;
  /** All known front ends. Only the front end that answered has a process id. */
  readonly frontends: readonly (ProcessVersions & {
    readonly name: string;
    readonly address: string;
    readonly pid: number | null;
    readonly zone?: string | null;
    /** As for a member. Present only for the front end that answered, while its limits are off. */
    readonly limitsOff?: string;
  })[];
}

/** The updates since a replica's start whose ids had already executed with another body (rule A6). */
export interface SecondBodiesReport {
  readonly count: number;
  readonly latest: readonly SecondBody[];
}

/** The files of a member, or the cache of a branch. */
export interface FilesReport {
  readonly count: number;
  readonly bytes: number;
  readonly quotaBytes: number;
  /** Files that rows name, and that the member lacks. Their devices may not have sent them yet. */
  readonly missing: number;
  /** Damaged files that the replica has found since its start. */
  readonly damaged: number;
  /** Requests to the object store that have failed since the start. */
  readonly storeFailures?: number;
  /** The member has not yet asked the other members for all missing files. */
  readonly isCopying: boolean;
  /** Why the member cannot copy, list or delete files. */
  readonly error: string | null;
}

export interface SpareReport {
  /** The first few tables and columns, as `table` or `table.column`. */
  readonly names: readonly string[];
  readonly rows: number;
  /** The count has stopped at `rows`. */
  readonly hasMore: boolean;
}

export interface OrphansReport {
  readonly table: string;
  readonly parent: string;
  readonly rows: number;
  /** Lists those rows. */
  readonly sql: string;
}

export interface DuplicatesReport {
  readonly table: string;
  readonly columns: readonly string[];
  /** How many values occur in more than one row. */
  readonly values: number;
}
