/** Copies the selected rows of an export in short steps, so that the download costs their size, and the replica keeps serving. */

import type { ByteSource } from '../../../base/byte-source.js';
import { orElse } from '../../../base/or-else.js';
import type { DatabaseCopy, StateDatabase } from '../../../platform/ports/database.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import { copySelected, type Selection } from '../../shared/selected-rows.js';

const STEP_MS = 10;
/** A selection that takes longer is a large part of the state, and its client must not time out. */
const PATIENCE_MS = 20_000;

export interface ScratchDatabase {
  readonly database: StateDatabase;
  readonly release: () => void;
}

/** If the selection fails or takes too long, it ends without `rows`. The client then gets all rows, and selects them itself. */
export class SelectedSnapshot {
  isReady = false;
  rows: ByteSource | undefined;
  readonly #state: DatabaseCopy;
  readonly #scheduler: Scheduler;
  readonly #onReady: () => void;
  #scratch: ScratchDatabase | undefined;
  #timer: TimerHandle | undefined;
  #isClosed = false;

  constructor(
    state: DatabaseCopy,
    selection: Selection,
    scratch: Promise<ScratchDatabase>,
    scheduler: Scheduler,
    onReady: () => void,
  ) {
    this.#state = state;
    this.#scheduler = scheduler;
    this.#onReady = onReady;
    const untilMs = scheduler.monotonicMs() + PATIENCE_MS;
    void scratch.then(
      (opened) => {
        this.#scratch = opened;
        if (this.#isClosed) this.close();
        else this.#step(copySelected(state, opened.database, selection), opened.database, untilMs);
      },
      () => this.#isClosed || this.#finish(undefined),
    );
  }

  close(): void {
    if (!this.#isClosed && !this.isReady) this.#state.close();
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#scratch?.database.close();
    this.#scratch?.release();
    this.#scratch = undefined;
  }

  #step(steps: Iterator<void>, copy: StateDatabase, untilMs: number): void {
    const scheduler = this.#scheduler;
    const endMs = scheduler.monotonicMs() + STEP_MS;
    const advance = (): ByteSource | 'unfinished' => {
      while (steps.next().done !== true) if (scheduler.monotonicMs() >= endMs) return 'unfinished';
      return copy.fileView();
    };
    const rows = this.#state.isLost || endMs > untilMs ? undefined : orElse(advance, undefined);
    if (rows === 'unfinished')
      this.#timer = scheduler.after(1, () => this.#step(steps, copy, untilMs));
    else this.#finish(rows);
  }

  #finish(rows: ByteSource | undefined): void {
    this.#state.close();
    this.rows = rows;
    this.isReady = true;
    this.#onReady();
  }
}
