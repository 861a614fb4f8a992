/**
 * All that a front end knows: who the members are, which replicas can be reached, and the requests under
 * way. It keeps nothing of a client between requests: what a session has seen travels with each request
 * as `prev`, so a client may move to another front end at any time.
 */

import { FollowedRequests } from '../base/followed-requests.js';
import type { MemberId, Name, SessionId } from '../base/ids.js';
import { TimeSlots } from '../base/time-slots.js';
import {
  collectionIn,
  type Configuration,
  copiesIn,
  founded,
  majorityIn,
} from '../log/membership.js';
import { type Stamp, ZERO_STAMP } from '../timestamp/stamp.js';
import { type TimestampBuilder, VectorTimestamp } from '../timestamp/vector-timestamp.js';
import type { ForcedStanding, Tip } from '../wire/forced-messages.js';
import type {
  Acknowledged,
  Answer,
  ClientQuery,
  ClientUpdate,
  Consistency,
  Declined,
  ReplicaStatus,
} from '../wire/messages.js';
import { newPaces, type Paces } from './pace.js';

/** The number that the driver gives a connection; never used twice in a process. */
export type LinkId = number;

export interface FrontendIdentity {
  readonly name: Name;
  /** Names of all members, where they are given once for all; null: replicas tell who they are. */
  readonly members: readonly Name[] | null;
  /** Request ids count up from here, below 2^30: another start counts from elsewhere. */
  readonly firstRequestId: number;
}

export interface FrontendTuning {
  /** Emit `trace` effects. */
  readonly trace: boolean;
}

/** The newest configuration that a replica told. */
export interface KnownConfiguration {
  readonly configuration: Configuration;
  /** Every fresh answer must reflect this as well; null until the configuration is activated (rule C4). */
  cut: VectorTimestamp | null;
}

/** A request to the other members to fetch a replica's records (rule A16). */
export interface Probe {
  readonly requestId: number;
  readonly records: VectorTimestamp;
  readonly startedAtMs: number;
  sendAtMs: number;
}

/** A member, or another replica that is connected. */
export interface Replica {
  readonly name: Name;
  link: LinkId | null;
  memberId: MemberId | null;
  status: ReplicaStatus;
  lastHeardMs: number;
  /** The primary that it hears, itself perhaps, and of which view. */
  primary: ForcedStanding['primary'];
  /** How far its wall clock is ahead of this process's monotonic one; null: it did not say. */
  clockAheadMs: number | null;
  /** The records that it last reported to hold. */
  holds: VectorTimestamp;
  /** The probe under way for records that only this replica holds, and what the next probe must cover. */
  probe: Probe | null;
  toProbe: VectorTimestamp;
}

/** Over which link a replica was asked, and when. */
export interface Asked {
  readonly link: LinkId;
  readonly atMs: number;
}

export interface PendingBase {
  /** Ids under which replicas know it; the last one is that of the present round. */
  readonly requestIds: number[];
  readonly client: LinkId;
  readonly clientRequestId: number;
  /** How many requests it counts for, among those of its connection. */
  readonly weight: number;
  /** The size of its arguments. */
  readonly bytes: number;
  readonly deadlineMs: number;
  /** When one more replica is asked. */
  hedgeAtMs: number;
  /** When those that declined for the time being may be asked again. */
  askAgainAtMs: number;
  /** Replicas asked in this round that have neither answered nor declined. */
  readonly outstanding: Map<Name, Asked>;
  /** Replicas not to be asked again in this round. */
  readonly tried: Set<Name>;
  /** Replicas that did not take the request, with their words. */
  readonly declined: Map<Name, Declined>;
}

/** An update that has passed its check, has none, or `repeats` an executed update (rule A9). */
export type CheckedUpdate = ClientUpdate & { readonly repeats?: string };

