/**
 * Groups requests that arrive close together. A wave passes each stage as a whole, so its requests share frames and
 * disk writes, and the stage's code stays in the processor's caches. No timer is involved: a wave leaves as soon as a
 * turn of the event loop adds nothing to it.
 */

/** A wave of this size leaves at the end of the turn, so that steady traffic cannot hold it back. */
export const FULL_WAVE = 64;

export class Waves {
  #size = 0;
  #left: Promise<void> | null = null;

  /** Resolves when the current wave leaves. */
  join(): Promise<void> {
    this.#size++;
    this.#left ??= new Promise((leave) => this.#leaveUnlessAbove(0, leave));
    return this.#left;
  }

  #leaveUnlessAbove(earlierSize: number, leave: () => void): void {
    setImmediate(() => {
      if (this.#size > earlierSize && this.#size < FULL_WAVE)
        return this.#leaveUnlessAbove(this.#size, leave);
      this.#size = 0;
      this.#left = null;
      leave();
    });
  }
}
