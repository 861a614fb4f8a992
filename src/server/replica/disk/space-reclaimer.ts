/**
 * Returns the space of deleted data (rule A14). It shrinks the database file step by step, and then asks for the
 * snapshots that replace the larger ones and let the journal shrink.
 */

import { LIMITS } from '../../../base/limits.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { ServiceState } from '../state/service-state.js';

/** A pass begins when this share of the file is free. The second share applies while the disk is low on space. */
const FREE_SHARE = 0.2;
const FREE_SHARE_IF_LOW = 0.02;

/** Sparse pages are found by reading some pages, so the replica looks for them less often. */
const SAMPLES_APART_MS = 5000;

/** After a step, the replica serves for this many times as long as the step took. */
const REST_FACTOR = 3;
/** The wait while a checkpoint or a transfer prevents a step. */
const RETRY_MS = 50;

/**
 * The first snapshot lets the logs compact. The journal is trimmed up to the older of two snapshots, so two more must
 * follow.
 */
const SNAPSHOTS = 3;
/** Gives the peers time to report what they hold. */
const SNAPSHOTS_APART_MS = 2000;

export interface SpaceReclaimerInit {
  readonly service: Pick<ServiceState, 'usedBytes' | 'fileBytes' | 'sparseShare' | 'shrink'>;
  readonly scheduler: Pick<Scheduler, 'after' | 'monotonicMs'>;
  readonly isDiskLow: () => boolean;
  /** Whether the state is being hashed for a comparison, which a step would restart. */
  readonly isHashing: () => boolean;
  /** Called after each step, whose changes may make a checkpoint due. */
  readonly onStep: () => void;
  /** Returns false if an earlier snapshot is not saved yet. */
  readonly requestSnapshot: () => boolean;
  readonly onFailure: (error: unknown) => void;
}

export class SpaceReclaimer {
  readonly #init: SpaceReclaimerInit;
  /** Set during a pass. */
  #timer: TimerHandle | null = null;
  #sampledAtMs = Number.NEGATIVE_INFINITY;
  /** The sparse share that the last pass has left. Another pass would not remove it either. */
  #sparseLeft = 0;
  #snapshotsDue = 0;
  #snapshotAtMs = Number.NEGATIVE_INFINITY;

  constructor(init: SpaceReclaimerInit) {
    this.#init = init;
  }

  eachSecond(): void {
    this.#requestSnapshotIfDue();
    if (this.#timer === null && (this.#hasManyFreePages() || this.#hasManySparsePages()))
      this.#stepAfter(0);
  }

  /** Makes the snapshots and the journal as small as they can be. */
  renewSnapshots(): void {
    this.#snapshotsDue = SNAPSHOTS;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #hasManyFreePages(): boolean {
    const { service, isDiskLow } = this.#init;
    const share = isDiskLow() ? FREE_SHARE_IF_LOW : FREE_SHARE;
    const leastBytes = Math.max(LIMITS.reclaimedBytes, service.fileBytes * share);
    return service.fileBytes >= leastBytes && service.fileBytes - service.usedBytes >= leastBytes;
  }

  #hasManySparsePages(): boolean {
    const { service, scheduler } = this.#init;
    const nowMs = scheduler.monotonicMs();
    if (service.fileBytes < LIMITS.reclaimedBytes) return false;
    if (nowMs - this.#sampledAtMs < SAMPLES_APART_MS) return false;
    this.#sampledAtMs = nowMs;
    this.#sparseLeft = Math.min(this.#sparseLeft, service.sparseShare);
    const share = service.sparseShare - this.#sparseLeft;
    return share >= FREE_SHARE && share * service.fileBytes >= LIMITS.reclaimedBytes;
  }

  #requestSnapshotIfDue(): void {
    const nowMs = this.#init.scheduler.monotonicMs();
    if (this.#snapshotsDue === 0 || nowMs - this.#snapshotAtMs < SNAPSHOTS_APART_MS) return;
    if (!this.#init.requestSnapshot()) return;
    this.#snapshotsDue--;
    this.#snapshotAtMs = nowMs;
  }

  #stepAfter(delayMs: number): void {
    this.#timer = this.#init.scheduler.after(delayMs, () => {
      try {
        this.#step();
      } catch (error) {
        this.#init.onFailure(error);
      }
    });
  }

  #step(): void {
    const { service, scheduler, isHashing, onStep } = this.#init;
    const beganMs = scheduler.monotonicMs();
    const outcome = isHashing() ? 'postponed' : service.shrink();
    if (outcome === 'postponed') this.#stepAfter(RETRY_MS);
    else if (outcome === 'unfinished')
      this.#stepAfter((scheduler.monotonicMs() - beganMs) * REST_FACTOR);
    else {
      this.#timer = null;
      this.#sparseLeft = service.sparseShare;
      this.renewSnapshots();
    }
    onStep();
  }
}
