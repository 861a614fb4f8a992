/**
 * The journal side of a replica's driver: it writes what the core wants written, saves snapshots now and then, and
 * gives them to new replicas.
 */

import type { Journal } from '../../../ports/journal.js';
import type { Scheduler } from '../../../ports/scheduler.js';
import { type JournalItem, JournalWriter } from './journal-writer.js';
import type { ReplicaMeter } from '../../metrics/replica-meter.js';
import { SnapshotDonor, type SnapshotDonorInit } from './snapshot-donor.js';
import type { RecoveredReplica } from './recovery.js';
import { isWriteAwaited } from '../../../replica/gossip/stability.js';
import {
  donationOf,
  type Reflected,
  reflectedBy,
  reflectedBytes,
  snapshotOf,
} from '../../../replica/snapshots.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { ServiceState } from '../state/service-state.js';
import { encodeSnapshot, packSnapshot } from './snapshot.js';
import { SnapshotSaver, type TakenSnapshot } from './snapshot-saver.js';

export interface ReplicaDiskInit {
  readonly journal: Journal;
  readonly scheduler: Scheduler;
  /** How much the journal holds, and where this start has read it from. */
  readonly recovered: Pick<RecoveredReplica, 'place' | 'end' | 'lastGroup' | 'marks'>;
  /** Updates executed between two snapshots; undefined for the default. */
  readonly snapshotEvery: number | undefined;
  /** The state that snapshots are taken of. */
  readonly state: ReplicaState;
  readonly service: Pick<ServiceState, 'export' | 'freeze' | 'isFull' | 'failures'>;
  readonly onSaved: (reflected: Reflected) => void;
  readonly onDurable: (length: number, transitions: number) => void;
  readonly onFailure: (error: unknown) => void;
  readonly sendPart: SnapshotDonorInit['send'];
  readonly meter: ReplicaMeter | undefined;
}

/** A failed `apply` causes a snapshot, but no sooner than this after the previous snapshot. */
const FAILURE_SNAPSHOT_MS = 60_000;

export class ReplicaDisk {
  readonly writer: JournalWriter;
  readonly donor: SnapshotDonor;
  readonly #snapshots: SnapshotSaver;
  #savedFailures = { count: 0, atMs: Number.NEGATIVE_INFINITY };

  constructor(init: ReplicaDiskInit) {
    const { journal, scheduler, recovered, onSaved, onFailure, meter } = init;
    const { place, end, lastGroup, marks } = recovered;
    this.writer = new JournalWriter({
      ...{ journal, scheduler, place: end, lastGroup, marks, onFailure, meter },
      isAwaited: () => isWriteAwaited(init.state, scheduler.monotonicMs()),
      onDurable: (durableLength, transitions) => {
        init.onDurable(durableLength, transitions);
        this.donor.serve();
      },
    });
    const { writer } = this;
    this.#snapshots = new SnapshotSaver({
      ...{ journal, marks, place, onSaved, onFailure },
      take: () => {
        this.#savedFailures = { count: init.service.failures, atMs: scheduler.monotonicMs() };
        return takeOwn(init, writer);
      },
      isFull: () => init.service.isFull || this.#hasUnsavedFailure(init),
      every: init.snapshotEvery,
      logLimit: init.state.tuning.logLimit,
      logBytesLimit: init.state.tuning.logBytesLimit,
      reflectedBytes: () => reflectedBytes(init.state),
      durable: () => ({ items: writer.durable, group: writer.lastGroup }),
    });
    this.donor = new SnapshotDonor({
      scheduler,
      take: () => ({
        bytes: encodeSnapshot(donationOf(init.state), init.service.export()),
        items: writer.appended,
      }),
      durable: () => writer.durable,
      send: init.sendPart,
    });
  }

  /** After a crash a fixed service would replay the update with another outcome than its client got (rule A19). */
  #hasUnsavedFailure({ service, scheduler }: ReplicaDiskInit): boolean {
    const { count, atMs } = this.#savedFailures;
    return service.failures > count && scheduler.monotonicMs() - atMs >= FAILURE_SNAPSHOT_MS;
  }

  write(item: JournalItem): void {
    this.writer.append(item);
  }

  /** `executed` counts the updates executed since the start. */
  flush(executed: number): void {
    this.writer.flush();
    this.#snapshots.saveWhenDue(executed, this.writer.appended);
  }

  stop(): void {
    this.donor.stop();
    this.writer.stop();
  }

  /** Saves a last snapshot; all that was written must be durable. */
  async finish(executed: number): Promise<void> {
    await this.#snapshots.finish(executed);
  }
}

/** The state as it is now, for a later start of this replica. */
function takeOwn({ state, service }: ReplicaDiskInit, writer: JournalWriter): TakenSnapshot {
  const { transitions, appended: items } = writer;
  const kept = snapshotOf(state);
  const { image, save } = service.freeze();
  return {
    makeBytes: packSnapshot(kept, image, transitions),
    ...(save === undefined ? {} : { save }),
    items,
    place: { records: kept.log.base, transitions },
    reflected: reflectedBy(state),
  };
}
