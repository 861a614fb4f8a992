/**
 * The whole state of a replica: the states of its layers, and what it last announced. The driver owns one
 * `ReplicaState`. Only `step` changes it, in place.
 */

import { assert } from '../base/assert.js';
import type { Name } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import type { Random } from '../base/random.js';
import { type KeptOrder, NO_FORCED } from '../log/forced-log.js';
import { type KeptMembership, Membership } from '../log/membership.js';
import { type KeptResults, ResultsTable } from '../log/results-table.js';
import { NOTHING_COMPACTED } from '../log/update-log.js';
import { ZERO_STAMP } from '../timestamp/stamp.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import type { Heartbeat } from '../wire/messages.js';
import { toldEpoch } from './gossip/membership/label.js';
import { assignRoles } from './gossip/branches/roles.js';
import { emptyGossipState, type GossipSnapshot } from './gossip/state.js';
import type { Turn } from './gossip/turn.js';
import type { LinkId } from './interface/events.js';
import type { ReplicaIdentity, ReplicaTuning } from './interface/identity.js';
import { emptyMembersState, MemberPeer, type MembersState } from './members/state.js';
import { ForcedState } from './order/state.js';
import { RESULT_TTL_MS } from './order/timing.js';

export type { ReplicaIdentity, ReplicaTuning } from './interface/identity.js';

export interface ReplicaState extends MembersState {
  nextHeartbeatMs: number;
  /** By this time every link gets a heartbeat, with or without news. */
  heartbeatAllAtMs: number;
  readonly lastHeartbeats: Map<LinkId, Heartbeat>;
  /** The news counter at the last heartbeat. */
  toldNews: number;
  /** The primary and the epoch that this replica last announced. */
  toldPrimary: Name | null;
  toldEpoch: number;
}

export type ReplicaTurn = Turn<ReplicaState>;

/** The part of a snapshot that is the core's; the database is the driver's (rule A14). */
export interface SnapshotState extends GossipSnapshot {
  readonly results: KeptResults;
  /** Null in stored data that know their members by name alone (rule C7). */
  readonly membership: KeptMembership | null;
  /** The forced log as it was; null: the journal has all of it. */
  readonly forced: KeptOrder | null;
}

export const DEFAULT_TUNING: ReplicaTuning = {
  gossip: 'on',
  gossipIntervalMs: 1000,
  gossipPauseMs: 20,
  lazyPauseMs: 100,
  readForMs: 3000,
  maxDowntimeMs: LIMITS.downtimeMs,
  resultTtlMs: RESULT_TTL_MS,
  logLimit: LIMITS.logRecords,
  logBytesLimit: LIMITS.logBytes,
  keepsBacklog: true,
  quotaBytes: LIMITS.quotaBytes,
  recoversPair: false,
  keepsHistory: false,
  trace: false,
};

export const EMPTY_SNAPSHOT: SnapshotState = {
  valueTimestamp: VectorTimestamp.zero,
  executed: [],
  latest: ZERO_STAMP,
  results: { latest: ZERO_STAMP, sessions: [] },
  membership: null,
  forced: null,
  log: NOTHING_COMPACTED,
};

/** Creates an idle replica with an empty log and the state of `snapshot`. */
export function emptyState(
  self: ReplicaIdentity,
  tuning: ReplicaTuning,
  snapshot: SnapshotState,
  random: Random,
): ReplicaState {
  assert(snapshot.membership !== null, 'a start knows its members');
  const membership = new Membership(snapshot.membership);
  const others = membership.configuration.members.filter(({ name }) => name !== self.name);
  const gossipState = emptyGossipState(membership, snapshot);
  const results = new ResultsTable(tuning.resultTtlMs, snapshot.results, gossipState.ids);
  const state: ReplicaState = {
    self,
    tuning,
    gossip: tuning.gossip,
    random,
    ...gossipState,
    forced: new ForcedState(results, snapshot.forced ?? NO_FORCED),
    ...emptyMembersState(),
    peers: new Map(others.map(({ name, address }) => [name, new MemberPeer(name, address)])),
    peerByLink: new Map(),
    membersAndLearners: new Map(),
    statusSinceMs: Number.NEGATIVE_INFINITY,
    nextHeartbeatMs: 0,
    heartbeatAllAtMs: 0,
    lastHeartbeats: new Map(),
    toldNews: 0,
    toldPrimary: null,
    toldEpoch: 0,
  };
  state.toldEpoch = toldEpoch(state);
  assignRoles(state);
  return state;
}
