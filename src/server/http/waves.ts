/**
 * Groups HTTP requests that arrive close together. The requests of one group, a wave, reach the front end together, so
 * they share frames and disk writes. A wave is released as soon as a turn of the event loop adds no request to it.
 */

import type { Scheduler } from '../../platform/ports/scheduler.js';

/** A wave of this size is released at the end of the turn, so that steady traffic cannot delay it for long. */
export const FULL_WAVE = 64;

export class Waves {
  readonly #scheduler: Pick<Scheduler, 'soon'>;
  #size = 0;
  #released: Promise<void> | null = null;

  constructor(scheduler: Pick<Scheduler, 'soon'>) {
    this.#scheduler = scheduler;
  }

  /** Resolves when the current wave is released. */
  join(): Promise<void> {
    this.#size++;
    this.#released ??= new Promise((release) => this.#releaseUnlessGrown(0, release));
    return this.#released;
  }

  #releaseUnlessGrown(earlierSize: number, release: () => void): void {
    this.#scheduler.soon(() => {
      if (this.#size > earlierSize && this.#size < FULL_WAVE)
        return this.#releaseUnlessGrown(this.#size, release);
      this.#size = 0;
      this.#released = null;
      release();
    });
  }
}
