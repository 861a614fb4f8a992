/** The report of a replica for `hearsay status`, and its figures for /metrics. */

import { clockAheadMs, stampsAheadMs } from '../../replica/gossip/clocks.js';
import { floorAheadMs } from '../../replica/gossip/horizon.js';
import { logBytes } from '../../replica/gossip/collect.js';
import { isMember, toldEpoch } from '../../replica/gossip/label.js';
import { waitsFor } from '../../replica/members/operators.js';
import type { ReplicaState } from '../../replica/state.js';
import type { ReplicaStatus } from '../../wire/messages.js';
import type { Links } from '../../runtime/links.js';
import { type MemberLag, memberLags } from '../metrics/member-lags.js';
import type { ReplicaComponents } from './replica-components.js';
import type { ReplicaDisk } from './disk/replica-disk.js';
import type { ServiceState } from './state/service-state.js';
import type { MemberComparison, StateComparison } from './state/state-comparison.js';

interface ReportBasis {
  readonly state: ReplicaState;
  readonly address: string;
  readonly pid: number;
  readonly failedUpdates: number;
  readonly nowMs: number;
  readonly status: ReplicaStatus;
  /** Null unless it was asked for: it reads the whole state. */
  readonly stateHash: string | null;
  readonly comparison: StateComparison;
  readonly serviceVersion: number;
  readonly rebuildsFrom: string | null;
  readonly whyNoDonor: string | null;
}

/** A member's part of `status --json`, but for what only others can know of it. */
export function replicaReport(basis: ReportBasis): Record<string, unknown> {
  const { state, address, pid, status, stateHash } = basis;
  return {
    name: state.self.name,
    id: state.self.memberId,
    origin: state.self.origin,
    address,
    pid,
    status,
    replicaTS: state.durable.value().toJSON(),
    valueTS: state.value.value().toJSON(),
    stateHash,
    statePosition: basis.comparison.position,
    differsFrom: basis.comparison.members.filter(({ differs }) => differs).map(({ name }) => name),
    serviceVersion: basis.serviceVersion,
    rebuildsFrom: basis.rebuildsFrom,
    whyNoDonor: basis.whyNoDonor,
    logRecords: state.log.size,
    failedUpdates: basis.failedUpdates,
    counted: state.counted,
    clockAheadMs: clockAheadMs(state),
    floorAheadMs: floorAheadMs(state, basis.nowMs),
    stampsAheadMs: stampsAheadMs(state, basis.nowMs),
    role: state.forced.role === 'primary' ? 'primary' : 'backup',
    mayVote: state.forced.durable.mayVote,
    epoch: toldEpoch(state),
    isMember: isMember(state),
    members: state.membership.configuration.members,
    clusterVersion: state.membership.configuration.version,
    waitsFor: waitsFor({ state }),
    view: viewOf(state),
  };
}

/** The view under way here, or null before the first one. */
function viewOf({ forced }: ReplicaState): Record<string, unknown> | null {
  const { n, owner } = forced.log.lnv;
  return owner === null ? null : { n, owner };
}

export interface ReplicaFigures {
  readonly epoch: number;
  /** The longest that a snapshot for a new replica held up everything else. */
  readonly snapshotPauseMs: number;
  readonly updatesExecuted: number;
  /** Causal updates that are kept as failed. */
  readonly failedUpdates: number;
  /** How often `apply` or `forget` has thrown since the start. */
  readonly applyErrors: number;
  readonly logRecords: number;
  /** The length at which a member that is away is given up. */
  readonly logLimit: number;
  readonly logBytes: number;
  readonly logBytesLimit: number;
  readonly stateBytes: number;
  readonly quotaBytes: number;
  readonly waitingRequests: number;
  readonly forcedEntries: number;
  /** Of those, the ones that were not collected. */
  readonly forcedHeld: number;
  readonly forcedCommitted: number;
  readonly forcedPending: number;
  readonly viewNumber: number;
  readonly isPrimary: boolean;
  readonly clockAheadMs: number;
  readonly floorAheadMs: number;
  readonly stampsAheadMs: number;
  readonly earlyRecords: number;
  readonly outstandingFetches: number;
  /** Questions for missing records since the start. */
  readonly fetches: number;
  readonly members: readonly MemberLag[];
  readonly comparisons: readonly MemberComparison[];
  readonly unacknowledgedUpdates: number;
  readonly connections: number;
  readonly journalSyncs: number;
  readonly journalBytes: number;
  readonly journalRecords: number;
  readonly journalGroups: number;
  /** Not on the disk yet. */
  readonly journalWaiting: number;
  readonly framesSent: number;
  readonly messagesSent: number;
  readonly bytesToFrontends: number;
  readonly bytesToReplicas: number;
}

export function replicaFigures(
  state: ReplicaState,
  executed: number,
  links: Links,
  { journal, scheduler }: Pick<ReplicaComponents, 'journal' | 'scheduler'>,
  { writer, donor }: ReplicaDisk,
  comparison: StateComparison,
  service: ServiceState,
): ReplicaFigures {
  return {
    epoch: state.label.epoch,
    snapshotPauseMs: donor.longestPauseMs,
    updatesExecuted: executed,
    failedUpdates: service.failedCount,
    applyErrors: service.failures,
    logRecords: state.log.size,
    logLimit: state.tuning.logLimit,
    stateBytes: service.usedBytes,
    quotaBytes: state.tuning.quotaBytes,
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
