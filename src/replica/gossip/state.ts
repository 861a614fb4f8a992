/**
 * The state of the gossip layer: the paper's log and timestamps, the peers and what they hold, and the open
 * requests. Higher layers supply the membership and the progress of the forced log.
 *
 * Invariants, for every origin:
 * - I5 `durable <= received` and `value <= received`. For this start's own origin, also `value <= durable`. A local
 *   record is executed, acknowledged and gossiped only once it is durable. A received record is durable at its
 *   sender, and executes at once (rule A2).
 * - The log is causally closed at every length (rule A3).
 */

import { bytesOf, MeasuredMap } from '../../base/bytes.js';
import { NEAR_MS } from '../../base/distance.js';
import { FollowedRequests } from '../../base/followed-requests.js';
import type { MemberId, Name, Origin } from '../../base/ids.js';
import { CausalQueue } from '../../log/causal-queue.js';
import { type ExecutedEntries, ExecutedTable } from '../../log/executed-table.js';
import type { ForcedEntry } from '../../log/forced-log.js';
import { IdArchive, type KeptArchive } from '../../log/id-archive.js';
import { IdTable, type KeptIds } from '../../log/id-table.js';
import { type LastRecord, LastRecords } from '../../log/last-records.js';
import { type KeptStores, StoreTable } from '../../log/store-table.js';
import type { Membership } from '../../log/membership.js';
import {
  bytesOfRecord,
  type LogRecord,
  type TravellingRecord,
  type UpdateBody,
  type UpdateId,
} from '../../log/record.js';
import type { Tip } from '../../wire/messages/forced.js';
import { type KeptLog, UpdateLog } from '../../log/update-log.js';
import { WaitIndex } from '../../log/wait-index.js';
import type { Ballot } from '../../timestamp/ballot.js';
import type { Stamp } from '../../timestamp/stamp.js';
import { TimestampBuilder, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { MemberAddress, Query, ReplicaStatus, Update } from '../../wire/messages.js';
import type { BacklogExtent, LinkId, Offer } from '../interface/events.js';
import type { ReplicaIdentity, ReplicaTuning } from '../interface/identity.js';
import { BranchesState } from './branches/branch-state.js';
import { AMONG_MEMBERS, BranchLink, Stream, Transfers } from './links/link-state.js';

/** What this replica knows of another replica, whether or not that replica is connected. */
export class Peer {
  readonly name: Name;
  /** The peer's advertised address; empty before its first hello. */
  address: string;
  memberId: MemberId | null = null;
  origin: Origin | null = null;
  /** The epoch that the peer last reported; see `Acknowledged.epoch`. */
  epoch = 0;
  /** The peer has proved a branch's credential, so it supplies only its own records (rule M4). */
  hasCredential = false;
  isInOtherZone = false;

  /** `tableTS`: the peer's latest known `replicaTS`. A hello may lower it (rule A11). */
  timestamp = VectorTimestamp.zero;
  /** The peer's first report since this start, or since the peer lost its disk (rule A10). */
  firstHeard: VectorTimestamp | null = null;
  /** The peer's latest reported timestamp that the local state covers. Compaction uses it (rule A13). */
  covered = VectorTimestamp.zero;
  /** A later reported timestamp that the state does not cover yet, or null. */
  uncovered: VectorTimestamp | null = null;
  /** Its last heartbeat asked for no new updates (rule A13). */
  isLogOverflowing = false;
  /** The absent member that keeps the peer's log above its limit, by its last heartbeat. */
  absentLaggard: Name | undefined;

  /** Its wall clock minus this replica's monotonic clock, ms; null without a heartbeat on this connection. */
  wallOffsetMs: number | null = null;
  /** The floor in that heartbeat, whether or not the floor counts yet. */
  toldFloorMs: number | null = null;
  /** The peer creates no record with an older stamp (rule A32). The state covers its earlier records and entries. */
  floorMs = 0;
  /** A reported floor that does not count yet, or null. */
  uncoveredFloor: ReportedFloor | null = null;

  link: LinkId | null = null;
  /** Null until it is measured. */
  roundTripMs: number | null = null;
  /** Numbers the gossip messages across connections. */
  nextSerial = 1;
  policy = AMONG_MEMBERS;
  stream = new Stream();
  transfers = new Transfers();
  branchLink = new BranchLink();

  constructor(name: Name, address: string) {
    this.name = name;
    this.address = address;
  }

  /** Forgets the state of the previous connection. */
  setLink(link: LinkId | null, batchBytes: number | null = null): void {
    this.link = link;
    this.toldFloorMs = null;
    this.stream = new Stream();
    this.transfers = new Transfers(batchBytes);
    this.branchLink = new BranchLink();
  }
}

/** Whether a peer is at another site (rule A20). */
export const isDistant = ({ roundTripMs }: Peer): boolean => (roundTripMs ?? 0) > NEAR_MS;

/** A front end's request with one or more causal updates. */
export interface UpdateRequest {
  readonly link: LinkId;
  readonly request: Update;
  readonly offers: readonly (Offer | null)[];
  readonly wallMs: number;
  readonly deadlineMs: number;
}

/** The answer to an UpdateRequest, which is due once the records in `timestamp` are durable. */
export interface Receipt extends Pick<UpdateRequest, 'link' | 'request' | 'offers'> {
  readonly timestamp: VectorTimestamp;
  /** The indexes of the updates that this replica has not accepted. */
  readonly except: readonly number[];
}

/** A request whose dependencies the state does not cover yet. */
export type WaitingRequest =
  | (UpdateRequest & { readonly kind: 'update' })
  | {
      readonly kind: 'query';
      readonly link: LinkId;
      readonly request: Query;
      readonly deadlineMs: number;
    };

function bytesOfWaiting({ request }: WaitingRequest): number {
  const more: readonly Pick<Query, 'args' | 'caller'>[] =
    (request.kind === 'update' ? request.more : request.calls) ?? [];
  return more.reduce((sum, call) => sum + bytesOfCall(call), bytesOfCall(request));
}

const bytesOfCall = ({ args, caller }: Pick<Query, 'args' | 'caller'>): number =>
  bytesOf(args) + (caller?.claims.length ?? 0);

/** A request's wait for one form of its dependencies. */
export interface Ticket {
  readonly waiting: WaitingRequest;
}

/** Records of one origin that were asked for and have not come. */
export interface OutstandingFetch {
  readonly origin: Origin;
  to: number;
  peer: Name | null;
  tried: Name[];
  askedAtMs: number;
  /** When to ask the near peers again, while `peer` is distant. */
  askNearAtMs: number;
  giveUpAtMs: number;
}

/** An alias whose body has not come: the next record of its origin cannot be stored. */
export interface MissingBody {
  /** The body, by `keyOf`. */
  readonly key: string;
  readonly seq: number;
  readonly sinceMs: number;
}

/**
 * The gossip layer's view of the forced log, which the order layer owns. Timestamps count the forced log as one
 * more origin.
 */
export interface OrderSeen {
  readonly role: string;
  /** Entries executed, and the last view among them. */
  readonly executed: number;
  readonly executedView: Ballot;
  /**
   * The log in memory: its commit number, the floor for new records, and any recovery for which the replica is
   * paused. A paused replica is not counted.
   */
  readonly log: {
    readonly commit: number;
    readonly floorMs: number;
    readonly halted: string;
    readonly mayVote: boolean;
    /** The entries after `base` are in memory. */
    readonly base: number;
    readonly lastUpdate: number;
    bytesUpTo(seq: number): number;
    bytesAfter(seq: number): number;
  };
  /** The log on disk: its last update, committed or not, and whether the replica may have forgotten entries. */
  readonly durable: {
    readonly lnv: Ballot;
    readonly lastUpdate: number;
    readonly commit: number;
    readonly floorMs: number;
    readonly mayVote: boolean;
    slice(from: number, to: number): readonly ForcedEntry[];
  };
  /** The updates in the log that are not executed yet, committed or not. */
  readonly unexecuted: { values(): Iterable<{ readonly body: UpdateBody }> };
  readonly results: {
    readonly horizonMs: number;
    find(id: Pick<UpdateId, 'session' | 'n'>): { readonly digest: string | null } | undefined;
    lastOf(session: UpdateId['session']): number;
  };
}

/** A peer's floor, with the ends of the peer's two logs at that time. */
export interface ReportedFloor {
  readonly floorMs: number;
  readonly past: VectorTimestamp;
  readonly tip: Tip;
}

/** The epoch under which this replica answers (rule C3); see `label.ts`. */
export interface Label {
  /** The epoch of the newest configuration that is durably known to be committed. */
  readonly epoch: number;
  /** A majority has granted this start, so no other process of this identity counts. */
  readonly isStartGranted: boolean;
}

/** The state for compacting the log (rule A13) and for forgetting old sessions (A32). */
export class CompactionState {
  /** The newest durable snapshot reflects the log below this position. */
  savedLength = 0;
  /** The replicas that load a snapshot, and need every later record. */
  joiners: readonly Name[] = [];
  /** Members that kept the log above its limit at the last check, and since when. */
  readonly laggards = new Map<Name, number>();
  lookedAtMs = Number.NEGATIVE_INFINITY;
  /** Sessions and tombstones below this stamp are forgotten, ms. */
  horizonMs = 0;
  /** Neither this replica nor a branch that it has informed has forgotten a stamp from this time on (rule L2). */
  rememberedFromMs = 0;
  /** When to check this replica's floor again. */
  nextFloorMs = Number.NEGATIVE_INFINITY;
  /** The log's length after the resubmission (rule D7); infinite until then, and 0 with nothing to resubmit. */
  resubmittedLength = 0;

  get hasResubmitted(): boolean {
    return Number.isFinite(this.resubmittedLength);
  }
}

/** What the core knows of the records and entries that wait for peers on disk (rule A38). */
interface BacklogState extends BacklogExtent {
  readonly isDiskFull: boolean;
  /** A stable record waits for the event `backlog-searched`. */
  isSearchDue: boolean;
  /** The unused results of the last search. */
  verdicts: Map<string, boolean>;
}

/** Estimates of the time, as offsets from the monotonic clock; see `clocks.ts`. */
export class TimeState {
  /** The median of the members' clocks; null until this start has heard another member. */
  agreedOffsetMs: number | null = null;
  /** Whether this replica's clock agreed with that median at the last heartbeat of a member. */
  isClockConfirmed = false;
  /** The clock of a branch's client, which counts while the branch's own clock is behind its data (rule K10). */
  clientOffsetMs: number | null = null;
  /** Attested by the data at the start, or by a period of probation; null before the first reading. */
  provenOffsetMs: number | null = null;
  /** The current period, and the earliest trusted time in it. */
  probation: { readonly sinceMs: number; offsetMs: number } | null = null;
}

export interface GossipState {
  readonly self: ReplicaIdentity;
  readonly tuning: ReplicaTuning;
  /** If `off`, the replica sends no gossip and peers fetch what they need. Starts as tuned, and can be switched. */
  gossip: 'on' | 'off';
  status: ReplicaStatus;
  /** The artificial delay of each message. Timeouts allow for twice this delay. */
  delayMs: number;
  /** The members and the closed origins. The value is immutable, and is replaced on a change. */
  membership: Membership;
  /** The epoch under which this replica answers. Also replaced on a change. */
  label: Label;
  readonly forced: OrderSeen;
  readonly log: UpdateLog;
  /** What is in the log, durable or not. */
  readonly received: TimestampBuilder;
  /** `replicaTS`. */
  readonly durable: TimestampBuilder;
  /** `valueTS`. */
  readonly value: TimestampBuilder;
  /** The length of the durable part of the log. */
  durableLength: number;
  /** Out-of-order records, which arrived before their dependencies. */
  readonly early: CausalQueue<TravellingRecord>;
  /** Records that wait only for their dependencies to execute. */
  readonly unexecuted: CausalQueue<LogRecord>;
  readonly executed: ExecutedTable;
  readonly stores: StoreTable;
  readonly ids: IdTable;
  readonly archive: IdArchive;
  readonly lastRecords: LastRecords;
  /** The greatest stamp applied. */
  latest: Stamp;
  readonly waiting: WaitIndex<Ticket>;
  /** The waiting requests by link and request id, with a ticket for each form of their dependencies. */
  readonly waitingById: MeasuredMap<string, readonly Ticket[]>;
  /** Requests that wait for any next entry of the forced log. */
  readonly awaitingTip: Set<Ticket>;
  /** Front ends to acknowledge once the record at a position is durable. */
  readonly unacknowledged: Map<number, Receipt[]>;
  readonly frontends: Map<LinkId, MemberAddress & { readonly isAtBranch?: true }>;
  readonly peers: Map<Name, Peer>;
  readonly peerByLink: Map<LinkId, Peer>;
  /** The peers without the branches. */
  readonly membersAndLearners: Map<Name, Peer>;
  readonly fetches: Map<Origin, OutstandingFetch>;
  /** Keyed by origin, because only an origin's next record can be stored. */
  readonly missingBodies: Map<Origin, MissingBody>;
  /** The replicas that got a new local record's body from the front end, by position. Gossip sends them aliases. */
  readonly holders: Map<number, readonly Name[]>;
  /** Records below this position may have one copy, and wait for no batch (rule A48). */
  urgentLength: number;
  /** From this position on, each new update came from a front end that also sent it to `reporter` (rule A48). */
  reported: { readonly reporter: Name | null; readonly from: number };
  /** Until this time a client counts as reading here. */
  readUntilMs: number;
  /** When early records last made progress, or null when there are none. */
  earlySinceMs: number | null;
  /** May be counted among the R of a fresh query (rule A10). */
  counted: boolean;
  /** What the journal held before it was damaged. The directory counts as intact once this is fetched again. */
  mustRecover: VectorTimestamp | null;
  readonly compaction: CompactionState;
  readonly backlog: BacklogState;
  readonly branches: BranchesState;
  /** The requests that the event log follows. */
  readonly inGossipLog: FollowedRequests;
  nextFetchSerial: number;
  nextAntiEntropyMs: number;
  /** The durable length at the last round of anti-entropy: what is newer is still on its way. */
  antiEntropyLength: number;
  /** `replicaTS` at that round. */
  antiEntropyTimestamp: VectorTimestamp;
  /** Until this time, a distant front end counts as sending a large request. */
  receivesUpdateUntilMs: number;
  /** The wall clock minus the monotonic clock, ms; null before the first reading. */
  wallOffsetMs: number | null;
  readonly time: TimeState;
  /** The time of the requested tick. */
  wakeAtMs: number;
}

/** What a replica begins with: what its newest snapshot reflects, and where its log begins. */
export interface GossipSnapshot {
  readonly valueTimestamp: VectorTimestamp;
  readonly executed: ExecutedEntries;
  /** A snapshot of an earlier release lacks these three tables. */
  readonly stores?: KeptStores;
  readonly ids?: KeptIds | undefined;
  readonly archive?: KeptArchive | undefined;
  readonly lastRecords?: readonly LastRecord[];
  readonly latest: Stamp;
  /** The start of the update log. The journal has the rest. */
  readonly log: KeptLog;
}

/** Creates an idle state with only what `snapshot` holds. The caller supplies the peers. */
export function emptyGossipState(
  membership: Membership,
  snapshot: GossipSnapshot,
): Omit<
  GossipState,
  'self' | 'tuning' | 'gossip' | 'forced' | 'peers' | 'peerByLink' | 'membersAndLearners'
> {
  const received = new TimestampBuilder(snapshot.log.collected);
  const durable = new TimestampBuilder(snapshot.log.collected);
  const value = new TimestampBuilder(snapshot.valueTimestamp);
  for (const [origin, final] of membership.dropped) {
    for (const entries of [received, durable, value]) entries.close(origin, final);
  }
  const ids = new IdTable(snapshot);
  return {
    membership,
    label: { epoch: membership.configuration.epoch, isStartGranted: false },
    log: new UpdateLog(snapshot.log),
    received,
    durable,
    value,
    durableLength: snapshot.log.base,
    early: new CausalQueue(received, bytesOfRecord),
    unexecuted: new CausalQueue(value),
    executed: new ExecutedTable(snapshot.executed),
    stores: new StoreTable(snapshot),
    ids,
    // An earlier release has kept no archive.
    archive: new IdArchive(snapshot.archive ?? { sinceMs: ids.completeFromMs, records: [] }),
    lastRecords: new LastRecords(snapshot.lastRecords),
    latest: snapshot.latest,
    waiting: new WaitIndex(),
    waitingById: new MeasuredMap(([ticket]) => (ticket ? bytesOfWaiting(ticket.waiting) : 0)),
    awaitingTip: new Set(),
    unacknowledged: new Map(),
    frontends: new Map(),
    fetches: new Map(),
    missingBodies: new Map(),
    holders: new Map(),
    urgentLength: 0,
    reported: { reporter: null, from: 0 },
    readUntilMs: Number.NEGATIVE_INFINITY,
    earlySinceMs: null,
    counted: false,
    mustRecover: null,
    compaction: new CompactionState(),
    backlog: {
      after: VectorTimestamp.zero,
      upTo: VectorTimestamp.zero,
      isDiskFull: false,
      isSearchDue: false,
      verdicts: new Map(),
    },
    branches: new BranchesState(),
    status: { value: 'ACTIVE', source: 'auto' },
    delayMs: 0,
    inGossipLog: new FollowedRequests(),
    nextFetchSerial: 1,
    nextAntiEntropyMs: 0,
    antiEntropyLength: 0,
    antiEntropyTimestamp: VectorTimestamp.zero,
    receivesUpdateUntilMs: Number.NEGATIVE_INFINITY,
    wallOffsetMs: null,
    time: new TimeState(),
    wakeAtMs: Number.POSITIVE_INFINITY,
  };
}
