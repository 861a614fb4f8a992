/**
 * What the gossip layer knows: the log and the timestamps of the paper, other replicas and what they hold,
 * and the requests in hand. Who the members are and how far the one order of forced updates is it is told.
 *
 * Invariants, for every origin:
 * - I5 `durable <= received` and `value <= received`; this start's own entry of `value` is at most that
 *   of `durable`. A record made here is executed, told and gossiped only once it is durable; one that
 *   came from elsewhere is durable there, and is executed at once (rule A2).
 * - The log is causally closed at every length (rule A3).
 */

import { bytesOf, MeasuredMap } from '../../base/bytes.js';
import { FollowedRequests } from '../../base/followed-requests.js';
import type { MemberId, Name, Origin } from '../../base/ids.js';
import { CausalQueue } from '../../log/causal-queue.js';
import { type ExecutedEntries, ExecutedTable } from '../../log/executed-table.js';
import type { Membership } from '../../log/membership.js';
import {
  bytesOfRecord,
  type LogRecord,
  type TravellingRecord,
  type UpdateBody,
  type UpdateId,
} from '../../log/record.js';
import { type KeptLog, UpdateLog } from '../../log/update-log.js';
import { WaitIndex } from '../../log/wait-index.js';
import type { Ballot } from '../../timestamp/ballot.js';
import type { Stamp } from '../../timestamp/stamp.js';
import { TimestampBuilder, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { MemberAddress, Query, Update } from '../../wire/messages.js';
import type { LinkId } from '../events.js';
import type { ReplicaIdentity, ReplicaTuning } from '../identity.js';

/** Another member, whether or not it can be reached now. */
export interface Peer {
  readonly name: Name;
  link: LinkId | null;
  memberId: MemberId | null;
  origin: Origin | null;
  /** Where it says others reach it; empty before its first hello. */
  address: string;
  /** Its label as of what it said last; see `Acknowledged.epoch`. */
  epoch: number;
  /** Its wall clock minus this replica's monotonic clock, ms; null without a heartbeat on this connection. */
  wallOffsetMs: number | null;
  /** The floor in that heartbeat, whether or not the floor counts yet. */
  toldFloorMs: number | null;
  /** The last of what it told that this state covers: its row for collection (rule A13). */
  covered: VectorTimestamp;
  /** What it told after that and this state did not cover then; null: nothing. */
  uncovered: VectorTimestamp | null;
  /** It makes no record with an older stamp (rule A8), and this state covers those that it has made. */
  floorMs: number;
  /** One that it told with this `replicaTS`, which this state did not cover then; null: none. */
  uncoveredFloor: { readonly floorMs: number; readonly past: VectorTimestamp } | null;
  /** `tableTS`: the latest `replicaTS` known; from each hello, also downwards (rule A11). */
  timestamp: VectorTimestamp;
  /** What it said first since this start, or since it lost its disk (rule A10). */
  firstHeard: VectorTimestamp | null;
  /** Records below this position of the log were sent on this connection, or need not be. */
  sentUpTo: number;
  /** Below this position everything it may lack is sent, above only records of this start. */
  completeUpTo: number;
  /** The gossip message that it has not acknowledged. */
  inFlight: { readonly serial: number; readonly sentAtMs: number } | null;
  /** Its next gossip message may go now or at this time: a pause gathers more records for it. */
  gossipAtMs: number;
  /** It has asked for records lately: until then it gets them without a pause. */
  hurriesUntilMs: number;
  nextSerial: number;
  /** Its gossip that is not acknowledged yet, because too many early records wait. */
  owedSerial: number | null;
  /** Its last heartbeat asked for no new updates (rule A13). */
  isLogOverflowing: boolean;
}

/** A request whose past the state does not cover yet. */
export type WaitingRequest = {
  readonly link: LinkId;
  readonly deadlineMs: number;
} & (
  | {
      readonly kind: 'update';
      readonly request: Update;
      readonly body: UpdateBody;
      readonly overQuota?: string | undefined;
      readonly wallMs: number;
    }
  | { readonly kind: 'query'; readonly request: Query }
);

/** Where a request waits for one form of its past. */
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
  giveUpAtMs: number;
}

