/** Positions in the history of a cluster. A position names a set of records, so it means the same at every replica. */

import type { Origin } from '../../base/ids.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';

export interface Position {
  /** Includes all records of this many dropped origins. Every replica drops origins in the same order (rule D9). */
  readonly dropped: number;
  readonly counts: VectorTimestamp;
}

/** Compares and combines positions, given the dropped origins that a replica knows. */
export class Positions {
  readonly #finals: readonly (readonly [Origin, number])[];
  readonly #indexes: ReadonlyMap<Origin, number>;

  constructor(dropped: ReadonlyMap<Origin, number>) {
    this.#finals = [...dropped];
    this.#indexes = new Map(this.#finals.map(([origin], index) => [origin, index]));
  }

  /** The number of dropped origins. */
  get known(): number {
    return this.#finals.length;
  }

  /** The last dropped origin that a position includes, or the empty text. */
  lastDroppedIn({ dropped }: Position): string {
    return this.#finals[dropped - 1]?.[0] ?? '';
  }

  includes(position: Position, origin: Origin, seq: number): boolean {
    return seq <= position.counts.get(origin) || this.#isAmong(position.dropped, origin);
  }

  /** Whether `whole` includes every record of `part`. */
  covers(whole: Position, part: Position): boolean {
    for (let index = whole.dropped; index < part.dropped; index++) {
      const final = this.#finals[index];
      if (final === undefined || whole.counts.get(final[0]) < final[1]) return false;
    }
    for (const [origin, count] of part.counts)
      if (!this.includes(whole, origin, count)) return false;
    return true;
  }

  merge(one: Position, other: Position): Position {
    const dropped = Math.max(one.dropped, other.dropped);
    return this.shorten({ dropped, counts: one.counts.merge(other.counts) });
  }

  /** Returns the same position with fewer counts. Otherwise each restart would lengthen all later cursors. */
  shorten(position: Position): Position {
    let { dropped } = position;
    for (const [origin, final] of this.#finals.slice(dropped)) {
      if (position.counts.get(origin) < final) break;
      dropped++;
    }
    const counts = [...position.counts].filter(([origin]) => !this.#isAmong(dropped, origin));
    return { dropped, counts: VectorTimestamp.of(counts) };
  }

  #isAmong(dropped: number, origin: Origin): boolean {
    return (this.#indexes.get(origin) ?? dropped) < dropped;
  }
}
