/**
 * Computes the state hash for status requests. Millions of rows take seconds, so the state is read in slices, and
 * the replica serves in between.
 */

import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { ServiceState } from './service-state.js';

/** A slice may hold up everything else for this long, ms. */
const SLICE_MS = 20;
/**
 * A request is answered without a hash after this time. After 5 s a front end would report the replica as
 * unreachable.
 */
const PATIENCE_MS = 3000;

interface Asked {
  readonly atMs: number;
  readonly onAnswer: () => void;
}

export class StateHasher {
  readonly #scheduler: Scheduler;
  readonly #service: Pick<ServiceState, 'hashRestarts' | 'readForHash'>;
  #restartsAtLastSlice = 0;
  #asked: readonly Asked[] = [];
  #isReading = false;

  constructor(scheduler: Scheduler, service: Pick<ServiceState, 'hashRestarts' | 'readForHash'>) {
    this.#scheduler = scheduler;
    this.#service = service;
  }

  /** Calls back when the hash is known, or when the time is up. */
  ask(onAnswer: () => void): void {
    this.#asked = [...this.#asked, { atMs: this.#scheduler.monotonicMs(), onAnswer }];
    if (!this.#isReading) this.#read();
  }

  #read(): void {
    const beganMs = this.#scheduler.monotonicMs();
    const isKnown = this.#service.readForHash(
      () => this.#scheduler.monotonicMs() - beganMs >= SLICE_MS,
    );
    const answered = this.#asked.filter(({ atMs }) => isKnown || beganMs - atMs >= PATIENCE_MS);
    this.#asked = this.#asked.filter((each) => !answered.includes(each));
    // Reading continues for the next request, unless updates keep restarting it: that would never end.
    const { hashRestarts } = this.#service;
    this.#isReading =
      !isKnown && (this.#asked.length > 0 || hashRestarts === this.#restartsAtLastSlice);
    this.#restartsAtLastSlice = hashRestarts;
    if (this.#isReading) this.#scheduler.soon(() => this.#read());
    for (const { onAnswer } of answered) onAnswer();
  }
}
