/** Passes the clocks of a branch's clients from its front end to its replica, which share a process (rule K10). */

import { LIMITS } from '../../base/limits.js';

/** Reads the clocks. Returns the replica's time if a client's clock has moved it, and otherwise null. */
type Reader = () => number | null;

export class ClientClocks {
  #offsetsMs: number[] = [];
  /** A successor runs beside its predecessor (rule L1). */
  readonly #readers = new Set<Reader>();

  /** Returns the function that removes the reader. */
  onAdded(reader: Reader): () => void {
    this.#readers.add(reader);
    return () => void this.#readers.delete(reader);
  }

  /** Returns the replica's new time, or null if the client's clock has changed nothing. */
  add(clientMs: number, nowMs: number): number | null {
    this.#offsetsMs = [...this.#offsetsMs, clientMs - nowMs].slice(-LIMITS.clientClocks);
    return [...this.#readers].map((read) => read()).find((timeMs) => timeMs !== null) ?? null;
  }

  /** Returns the clocks at a monotonic time, in the order of their arrival. */
  at(nowMs: number): number[] {
    return this.#offsetsMs.map((offsetMs) => nowMs + offsetMs);
  }
}
