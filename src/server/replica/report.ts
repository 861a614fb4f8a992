/** The report of a replica for `hearsay status`, and its figures for /metrics. */

import { oldestStampMs } from '../../log/record.js';
import { isReservedOrigin, type Name, nameOf } from '../../base/ids.js';
import { clockAheadMs, stampsAheadMs } from '../../replica/gossip/clocks.js';
import { logBytes } from '../../replica/gossip/compaction.js';
import { floorAheadMs } from '../../replica/gossip/horizon.js';
import { isMember, toldEpoch } from '../../replica/gossip/label.js';
import type { ReplicaState } from '../../replica/state.js';
import type { MissingRange } from '../../timestamp/vector-timestamp.js';
import type { ReplicaStatus } from '../../wire/messages.js';
import type { ReplicaDisk } from './disk/disk.js';
import type { ChangeFeed } from './history/feed.js';
import type { DiskReading } from './disk/disk-reserve.js';
import type { ReplicaContext } from './components.js';
import type { SlowOperations } from '../../engine/limits/slow-operations.js';
import type { PeerVersions } from './peer-versions.js';
import type { StateComparison } from './state/comparison.js';

interface ReportBasis {
  readonly address: string;
  readonly status: ReplicaStatus;
  readonly comparison: StateComparison;
  readonly serviceVersion: number;
  readonly peerVersions: PeerVersions;
  readonly waitsFor: string | null;
  readonly rebuildsFrom: string | null;
  readonly history: ChangeFeed['report'];
  readonly disk: DiskReading | null;
  readonly withHash: boolean;
}

/** This member's entry in `status --json`. The front end adds the lag. */
export function replicaReport(
  { state, service, loop, init, links, watchdog }: ReplicaContext,
  basis: ReportBasis,
): Record<string, unknown> {
  const { address, status } = basis;
  return {
    name: state.self.name,
    id: state.self.memberId,
    origin: state.self.origin,
    address,
    pid: init.pid,
    peerRoundTripsMs: Object.fromEntries(
      [...state.peerByLink.values()].map(({ name, roundTripMs }) => [name, roundTripMs]),
    ),
    frontendZones: Object.fromEntries(
      [...state.frontends].map(([link, { name }]) => [name, links.zoneOf(link)]),
    ),
    frontendVersions: basis.peerVersions.frontends,
    status,
    replicaTS: state.durable.value().toJSON(),
    valueTS: state.value.value().toJSON(),
    stateHash: basis.withHash ? service.hash : null,
    statePosition: basis.comparison.position,
    differsFrom: basis.comparison.members.filter(({ differs }) => differs).map(({ name }) => name),
    serviceVersion: basis.serviceVersion,
    editionDiffersFrom: basis.peerVersions.membersOfOtherEdition,
    rebuildsFrom: basis.rebuildsFrom,
    logRecords: state.log.size,
    history: basis.history,
    failedUpdates: service.failedCount,
    disk: basis.disk,
    limitsOff: watchdog?.whyOff ?? null,
    counted: state.counted,
    clockAheadMs: clockAheadMs(state),
    floorAheadMs: floorAheadMs(state, loop.nowMs()),
    stampsAheadMs: stampsAheadMs(state, loop.nowMs()),
    role: state.forced.role === 'primary' ? 'primary' : 'backup',
    mayVote: state.forced.durable.mayVote,
    epoch: toldEpoch(state),
    isMember: isMember(state),
    members: state.membership.configuration.members,
    awaited: (state.membership.absent ?? []).map(({ id }) => nameOf(id)),
    clusterVersion: state.membership.configuration.version,
    waitsFor: basis.waitsFor,
    view: viewOf(state),
  };
}

/** The view under way here, or null before the first one. */
function viewOf({ forced }: ReplicaState): Record<string, unknown> | null {
  const { n, owner } = forced.log.lnv;
  return owner === null ? null : { n, owner };
}

export type ReplicaFigures = Readonly<ReturnType<typeof replicaFigures>>;

