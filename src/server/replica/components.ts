/** Components and settings of a replica's driver. */

import type { ScratchDatabase } from './disk/selected-snapshot.js';
import type { Spool } from '../../base/byte-source.js';
import { FatalError, type HearsayError } from '../../base/errors.js';
import type { MemberId, Name, Origin } from '../../base/ids.js';
import type { Random } from '../../base/random.js';
import { replicasIn } from '../../log/membership.js';
import type { UpdateBody } from '../../log/record.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { DiskSpace } from '../../platform/ports/disk-space.js';
import type { FollowDisturbance } from '../../platform/ports/disturbance.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { SegmentStore } from '../../platform/ports/segment-store.js';
import type { Journal } from '../../platform/ports/journal.js';
import type { MetadataEntry } from '../../platform/ports/replica-storage.js';
import type { Readers } from '../../platform/ports/readers.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { HttpAnswer, KeepConnected, Transport } from '../../platform/ports/transport.js';
import type { Arithmetic, ServiceBuild } from '../../engine/environment/index.js';
import type { Watchdog } from '../../platform/ports/watchdog.js';
import { isBranch, isMember } from '../../replica/questions.js';
import type { ReplicaEffect } from '../../replica/interface/effects.js';
import type { RejoinReason, ReplicaEvent } from '../../replica/interface/events.js';
import type {
  ReplicaIdentity,
  ReplicaState,
  ReplicaTuning,
  SnapshotState,
} from '../../replica/state.js';
import type { Recovered } from '../../replica/step.js';
import type { AddressSource } from '../../platform/runtime/address-book.js';
import type { CoreLoop } from '../../platform/runtime/core-loop.js';
import type { Links } from '../../platform/runtime/links.js';
import type { Service } from '../../engine/service/define.js';
import type { Boot } from '../../wire/messages/membership.js';
import type { Hello, MemberAddress } from '../../wire/messages.js';
import type { ClientClocks } from '../shared/client-clocks.js';
import type { ReplicaFlags } from '../flags.js';
import type { StateLoading } from './disk/recovery.js';
import type { ReplicaMeter } from './meter.js';
import type { ServiceState } from './state/service-state.js';
import type { Metadata } from './metadata.js';
import type { FilesReport } from '../../wire/status.js';
import type { DriverPart } from './parts.js';
import type { UpgradeStage } from '../../wire/messages/hello.js';

export interface ReplicaComponents {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly transport: Transport;
  readonly keepConnected: KeepConnected;
  readonly journal: Journal;
  /** @default the replica keeps no history */
  readonly history?: SegmentStore;
  readonly backlog: SegmentStore;
  readonly database: StateDatabase;
  readonly loading?: StateLoading;
  /** Temporary storage for logs that a joiner needs, the indexes of scopes, and the views of readers. @default in memory */
  readonly newSpool?: () => Spool;
  /** Opens an empty database for the selected rows of an export. @default an export gets all rows */
  readonly openScratch?: () => Promise<ScratchDatabase>;
  /** Returns null if the space is unknown. @default the disk never fills */
  readonly measureDisk?: () => DiskSpace | null;
  readonly service: Service;
  readonly sink: EventSink;
  /** 99th percentile of the event loop's delay since the last call, ms. */
  readonly loopDelayMs: () => number;
  /** Subscribes to faults that the launcher injects. */
  readonly followDisturbance?: FollowDisturbance;
  /** A watchdog that can stop SQLite needs a database with `recovery`. @default service code has no limits */
  readonly watchdog?: Watchdog | undefined;
  /** @default every query runs on the replica's thread */
  readonly readers?: Readers | undefined;
  /** @default the service uses no function that machines round differently */
  readonly arithmetic?: Arithmetic | undefined;
  /** Absent for a built-in service, whose updates have the same effects in every build, time zone and locale. */
  readonly build?: ServiceBuild | undefined;
  /** Absent if the service has no file column. */
  readonly filesPart?: ((context: FilesContext) => FilesPart) | undefined;
  /** Present in `hearsay upgrade`, whose replicas meet only each other (rule N5). */
  readonly upgrade?: {
    readonly stage: UpgradeStage;
    readonly refusalOf: (hello: Hello) => HearsayError | null;
    /** Whether this member takes part. */
    readonly awaits: (name: Name) => boolean;
  };
  /** Absent if metrics are off. */
  readonly meter?: ReplicaMeter;
}

/** The cluster that a replica belongs to. */
export interface ReplicaCluster {
  readonly clusterId: string;
  readonly generation: number;
  /** Replicas to ask for the addresses of unreachable members. */
  readonly seeds: AddressSource;
  /** The addresses in `--members`, or empty. */
  readonly listed: readonly MemberAddress[];
}

/** Why an identity does not fit its cluster. */
export interface Cause {
  readonly reason: RejoinReason;
  readonly message: string;
}

/** An identity is over. */
export interface IdentityEnd {
  readonly reason: Extract<ReplicaEffect, { kind: 'end' }>['reason'];
  /** An operator has removed this replica, and nothing here awaits the cluster or an operator. */
  readonly staysOut: boolean;
  /** The donor, if this replica has left to be rebuilt (rule C6). */
  readonly rebuildsFrom: Name | null;
  /** The first metadata of the next identity. They are read from the ended identity's journal, which closes after that. */
  readonly inheritance: AsyncIterable<MetadataEntry>;
  /** Forced updates that were committed here, and that a later generation does not have. */
  readonly lost: readonly UpdateBody[];
  /** The other replicas that the identity knew. */
  readonly others: readonly MemberAddress[];
}

