/**
 * The replica as a state machine without I/O. `startReplica` builds the state from a data directory's contents.
 * `step(state, event)` changes the state and returns effects. The driver owns time, network, disk and the service's
 * state, so real processes and simulations run the same code.
 */

import { assert } from '../base/assert.js';
import { REPLACE_REPLICA } from '../base/text/damage-remedies.js';
import type { MemberId } from '../base/ids.js';
import type { Random } from '../base/random.js';
import type { ForcedTransition } from '../log/forced-log.js';
import { isAlias, keyOf, type LogRecord, type TravellingRecord } from '../log/record.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import type { ReplicaEffect } from './interface/effects.js';
import type { BacklogExtent, ReplicaEvent } from './interface/events.js';
import { advance, isAboutRecords, resume, route } from './layers.js';
import { restoreForced } from './order/restore.js';
import { writeLog } from './order/write-log.js';
import {
  emptyState,
  type ReplicaIdentity,
  type ReplicaState,
  type ReplicaTuning,
  type ReplicaTurn,
  type SnapshotState,
} from './state.js';

/** The contents of a data directory. */
export interface Recovered {
  readonly snapshot: SnapshotState;
  /** The whole log, in its order. */
  readonly records: readonly TravellingRecord[];
  /** The records that the log held before it was damaged, or null. */
  readonly mustRecover: VectorTimestamp | null;
  /** Changes of the forced log, in their order. */
  readonly transitions: readonly ForcedTransition[];
  /** A part of the disk is gone: this replica may have promised or acknowledged something that it has forgotten. */
  readonly hasForgotten: boolean;
  /** @default the backlog is empty */
  readonly backlog?: BacklogExtent;
  /** The event `resubmit` will bring updates of an earlier identity (rule D7). @default false */
  readonly willResubmit?: boolean;
  /** The driver handles the effect `stand-in` (rule D12). @default false */
  readonly mayStandIn?: boolean;
  /** The peers' last reports that an earlier start had covered. @default none */
  readonly reports?: ReadonlyMap<MemberId, VectorTimestamp>;
}

/** Brings a replica back from its disk: the effects execute what the snapshot does not hold. */
export function startReplica(
  self: ReplicaIdentity,
  tuning: ReplicaTuning,
  recovered: Recovered,
  nowMs: number,
  random: Random,
): { state: ReplicaState; effects: ReplicaEffect[] } {
  const state = emptyState(self, tuning, recovered.snapshot, random);
  Object.assign(state.backlog, recovered.backlog);
  state.mustRecover = recovered.mustRecover;
  state.ending.mayStandIn = recovered.mayStandIn === true;
  if (recovered.reports !== undefined) state.branches.storedReports = recovered.reports;
  if (recovered.willResubmit === true)
    state.compaction.resubmittedLength = Number.POSITIVE_INFINITY;
  for (const travelling of recovered.records) {
    const record = withBody(state, travelling, recovered.records);
    const held = state.log.append(record);
    state.received.advance(record.origin, record.seq);
    state.durable.advance(record.origin, record.seq);
    if (record.seq <= state.value.get(record.origin)) held.executed = true;
    else state.unexecuted.add(record);
  }
  const turn: ReplicaTurn = { state, nowMs, effects: [] };
  restoreForced(turn, recovered.snapshot.forced, recovered.transitions);
  state.label = { epoch: state.membership.configuration.epoch, isStartGranted: false };
  assert(
    recovered.snapshot.valueTimestamp.leq(state.durable),
    'the snapshot holds more than the log',
  );
  state.durableLength = state.log.length;
  state.antiEntropyLength = state.log.length;
  const { valueTimestamp, forced } = recovered.snapshot;
  state.compaction.savedLength = state.log.firstUncovered(valueTimestamp);
  state.compaction.rememberedFromMs = state.forced.log.floorMs;
  state.forced.savedUpTo = forced?.executed ?? 0;
  if (recovered.hasForgotten && state.forced.log.mayVote) writeLog(turn, { mayVote: false });
  if (recovered.hasForgotten) haltWhereAlone(turn);
  resume(turn);
  return { state, effects: turn.effects };
}

export function step(state: ReplicaState, event: ReplicaEvent): ReplicaEffect[] {
  const turn: ReplicaTurn = { state, nowMs: event.nowMs, effects: [] };
  const executedBefore = isAboutRecords(event) ? state.forced.executed : null;
  route(turn, event);
  advance(turn, executedBefore);
  return turn.effects;
}

/**
 * Halts if the damaged journal shows this replica as the only member. Other members may have joined since, so the
 * replica must not decide alone.
 */
function haltWhereAlone({ state, effects }: ReplicaTurn): void {
  const { membership, self } = state;
  const hasPeers = membership.configuration.members.length > 1 || self.branch !== undefined;
  if (hasPeers) return;
  const message = `the journal of ${self.name} is damaged, and its readable part lists no other member: ${REPLACE_REPLICA}`;
  effects.push({ kind: 'halt', message });
}

/**
 * Resolves an alias. On disk, as in gossip, a second record shares the body of an earlier record. A snapshot of 0.3.0
 * or earlier may lack that body, if a later record has it.
 */
function withBody(
  state: ReplicaState,
  record: TravellingRecord,
  all: Recovered['records'],
): LogRecord {
  if (!isAlias(record)) return record;
  const hasBody = (each: TravellingRecord): each is LogRecord =>
    !isAlias(each) && keyOf(each.body) === keyOf(record.id);
  const holder = state.log.find(record.id) ?? all.find(hasBody);
  assert(holder !== undefined, `the body of ${record.origin}:${record.seq} is not in the log`);
  return { origin: record.origin, seq: record.seq, prev: record.prev, body: holder.body };
}