/** An alias whose body has not come: the next record of its origin cannot be stored. */
export interface MissingBody {
  /** The update, by `keyOf`. */
  readonly key: string;
  readonly seq: number;
  readonly sinceMs: number;
}

/**
 * How far the one order of forced updates is here. Timestamps count it as one more origin; another layer
 * keeps it, and this one reads no more of it than this.
 */
export interface OrderSeen {
  /** Entries executed, and the last view among them. */
  readonly executed: number;
  readonly executedView: Ballot;
  /**
   * As it is in memory: entries known to be committed; the floor, below which no record is made; and, unless
   * it is empty, for what this replica stands still, so that it speaks for nobody.
   */
  readonly log: {
    readonly commit: number;
    readonly floorMs: number;
    readonly halted: string;
    /** The entries after `base` are in memory. */
    readonly base: number;
    readonly lastUpdate: number;
    bytesAfter(seq: number): number;
  };
  /** As it is on this disk: its last update, committed or not, and whether it may have forgotten any. */
  readonly durable: {
    readonly lnv: Ballot;
    readonly lastUpdate: number;
    readonly floorMs: number;
    readonly mayVote: boolean;
  };
  readonly results: {
    find(id: Pick<UpdateId, 'session' | 'n'>): { readonly digest: string | null } | undefined;
  };
}

/** Under which epoch this replica speaks (rule C3); see `label.ts`. */
export interface Label {
  /** Of the newest configuration that it knows durably to be committed. */
  readonly epoch: number;
  /** A majority has granted this start (rules E). */
  readonly isClaimed: boolean;
}

/** What a replica knows for collecting its log (rule A13) and for forgetting (A8). */
export interface CollectionState {
  /** The newest durable snapshot reflects the log below this position. */
  savedLength: number;
  /** Members that keep the log too long, and since when; as of the last look. */
  readonly laggards: Map<Name, number>;
  lookedAtMs: number;
  /** Sessions and tombstones below this stamp are forgotten, ms. */
  horizonMs: number;
  /** The own floor is looked at again then. */
  nextFloorMs: number;
}

/** Estimates of the time, as offsets from the monotonic clock; see `clocks.ts`. */
export interface TimeState {
  /** The median of the members' clocks; null until this start has heard another member. */
  agreedOffsetMs: number | null;
  /** Attested by the data at the start, or by a period of probation; null before the first reading. */
  provenOffsetMs: number | null;
  /** The current period, and the earliest trusted time in it. */
  probation: { readonly sinceMs: number; offsetMs: number } | null;
}

export interface GossipState {
  readonly self: ReplicaIdentity;
  readonly tuning: ReplicaTuning;
  /** `off`: it sends no gossip, and others fetch what they need. As tuned at first; it can be switched. */
  gossip: 'on' | 'off';
  /** Each message is made to take so much longer: an answer is late only after twice that. */
  delayMs: number;
  /** Who the members are and which origins are closed: a value, which another one replaces. */
  membership: Membership;
  /** Under which epoch this replica speaks: likewise. */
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
  /** Records that came before what they depend on. */
  readonly early: CausalQueue<TravellingRecord>;
  /** Records that may be executed but for what they depend on. */
  readonly unexecuted: CausalQueue<LogRecord>;
  readonly executed: ExecutedTable;
  /** The greatest stamp applied. */
  latest: Stamp;
  readonly waiting: WaitIndex<Ticket>;
  /** The waiting requests by link and request id: a ticket for each form of their past. */
  readonly waitingById: MeasuredMap<string, readonly Ticket[]>;
  /** Those that wait for the next entry of the forced log, whichever it is. */
  readonly awaitingTip: Set<Ticket>;
  /** Front ends to acknowledge once the record at a position is durable. */
  readonly unacknowledged: Map<number, { readonly link: LinkId; readonly requestId: number }[]>;
  readonly frontends: Map<LinkId, MemberAddress>;
  /** Those that are told the greatest stamp applied, with each heartbeat. */
  readonly stampHearers: Set<LinkId>;
  readonly peers: Map<Name, Peer>;
  readonly peerByLink: Map<LinkId, Peer>;
  readonly fetches: Map<Origin, OutstandingFetch>;
  /** By origin: only its next record can be stored, so only that one asks. */
  readonly missingBodies: Map<Origin, MissingBody>;
  /** Who was sent a fresh own record's body by its front end, by position: hints for aliases. */
  readonly holders: Map<number, readonly Name[]>;
  /** When early records last made progress, or null when there are none. */
  earlySinceMs: number | null;
  /** May be counted among the R of a fresh query (rule A10). */
  counted: boolean;
  /** What a damaged journal once held: to be fetched before this directory counts as whole again. */
  mustRecover: VectorTimestamp | null;
  readonly collection: CollectionState;
  /** Those that the gossip log follows. */
  readonly inGossipLog: FollowedRequests;
  nextFetchSerial: number;
  nextAntiEntropyMs: number;
  /** The durable length at the last round of anti-entropy: what is newer is still on its way. */
  antiEntropyLength: number;
  /** The wall clock is so far ahead of the monotonic one, ms; null before it was told. */
  wallOffsetMs: number | null;
  readonly time: TimeState;
  /** The tick asked for. */
  wakeAtMs: number;
}

