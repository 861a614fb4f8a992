/**
 * Vector timestamps (Ladin et al. 1992, section 2; Coulouris et al., section 14.4) map each origin to a count of
 * updates. A missing origin counts as 0. Timestamps are immutable, so messages and records share them and the codec
 * writes each only once. Mutable state uses {@link TimestampBuilder}.
 */

import { assert } from '../base/assert.js';
import type { Origin } from '../base/ids.js';

/** How two timestamps compare in the partial order. */
export type Ordering = 'before' | 'after' | 'equal' | 'concurrent';

/** Missing updates of one origin, `from` to `to` inclusive. */
export interface MissingRange {
  readonly origin: Origin;
  readonly from: number;
  readonly to: number;
}

/** Read access to an immutable timestamp or a builder. */
export interface TimestampView {
  /** The count of an origin; 0 when the timestamp does not name it. */
  get(origin: Origin): number;
}

export class VectorTimestamp implements TimestampView {
  static readonly zero = new VectorTimestamp(new Map());

  /** Only counts above 0 are kept, so that equal timestamps have equal maps. */
  readonly #counts: ReadonlyMap<Origin, number>;

  private constructor(counts: ReadonlyMap<Origin, number>) {
    this.#counts = counts;
  }

  /** Makes a timestamp from entries; entries of count 0 vanish. Counts must be safe integers >= 0. */
  static of(entries: Iterable<readonly [Origin, number]>): VectorTimestamp {
    const counts = new Map<Origin, number>();
    for (const [origin, count] of entries) {
      assert(Number.isSafeInteger(count) && count >= 0, `count of ${origin} is ${count}`);
      if (count > 0) counts.set(origin, count);
    }
    return VectorTimestamp.from(counts);
  }

  /** Wraps a map without copying it. The map must have no count of 0, and must never change afterwards. */
  static from(counts: ReadonlyMap<Origin, number>): VectorTimestamp {
    return counts.size === 0 ? VectorTimestamp.zero : new VectorTimestamp(counts);
  }

  /** The number of entries above 0. */
  get size(): number {
    return this.#counts.size;
  }

  get(origin: Origin): number {
    return this.#counts.get(origin) ?? 0;
  }

  entries(): IterableIterator<[Origin, number]> {
    return this.#counts.entries();
  }

  /** Iterates over the entries. Assertion libraries also use this to compare timestamps. */
  [Symbol.iterator](): IterableIterator<[Origin, number]> {
    return this.#counts.entries();
  }

  /** Whether `other` covers this timestamp: no count here exceeds the count in `other`. */
  leq(other: TimestampView): boolean {
    for (const [origin, count] of this.#counts) if (count > other.get(origin)) return false;
    return true;
  }

  compare(other: VectorTimestamp): Ordering {
    const below = this.leq(other);
    const above = other.leq(this);
    if (below && above) return 'equal';
    if (below) return 'before';
    return above ? 'after' : 'concurrent';
  }

  equals(other: VectorTimestamp): boolean {
    if (this === other) return true;
    return this.size === other.size && this.leq(other) && other.leq(this);
  }

  /** Returns the least timestamp that covers both. Reuses an operand that covers the other operand. */
  merge(other: VectorTimestamp): VectorTimestamp {
    if (this === other || other.leq(this)) return this;
    if (this.leq(other)) return other;
    const counts = copyOf(this.#counts);
    for (const [origin, count] of other.#counts) {
      if (count > (counts.get(origin) ?? 0)) counts.set(origin, count);
    }
    return new VectorTimestamp(counts);
  }

  /** This timestamp with one entry set to `count`, which must be above 0. */
  with(origin: Origin, count: number): VectorTimestamp {
    assert(Number.isSafeInteger(count) && count > 0, `count of ${origin} is ${count}`);
    const counts = copyOf(this.#counts);
    counts.set(origin, count);
    return new VectorTimestamp(counts);
  }

  /** The updates of this timestamp that `have` lacks, as ranges; empty when `have` covers it. */
  missingFrom(have: TimestampView): MissingRange[] {
    const ranges: MissingRange[] = [];
    for (const [origin, to] of this.#counts) {
      const from = have.get(origin) + 1;
      if (from <= to) ranges.push({ origin, from, to });
    }
    return ranges;
  }

  /** Returns the first entry that `have` lacks, or null. A waiter waits for that entry. */
  firstMissingFrom(have: TimestampView): readonly [Origin, number] | null {
    for (const entry of this.#counts) if (entry[1] > have.get(entry[0])) return entry;
    return null;
  }

  /** A plain object, for JSON and for users: `{"rm-1.x7~3f": 12, "!0": 3}`. */
  toJSON(): Record<string, number> {
    const plain: Record<string, number> = {};
    for (const [origin, count] of this.#counts) {
      // Assignment is much faster than `fromEntries`, but would drop this one key.
      if (origin === '__proto__') return Object.fromEntries(this.#counts);
      plain[origin] = count;
    }
    return plain;
  }
}

/** Twice as fast as the constructor of Map. */
function copyOf(counts: ReadonlyMap<Origin, number>): Map<Origin, number> {
  const copy = new Map<Origin, number>();
  for (const [origin, count] of counts) copy.set(origin, count);
  return copy;
}

/** A mutable timestamp, such as a replica's `replicaTS` or `valueTS`. Entries only grow. */
export class TimestampBuilder implements TimestampView {
  readonly #counts: Map<Origin, number>;
  /** The final counts of closed origins, which `value()` omits. */
  readonly #closed = new Map<Origin, number>();
  /** The cached result of `value()`, or null after a change. */
  #value: VectorTimestamp | null = null;

  constructor(from: VectorTimestamp = VectorTimestamp.zero) {
    this.#counts = new Map(from.entries());
    this.#value = from;
  }

  get(origin: Origin): number {
    return this.#counts.get(origin) ?? this.#closed.get(origin) ?? 0;
  }

  /** Closes an origin at `count`. The entry stays readable, but `value()` omits it. */
  close(origin: Origin, count: number): void {
    this.#counts.delete(origin);
    this.#closed.set(origin, count);
    this.#value = null;
  }

  /** Raises one entry to `count`. Never lowers it. */
  advance(origin: Origin, count: number): void {
    if (count <= this.get(origin) || this.#closed.has(origin)) return;
    this.#counts.set(origin, count);
    this.#value = null;
  }

  /** Raises every entry that is greater in `other`. */
  mergeIn(other: VectorTimestamp): void {
    for (const [origin, count] of other.entries()) this.advance(origin, count);
  }

  /** Returns the current value, as the same object until an entry changes. */
  value(): VectorTimestamp {
    this.#value ??= VectorTimestamp.of(this.#counts);
    return this.#value;
  }
}