/** The settings that stay the same for all identities of a replica's process. */
export interface ReplicaSettings extends Partial<ReplicaFlags> {
  /** The replica only dials out, and has no vote (rule K1). @default false */
  readonly branch?: boolean;
  readonly name: Name;
  /** The lowest and highest supported cluster version. */
  readonly versions: readonly [number, number];
  readonly listen: string;
  readonly advertise: string | null;
  readonly pid: number;
  /** The settings of the core. */
  readonly tuning: ReplicaTuning;
  /** Shared with the front end of this process. */
  readonly clientClocks?: ClientClocks | undefined;
  /** Updates executed between two snapshots. @default 50,000 */
  readonly snapshotEvery?: number;
  /** The size of a state from which its donor keeps the log for a joiner (rule A13). @default 1 MiB */
  readonly holdsLogFromBytes?: number;
  /** Lets a simulation move even the first run of a query to a reader (rule A49). @default false */
  readonly slicesAllQueries?: boolean;
  readonly onHttp?: (path: string) => Promise<HttpAnswer | null>;
}

export interface ReplicaInit extends ReplicaSettings {
  readonly memberId: MemberId;
  readonly origin: Origin;
  /** This start of its process, by which peers detect a copy of its disk. */
  readonly boot: Boot;
  readonly cluster: ReplicaCluster;
  /** Set for stored data that may know their first members by name alone. Adds the identities (rule C7). */
  readonly withFounders?: ((stored: Recovered) => Promise<SnapshotState>) | undefined;
  readonly initialHash: string;
  /** The journal has updates of an earlier identity, to resubmit once this identity is a member. */
  readonly resubmits?: boolean;
  /** The donor of a rebuild that an earlier start accepted (rule C6). @default null */
  readonly rebuildsFrom?: MemberId | null;
  /** The stored updates that were too old to resubmit (rule D13). */
  readonly unsettled?: readonly UpdateBody[] | { readonly unreadable: string };
  readonly saveUnsettled?: (updates: readonly UpdateBody[]) => Promise<void>;
  /** The previous identity still accepts updates, which this identity logs before it takes over (rule D12). */
  readonly hasStandIn?: boolean;
  /** An earlier start, or the damage at this start, has ended this identity (rule L1). */
  readonly rejoinNote?: Cause | null;
  /** The latest starts of this directory, this start included (rule L5). @default none */
  readonly starts?: readonly Boot[];
  /** What earlier identities have lost. @default null */
  readonly lossNote?: Metadata<'last-return'> | null;
  /** Called when this identity is over and serves on. Without this callback the identity ends at once. */
  readonly onStandIn?: ((cause: Cause, others: readonly MemberAddress[]) => void) | undefined;
  /** A replica of another cluster came, and was refused, or has answered at an address of this branch. */
  readonly onStranger?: (hello: Hello) => void;
  /** Called after a fatal error has stopped the replica. */
  readonly onHalt: (error: FatalError) => void;
  /** Called after this identity has ended. Only its journal is still open. */
  readonly onEnd?: (end: IdentityEnd) => void;
}

/** The objects that a replica's driver shares with its helpers. */
export interface ReplicaContext extends Omit<ReplicaComponents, 'service' | 'database'> {
  readonly init: ReplicaInit;
  /** The core's state. Helpers read it, and change it only through `loop`. */
  readonly state: ReplicaState;
  readonly service: ServiceState;
  readonly loop: CoreLoop<ReplicaEvent, ReplicaEffect>;
  readonly links: Links;
  /** Halts the replica after a failed write to its data directory. */
  readonly onWriteFailure: (error: unknown) => void;
}

export interface FilesContext extends ReplicaContext {
  readonly database: StateDatabase;
  /** The space on the disk that the rows can spare. */
  readonly spareBytes: () => number;
  /** Whether updates may exist that name a file, and that this replica has not executed. */
  readonly mayLackUpdates: () => boolean;
}

export interface FilesPart extends DriverPart {
  readonly report?: (() => FilesReport) | undefined;
}

export function identityOf(init: ReplicaInit, { membership }: SnapshotState): ReplicaIdentity {
  const { name, memberId, origin, boot, versions, advertise, listen } = init;
  const self = { name, memberId, origin, boot, versions, address: advertise ?? listen };
  // `joins` is ignored once the log makes this replica a member.
  const members = membership === null ? [] : replicasIn(membership.configuration);
  const isReplacing = members.some((member) => member.name === name && member.id !== memberId);
  const kind = init.hasStandIn === true ? 'successor' : 'plain';
  const branch = init.branch === true ? kind : undefined;
  return { ...self, joins: isReplacing ? 'replace' : 'add', branch };
}

/** Throws FatalError if `--branch` contradicts the data. A replica keeps its role for as long as it keeps its data. */
export function expectRole(state: ReplicaState): void {
  const { name, branch } = state.self;
  if (branch === undefined && isBranch(state))
    throw new FatalError(
      `${name} is a branch of its cluster: start it with hearsay serve --branch`,
    );
  if (branch === undefined || !isMember(state)) return;
  const remedy = `start it without --branch, or first run "hearsay retire ${name}" and let it leave`;
  throw new FatalError(`${name} is a voting member of its cluster: ${remedy}`);
}