interface PendingUpdateBase extends PendingBase {
  readonly request: CheckedUpdate;
  /** The update was sent to a replica, whatever came of that. */
  wasSent: boolean;
  /** The connection to a replica that had it broke: a refusal of the others is not definite. */
  unknown: boolean;
  /** A replica could not tell whether it was executed long ago: no refusal is definite any more. */
  doubtful: boolean;
}

/** A causal update: it is durable where it is acknowledged. */
export interface PendingUpdate extends PendingUpdateBase {
  readonly kind: 'update';
  /** Replicas that hold it durably, with the record. Each is a copy where its label is the present epoch's. */
  readonly acknowledged: Map<Name, Acknowledged>;
  /** Replicas whose acknowledgement does not count are asked again at this time. */
  recountAtMs: number;
  /** Until then the answer to the client waits for them. */
  recountUntilMs: number;
}

/** A forced update: a primary orders it, whoever has executed it answers. */
export interface PendingForced extends PendingUpdateBase {
  readonly kind: 'forced';
}

/** A fresh answer must reflect this. */
export interface Target {
  readonly timestamp: VectorTimestamp;
  readonly tip: Tip;
}

export interface PendingQuery extends PendingBase {
  readonly kind: 'query';
  readonly startedAtMs: number;
  readonly session: SessionId;
  readonly level: Consistency;
  readonly query: Pick<ClientQuery, 'prev' | 'alternative' | 'operation' | 'args' | 'user'>;
  /** The update whose precondition this is; it is sent when the precondition holds. */
  readonly update: ClientUpdate | null;
  readonly ordering: 'causal' | 'forced';
  readonly answers: Map<Name, Answer>;
  /** The logs of members that have told so far, R of them at most. */
  readonly collected: Map<MemberId, Target>;
  /** The merge of R of them: what a fresh answer must reflect. */
  target: Target | null;
  round: 1 | 2;
  roundStartedAtMs: number;
}

export type Pending = PendingUpdate | PendingForced | PendingQuery;

/** Updates of a client's session whose stamps were looked at before they went to replicas; frames may come twice. */
export interface Restamping {
  session: SessionId | null;
  /** Updates up to this number were looked at. */
  lookedAt: number;
  /** Updates up to this number were answered: nobody waits for them. */
  answered: number;
  /** Stamps that were sent back, by the number of the update. */
  readonly sentBack: Map<number, Stamp>;
}

export interface FrontendState {
  readonly self: FrontendIdentity;
  readonly tuning: FrontendTuning;
  /** Null until a replica has told the first one: requests wait for it. */
  known: KnownConfiguration | null;
  readonly replicas: Map<Name, Replica>;
  readonly replicaByLink: Map<LinkId, Replica>;
  /** By each of its request ids. */
  readonly pending: Map<number, Pending>;
  /** When each is looked at again, by its first id; and those to which something has happened in this step. */
  readonly agenda: TimeSlots;
  readonly touched: Pending[];
  /** Weights of the requests under way, by connection. */
  readonly pendingByClient: Map<LinkId, number>;
  /** The size of the arguments of all requests under way. */
  pendingBytes: number;
  /** Requests whose reply waits until a second member holds the records that it names. */
  readonly heldBack: Set<Pending>;
  /** The two forms of the past that each connection's updates were answered with. */
  readonly formsByClient: Map<LinkId, Record<'prev' | 'alternative', TimestampBuilder>>;
  nextRequestId: number;
  /** The greatest stamp that any replica has told of. */
  latest: Stamp;
  /** Clients that can give an update another stamp. */
  readonly restamping: Map<LinkId, Restamping>;
  /** Updates that were sent back, ever. */
  sentBack: number;
  /** Queries answered elsewhere, still to be cancelled: the links by request id. */
  readonly toCancel: Map<number, Set<LinkId>>;
  /** Recent times from sending to acknowledgement or answer, ms; a ring. */
  readonly latenciesMs: number[];
  latencyIndex: number;
  /** How fast requests are answered, by kind. */
  readonly paces: Paces;
  hedgeAfterMs: number;
  /** Those that the gossip log follows. */
  readonly inGossipLog: FollowedRequests;
  wakeAtMs: number;
}