/** What a replica begins with: what its newest snapshot reflects, and where its log begins. */
export interface GossipSnapshot {
  readonly valueTimestamp: VectorTimestamp;
  readonly executed: ExecutedEntries;
  readonly latest: Stamp;
  /** Where the update log begins whose rest is in the journal. */
  readonly log: KeptLog;
}

/** At rest: nothing in the log but what `snapshot` has; who is there is the caller's to say. */
export function emptyGossipState(
  membership: Membership,
  snapshot: GossipSnapshot,
): Omit<GossipState, 'self' | 'tuning' | 'gossip' | 'forced' | 'peers' | 'peerByLink'> {
  const received = new TimestampBuilder(snapshot.log.collected);
  const durable = new TimestampBuilder(snapshot.log.collected);
  const value = new TimestampBuilder(snapshot.valueTimestamp);
  for (const [origin, final] of membership.dropped) {
    for (const entries of [received, durable, value]) entries.close(origin, final);
  }
  return {
    membership,
    label: { epoch: membership.configuration.epoch, isClaimed: membership.isFixed },
    log: new UpdateLog(snapshot.log),
    received,
    durable,
    value,
    durableLength: snapshot.log.base,
    early: new CausalQueue(received, bytesOfRecord),
    unexecuted: new CausalQueue(value),
    executed: new ExecutedTable(snapshot.executed),
    latest: snapshot.latest,
    waiting: new WaitIndex(),
    waitingById: new MeasuredMap(([ticket]) => bytesOf(ticket?.waiting.request.args)),
    awaitingTip: new Set(),
    unacknowledged: new Map(),
    frontends: new Map(),
    stampHearers: new Set(),
    fetches: new Map(),
    missingBodies: new Map(),
    holders: new Map(),
    earlySinceMs: null,
    counted: false,
    mustRecover: null,
    collection: {
      savedLength: 0,
      laggards: new Map(),
      lookedAtMs: Number.NEGATIVE_INFINITY,
      horizonMs: 0,
      nextFloorMs: Number.NEGATIVE_INFINITY,
    },
    delayMs: 0,
    inGossipLog: new FollowedRequests(),
    nextFetchSerial: 1,
    nextAntiEntropyMs: 0,
    antiEntropyLength: 0,
    wallOffsetMs: null,
    time: { agreedOffsetMs: null, provenOffsetMs: null, probation: null },
    wakeAtMs: Number.POSITIVE_INFINITY,
  };
}

export const unknownPeer = (name: Name, address: string): Peer => ({
  name,
  address,
  epoch: 0,
  wallOffsetMs: null,
  toldFloorMs: null,
  covered: VectorTimestamp.zero,
  uncovered: null,
  floorMs: 0,
  uncoveredFloor: null,
  link: null,
  memberId: null,
  origin: null,
  timestamp: VectorTimestamp.zero,
  firstHeard: null,
  sentUpTo: 0,
  completeUpTo: 0,
  inFlight: null,
  gossipAtMs: 0,
  hurriesUntilMs: 0,
  nextSerial: 1,
  owedSerial: null,
  isLogOverflowing: false,
});
