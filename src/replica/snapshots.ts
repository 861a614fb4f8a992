/** Builds the core's part of a snapshot (rule A14), at the same instant at which the driver exports the database. */

import { type ForcedEntry, ForcedLog, type KeptOrder } from '../log/forced-log.js';
import type { Configuration, KeptMembership } from '../log/membership.js';
import { causalPart } from '../timestamp/vector-timestamp.js';
import { compactableUpdates, releasedUpdates } from './gossip/compaction.js';
import { releasedEntries } from './order/committed.js';
import type { ReplicaState, SnapshotState } from './state.js';

/** How much of both logs may be compacted once the snapshot is durable (event `snapshot-saved`). */
export interface Reflected {
  readonly length: number;
  readonly forced: number;
}

export const reflectedBy = ({ log, value, forced }: ReplicaState): Reflected => ({
  length: log.firstUncovered(value),
  forced: forced.executed,
});

/** Bytes of the arguments that the state reflects, counted from where the logs began at this start. */
export const reflectedBytes = ({ log, value, forced }: ReplicaState): number =>
  log.bytesBefore(log.firstUncovered(value)) + forced.log.bytesUpTo(forced.executed);

/**
 * Builds the snapshot for this replica's next start. The driver may save it once the current contents of both logs
 * are durable. The snapshot replaces the part of the logs that can be compacted, and the journal has the rest.
 */
export function snapshotOf(state: ReplicaState): SnapshotState {
  const { forced, log } = state;
  const entry = releasedEntries(state);
  forced.givenUpTo = Math.max(forced.givenUpTo, entry);
  return {
    ...stateOf(state),
    forced: keptOrder(state, entry),
    log: log.keptAt(releasedUpdates(state)),
  };
}

/**
 * Makes the snapshot for a replica that joins. The joiner's logs begin above this state, and it gets the body of
 * every update that may have a second record. Promises are left out, since they bind only this replica. The floor
 * is included, so that the joiner makes no record of a forgotten update.
 */
export function snapshotForJoiner(state: ReplicaState): SnapshotState {
  const { log, value, forced } = state;
  const order = keptOrder(state, forced.executed);
  const entries = order.entries.slice(0, order.commit - order.base);
  // An entry proves that the view which ordered it has started, and that this log is a prefix of that view's log.
  const view = entries.at(-1)?.born ?? order.baseBorn;
  return {
    ...stateOf(state),
    forced: {
      ...{ ...order, entries, view, lnv: view },
      ...{ mayVote: true, promises: 0, notes: [], halted: '' },
    },
    log: {
      base: 0,
      collected: causalPart(value.value()),
      bodies: log.executedBodies(compactableUpdates(state)),
    },
  };
}

/** Omits absences (rule D10), seals (D11), branches (K1) and bodies, because a restore discards them. */
export function snapshotForBackup(state: ReplicaState): SnapshotState {
  const { membership, forced, log, ...rest } = snapshotForJoiner(state);
  return {
    ...rest,
    log: { ...log, bodies: [] },
    membership: membership && {
      ...withoutSeals(membership),
      configuration: withoutAbsences(membership.configuration),
      previous: membership.previous && withoutAbsences(membership.previous),
    },
    forced: forced && { ...forced, entries: forced.entries.map(entryForBackup) },
  };
}

function withoutSeals(membership: KeptMembership): KeptMembership {
  const { seals: _, droppedAt: __, ...rest } = membership;
  return rest;
}

function withoutAbsences(configuration: Configuration): Configuration {
  const { absent: _, branches: __, ...rest } = configuration;
  return rest;
}

function entryForBackup(entry: ForcedEntry): ForcedEntry {
  if (entry.kind === 'update')
    return { ...entry, body: { ...entry.body, sent: undefined, decision: undefined } };
  if (entry.kind !== 'change') return entry;
  if (entry.change.kind === 'drop')
    return { ...entry, change: { kind: 'drop', origins: entry.change.origins } };
  if (!('configuration' in entry.change)) return entry;
  const configuration = withoutAbsences(entry.change.configuration);
  return { ...entry, change: { ...entry.change, configuration } };
}

function stateOf(state: ReplicaState): Omit<SnapshotState, 'forced' | 'log'> {
  const { value, executed, latest, forced, membership } = state;
  return {
    valueTimestamp: value.value(),
    executed: executed.entries(),
    stores: state.stores.kept(),
    latest,
    results: forced.results.kept(),
    ids: state.ids.kept(),
    archive: state.archive.kept(),
    lastRecords: state.lastRecords.kept(),
    membership: membership.kept(),
  };
}

/** The forced log as it is in memory, from after `base` on. */
function keptOrder({ forced }: ReplicaState, base: number): KeptOrder {
  const log = new ForcedLog(forced.log.kept());
  log.compact(base);
  return { ...log.kept(), executed: forced.executed, executedView: forced.executedView };
}