/** Whatever it is time for is done so much later at most. */
const LOOK_LATE_MS = 50;

/** Nobody is asked a second time sooner than this (rules H). */
export const HEDGE_MIN_MS = 150;

/** However slow answers have been lately, somebody else is asked after this long. */
export const HEDGE_MAX_MS = 1000;

/** w: copies that make an update durable. Before a configuration is known, nothing is enough. */
export const copiesWanted = ({ known }: FrontendState): number =>
  known === null ? Number.POSITIVE_INFINITY : copiesIn(known.configuration);

/** R: members whose `replicaTS` together cover every update acknowledged with w copies. */
export const collectionSize = ({ known }: FrontendState): number =>
  known === null ? Number.POSITIVE_INFINITY : collectionIn(known.configuration);

/** In words: how many members a forced operation needs. */
export const majorityWords = ({ known }: FrontendState): string =>
  known === null
    ? 'a majority of the replicas'
    : `${majorityIn(known.configuration)} of ${known.configuration.members.length} replicas`;

/** Its name is that of a member of the present configuration. */
export const isListed = (
  { known }: Pick<FrontendState, 'known'>,
  { name }: { readonly name: Name },
): boolean => known?.configuration.members.some((member) => member.name === name) === true;

/** A member of the present configuration, in person: another disk under its name is not. */
export function isMember(
  { known }: FrontendState,
  { name, memberId }: Pick<Replica, 'name' | 'memberId'>,
): boolean {
  const member = known?.configuration.members.find((each) => each.name === name);
  return member !== undefined && (member.id === null || member.id === memberId);
}

/** The label of an answer is the present epoch's, and its sender is a member of it (rules C). */
export const isOfEpoch = (
  state: FrontendState,
  replica: Replica,
  { epoch }: { readonly epoch: number },
): boolean => epoch === state.known?.configuration.epoch && isMember(state, replica);

export function emptyState(self: FrontendIdentity, tuning: FrontendTuning): FrontendState {
  return {
    self,
    tuning,
    known: self.members === null ? null : givenConfiguration(self.members),
    replicas: new Map(self.members?.map((name) => [name, unknownReplica(name)])),
    replicaByLink: new Map(),
    pending: new Map(),
    agenda: new TimeSlots(LOOK_LATE_MS),
    touched: [],
    heldBack: new Set(),
    formsByClient: new Map(),
    pendingByClient: new Map(),
    pendingBytes: 0,
    // A short whole number for V8 as well, as are those after it: one float changes the form of all messages that have a
    // number there, and each one that comes is put into another form when it is read.
    nextRequestId: self.firstRequestId | 0,
    latest: ZERO_STAMP,
    restamping: new Map(),
    sentBack: 0,
    toCancel: new Map(),
    latenciesMs: [],
    latencyIndex: 0,
    paces: newPaces(),
    hedgeAfterMs: HEDGE_MIN_MS,
    inGossipLog: new FollowedRequests(),
    wakeAtMs: Number.POSITIVE_INFINITY,
  };
}

function givenConfiguration(names: readonly Name[]): KnownConfiguration {
  const members = names.map((name) => ({ name, id: null, address: '' }));
  const { configuration, cut } = founded(members, 1);
  return { configuration, cut };
}

/** A replica of which nothing was heard yet. */
export function unknownReplica(name: Name): Replica {
  return {
    name,
    link: null,
    memberId: null,
    status: { value: 'ACTIVE', source: 'auto' },
    lastHeardMs: Number.NEGATIVE_INFINITY,
    primary: null,
    clockAheadMs: null,
    holds: VectorTimestamp.zero,
    probe: null,
    toProbe: VectorTimestamp.zero,
  };
}