interface FiguresBasis {
  readonly executed: number;
  readonly operations: SlowOperations;
  readonly history: ChangeFeed['report'];
}

/** Reads all figures at one moment. The table in metrics.ts explains each. */
export function replicaFigures(
  { state, service, links, journal, scheduler }: ReplicaContext,
  { writer, donor, reserve }: ReplicaDisk,
  comparison: StateComparison,
  { executed, operations, history }: FiguresBasis,
) {
  return {
    epoch: state.label.epoch,
    snapshotPauseMs: donor.longestPauseMs,
    updatesExecuted: executed,
    failedUpdates: service.failedCount,
    applyErrors: service.failures,
    slowOperations: operations.slow,
    stoppedOperations: operations.stopped,
    logRecords: state.log.size,
    logLimit: state.tuning.logLimit,
    stateBytes: service.usedBytes,
    quotaBytes: state.tuning.quotaBytes,
    disk: reserve.reading,
    history: history && {
      bytes: history.bytes,
      ageMs: Math.max(0, scheduler.wallMs() - history.sinceMs),
    },
    logBytes: logBytes(state),
    logBytesLimit: state.tuning.logBytesLimit,
    waitingRequests: state.waitingById.size,
    forcedEntries: state.forced.log.op,
    forcedHeld: state.forced.log.op - state.forced.log.base,
    forcedCommitted: state.forced.log.commit,
    forcedPending: state.forced.pending.size,
    viewNumber: state.forced.log.view.n,
    isPrimary: state.forced.role === 'primary',
    clockAheadMs: clockAheadMs(state) ?? 0,
    floorAheadMs: floorAheadMs(state, scheduler.monotonicMs()),
    stampsAheadMs: stampsAheadMs(state, scheduler.monotonicMs()),
    earlyRecords: state.early.size,
    outstandingFetches: state.fetches.size,
    fetches: state.nextFetchSerial - 1,
    members: memberLags(state, scheduler.wallMs()),
    comparisons: comparison.members,
    unacknowledgedUpdates: state.unacknowledged.size,
    connections: links.size,
    journalSyncs: journal.statistics.syncs,
    journalBytes: journal.statistics.bytes,
    journalRecords: writer.written.records,
    journalGroups: writer.written.groups,
    journalWaiting: writer.appended - writer.durable,
    framesSent: links.sent.frames,
    messagesSent: links.sent.messages,
    bytesToFrontends: links.sent.bytes.frontend,
    bytesToReplicas: links.sent.bytes.replica,
  };
}

export interface MemberLag {
  readonly name: Name;
  readonly isConnected: boolean;
  /** Records, and entries of the forced log, that are durable here and not known to be there. */
  readonly records: number;
  /** Age of the oldest update among them. */
  readonly seconds: number;
}

/** How far each other member is behind this replica, by its latest heartbeat. */
function memberLags(state: ReplicaState, wallMs: number): MemberLag[] {
  const durable = state.durable.value();
  return state.membership.configuration.members.flatMap(({ name }) => {
    const peer = state.peers.get(name);
    if (peer === undefined) return [];
    const missing = durable.missingFrom(peer.timestamp);
    const records = missing.reduce((sum, { from, to }) => sum + to - from + 1, 0);
    const oldestMs = Math.min(wallMs, ...missing.map((range) => stampMsOf(state, range)));
    const seconds = (wallMs - oldestMs) / 1000;
    return [{ name, isConnected: peer.link !== null, records, seconds }];
  });
}

/** The write time of the first update in a range; Infinity if it was compacted. */
function stampMsOf({ log, forced }: ReplicaState, { origin, from, to }: MissingRange): number {
  if (!isReservedOrigin(origin)) {
    if (!log.contains(origin, from)) return Number.POSITIVE_INFINITY;
    return oldestStampMs(log.heldBy(origin, from).body);
  }
  for (let seq = Math.max(from, forced.log.base + 1); seq <= to; seq++) {
    const entry = forced.log.at(seq);
    if (entry?.kind === 'update') return entry.body.stamp.physicalMs;
  }
  return Number.POSITIVE_INFINITY;
}
