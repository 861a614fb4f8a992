/** Bounds the memory of the answers that a front end keeps. The users of a shared run keep one value, which counts once. */

import { LIMITS } from '../../../base/limits.js';

export class KeptValues {
  readonly #holders = new Map<unknown, number>();
  #bytes = 0;

  /** Returns false if there is no room. */
  hold(value: unknown, bytes: number): boolean {
    const holders = this.#holders.get(value) ?? 0;
    if (holders === 0) {
      if (this.#bytes + bytes > LIMITS.watchedBytes) return false;
      this.#bytes += bytes;
    }
    this.#holders.set(value, holders + 1);
    return true;
  }

  release(value: unknown, bytes: number): void {
    const holders = (this.#holders.get(value) ?? 0) - 1;
    if (holders > 0) this.#holders.set(value, holders);
    else if (this.#holders.delete(value)) this.#bytes -= bytes;
  }
}
