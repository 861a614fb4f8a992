/**
 * Vector timestamps (Ladin et al. 1992, section 2; Coulouris et al., section 14.4) map each origin to a count of
 * updates. A missing origin counts as 0. Timestamps are immutable, so messages and records share them and the codec
 * writes each only once. Mutable state uses {@link TimestampBuilder}.
 */

import { assert } from '../base/assert.js';
import { isReservedOrigin, type Origin } from '../base/ids.js';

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

/** Origins and their counts in turn. Every record and message has a timestamp, and a list is much cheaper than a Map. */
export type FlatEntries = (Origin | number)[];

/** Up to this many entries, a linear search is faster than an index. */
const FEW = 16;

export class VectorTimestamp implements TimestampView {
  static readonly zero = new VectorTimestamp([]);

  /** Names each origin once, with a count above 0. */
  readonly #entries: Readonly<FlatEntries>;
  /** Built at the first search of a long timestamp. */
  #indexes: ReadonlyMap<Origin, number> | null = null;

  private constructor(entries: FlatEntries) {
    this.#entries = entries;
  }

  /** Makes a timestamp from entries; entries of count 0 vanish. Counts must be safe integers >= 0. */
  static of(entries: Iterable<readonly [Origin, number]>): VectorTimestamp {
    const flat: FlatEntries = [];
    for (const [origin, count] of entries) {
      assert(Number.isSafeInteger(count) && count >= 0, 'a count must be a whole number from 0');
      flat.push(origin, count);
    }
    return VectorTimestamp.from(flat);
  }

  /** Like `of`, but takes over a list whose counts are already checked. A repeated origin gets its last count above 0. */
  static from(entries: FlatEntries): VectorTimestamp {
    const kept = entries.length <= 2 * FEW && isCanonical(entries) ? entries : canonical(entries);
    return kept.length === 0 ? VectorTimestamp.zero : new VectorTimestamp(kept);
  }

  /** The number of entries above 0. */
  get size(): number {
    return this.#entries.length >> 1;
  }

  originAt(index: number): Origin {
    return this.#entries[2 * index] as Origin;
  }

  countAt(index: number): number {
    return this.#entries[2 * index + 1] as number;
  }

  get(origin: Origin): number {
    const index = this.#indexOf(origin);
    return index < 0 ? 0 : this.countAt(index);
  }

  /** Returns -1 if the timestamp does not name the origin. */
  #indexOf(origin: Origin): number {
    if (this.size > FEW) {
      this.#indexes ??= new Map([...this].map(([each], index) => [each, index]));
      return this.#indexes.get(origin) ?? -1;
    }
    let index = this.size - 1;
    while (index >= 0 && this.originAt(index) !== origin) index--;
    return index;
  }

  entries(): IterableIterator<[Origin, number]> {
    const pairs = new Array<[Origin, number]>(this.size);
    for (let index = 0; index < this.size; index++)
      pairs[index] = [this.originAt(index), this.countAt(index)];
    return pairs.values();
  }

  /** Iterates over the entries. Assertion libraries also use this to compare timestamps. */
  [Symbol.iterator](): IterableIterator<[Origin, number]> {
    return this.entries();
  }

  /** Whether `other` covers this timestamp: no count here exceeds the count in `other`. */
  leq(other: TimestampView): boolean {
    return this.#firstAbove(other) < 0;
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
    const entries = this.#entries.slice();
    for (let index = 0; index < other.size; index++) {
      const origin = other.originAt(index);
      const count = other.countAt(index);
      const own = this.#indexOf(origin);
      if (own < 0) entries.push(origin, count);
      else if (count > this.countAt(own)) entries[2 * own + 1] = count;
    }
    return new VectorTimestamp(entries);
  }

  /** This timestamp with one entry set to `count`, which must be above 0. */
  with(origin: Origin, count: number): VectorTimestamp {
    assert(Number.isSafeInteger(count) && count > 0, 'a count must be a whole number from 1');
    const index = this.#indexOf(origin);
    const entries = this.#entries.slice();
    if (index < 0) entries.push(origin, count);
    else entries[2 * index + 1] = count;
    return new VectorTimestamp(entries);
  }

  /** The updates of this timestamp that `have` lacks, as ranges; empty when `have` covers it. */
  missingFrom(have: TimestampView): MissingRange[] {
    const ranges: MissingRange[] = [];
    for (const [origin, to] of this) {
      const from = have.get(origin) + 1;
      if (from <= to) ranges.push({ origin, from, to });
    }
    return ranges;
  }

  /** Returns the first entry that `have` lacks, or null. A waiter waits for that entry. */
  firstMissingFrom(have: TimestampView): readonly [Origin, number] | null {
    const index = this.#firstAbove(have);
    return index < 0 ? null : [this.originAt(index), this.countAt(index)];
  }

  /** Returns -1 if `other` covers this timestamp. */
  #firstAbove(other: TimestampView): number {
    for (let index = 0; index < this.size; index++) {
      if (this.countAt(index) > other.get(this.originAt(index))) return index;
    }
    return -1;
  }

  /** A plain object, for JSON and for users: `{"rm-1.x7~3f": 12, "!0": 3}`. */
  toJSON(): Record<string, number> {
    const plain: Record<string, number> = {};
    for (let index = 0; index < this.size; index++) {
      const origin = this.originAt(index);
      // Assignment is much faster than `fromEntries`, but would drop this one key.
      if (origin === '__proto__') return Object.fromEntries(this);
      plain[origin] = this.countAt(index);
    }
    return plain;
  }
}

/** Whether each origin occurs once, with a count above 0. Takes quadratic time. */
function isCanonical(entries: FlatEntries): boolean {
  for (let at = 0; at < entries.length; at += 2) {
    if (entries[at + 1] === 0) return false;
    for (let earlier = 0; earlier < at; earlier += 2)
      if (entries[earlier] === entries[at]) return false;
  }
  return true;
}

function canonical(entries: FlatEntries): FlatEntries {
  const counts = new Map<Origin, number>();
  for (let at = 0; at < entries.length; at += 2) {
    if (entries[at + 1] !== 0) counts.set(entries[at] as Origin, entries[at + 1] as number);
  }
  if (2 * counts.size === entries.length) return entries;
  const kept: FlatEntries = [];
  for (const [origin, count] of counts) kept.push(origin, count);
  return kept;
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

/** Returns a timestamp without its count of forced updates. */
export function causalPart(timestamp: VectorTimestamp): VectorTimestamp {
  for (const [origin] of timestamp) {
    if (isReservedOrigin(origin))
      return VectorTimestamp.of([...timestamp].filter(([each]) => !isReservedOrigin(each)));
  }
  return timestamp;
}
