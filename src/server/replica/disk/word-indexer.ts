/** Brings the word indexes up to date, in short steps between requests (rule A52). */

import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { ServiceState } from '../state/service-state.js';

/** After a turn, the replica serves for as long as the turn took. */
const TURN_MS = 5;
/** Ends a turn also if the clock stands still, as in the simulator. */
const STEPS_A_TURN = 32;

export interface WordIndexerInit {
  readonly service: Pick<ServiceState, 'indexWords' | 'onWritten'>;
  readonly scheduler: Pick<Scheduler, 'after' | 'monotonicMs'>;
  readonly isDiskLow: () => boolean;
  /** Called after each turn, whose changes may make a checkpoint due. */
  readonly onStep: () => void;
  readonly onFailure: (error: unknown) => void;
}

export class WordIndexer {
  readonly #init: WordIndexerInit;
  /** Set while rows remain. */
  #timer: TimerHandle | null = null;

  constructor(init: WordIndexerInit) {
    this.#init = init;
  }

  eachSecond(): void {
    if (this.#timer === null) this.#takeTurn();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #takeTurn(): void {
    const { service, scheduler, isDiskLow, onStep, onFailure } = this.#init;
    this.#timer = null;
    if (isDiskLow()) return;
    const beganMs = scheduler.monotonicMs();
    const tookMs = (): number => scheduler.monotonicMs() - beganMs;
    try {
      let steps = 0;
      while (steps < STEPS_A_TURN && tookMs() < TURN_MS && service.indexWords()) steps++;
      if (steps === 0) return;
      service.onWritten(tookMs());
      this.#timer = scheduler.after(tookMs(), () => this.#takeTurn());
      onStep();
    } catch (error) {
      onFailure(error);
    }
  }
}
