/**
 * Releases records in causal order: each after its origin's previous record and after all that its `prev` names.
 * This is the paper's stability test. A replica has one queue for records that wait to be stored, and one for
 * records that wait to be executed. Only an origin's next record can be ready, so the cost of `take` does not grow
 * with the number of waiting records.
 */

import type { Origin } from '../base/ids.js';
import type {
  MissingRange,
  TimestampBuilder,
  VectorTimestamp,
} from '../timestamp/vector-timestamp.js';
import { WaitIndex } from './wait-index.js';

interface Sequenced {
  readonly origin: Origin;
  readonly seq: number;
  readonly prev: VectorTimestamp;
}

/** Returns how many records of another origin must precede an item, whatever its `prev` names. */
export type FurtherPast<Item> = (item: Item, origin: Origin) => number;

export class CausalQueue<Item extends Sequenced> {
  /** Covers all released records. If the owner advances this timestamp, it must call `moved`. */
  readonly #done: TimestampBuilder;
  readonly #waiting = new Map<Origin, Map<number, Item>>();
  /** Origins whose next record may be ready. */
  readonly #candidates = new Set<Origin>();
  /** Origins whose next record lacks an entry. */
  readonly #blocked = new WaitIndex<Origin>();
  readonly #measure: (item: Item) => number;
  #size = 0;
  #bytes = 0;

  constructor(done: TimestampBuilder, measure: (item: Item) => number = () => 0) {
    this.#done = done;
    this.#measure = measure;
  }

  get size(): number {
    return this.#size;
  }

  /** The total size of the waiting records, by `measure`. */
  get bytes(): number {
    return this.#bytes;
  }

  has(origin: Origin, seq: number): boolean {
    return this.#waiting.get(origin)?.has(seq) ?? false;
  }

  /** Adds a record, or replaces a waiting copy. Ignores a record that was already released. */
  add(item: Item): void {
    const { origin, seq } = item;
    const next = this.#done.get(origin) + 1;
    if (seq < next) return;
    let items = this.#waiting.get(origin);
    if (items === undefined) this.#waiting.set(origin, (items = new Map<number, Item>()));
    this.#remove(items, seq);
    this.#size++;
    this.#bytes += this.#measure(item);
    items.set(seq, item);
    if (seq === next) this.#candidates.add(origin);
  }

  /** Notes that the owner has advanced the entry of `origin` to `count`. */
  moved(origin: Origin, count: number): void {
    this.#dropUpTo(origin, count);
    this.#wake(origin, count);
  }

  /** Lets the next record of an origin be offered again after `accept` refused it. */
  retry(origin: Origin): void {
    this.#candidates.add(origin);
  }

  /**
   * Passes each ready record to `accept`, and advances the timestamp before checking the next record. If `accept`
   * returns false, the record stays queued until `retry`.
   */
  take(accept: (item: Item) => boolean, further?: FurtherPast<Item>): void {
    if (this.#candidates.size === 0) return;
    for (const origin of this.#candidates) {
      this.#candidates.delete(origin);
      this.#takeFrom(origin, accept, further);
    }
  }

  /** Yields the next record of each origin. A fetch has to unblock these records. */
  *heads(): IterableIterator<Item> {
    for (const items of this.#waiting.values()) {
      let least: Item | undefined;
      for (const item of items.values()) {
        if (least === undefined || item.seq < least.seq) least = item;
      }
      if (least !== undefined) yield least;
    }
  }

  /** Yields the waiting records, one origin after the other. */
  *[Symbol.iterator](): IterableIterator<Item> {
    for (const items of this.#waiting.values()) yield* items.values();
  }

  /** Returns what a record waits for: its origin's earlier records and all that its `prev` names, or else its further past. */
  missingBefore(item: Item, further?: FurtherPast<Item>): MissingRange[] {
    const { origin, seq, prev } = item;
    const named = (seq > 1 ? prev.with(origin, seq - 1) : prev).missingFrom(this.#done);
    const omitted = named.length === 0 ? this.#firstMissingOf(item, further) : null;
    return omitted === null ? named : prev.with(...omitted).missingFrom(this.#done);
  }

  /** Returns the origins that have a waiting record. */
  origins(): Origin[] {
    return [...this.#waiting.keys()];
  }

  /** Forgets the records of an origin from `from` on. */
  drop(origin: Origin, from: number): void {
    const items = this.#waiting.get(origin);
    if (items === undefined) return;
    for (const seq of items.keys()) {
      if (seq < from) continue;
      this.#remove(items, seq);
    }
    if (items.size === 0) this.#waiting.delete(origin);
  }

  /** Returns the whole state. Queues with equal descriptions behave alike. */
  describe(): unknown {
    return [this.#waiting, this.#candidates, this.#blocked];
  }

  #takeFrom(origin: Origin, accept: (item: Item) => boolean, further?: FurtherPast<Item>): void {
    const items = this.#waiting.get(origin);
    if (items === undefined) return;
    for (;;) {
      const seq = this.#done.get(origin) + 1;
      const item = items.get(seq);
      if (item === undefined) return;
      const missing = item.prev.firstMissingFrom(this.#done) ?? this.#firstMissingOf(item, further);
      if (missing !== null) return this.#blocked.park(origin, missing[0], missing[1]);
      if (!accept(item)) return;
      this.#remove(items, seq);
      if (items.size === 0) this.#waiting.delete(origin);
      this.#done.advance(origin, seq);
      this.#wake(origin, seq);
      if (items.size === 0) return;
    }
  }

  #firstMissingOf(item: Item, further?: FurtherPast<Item>): readonly [Origin, number] | null {
    if (further === undefined || this.#waiting.size === 1) return null;
    for (const origin of this.#waiting.keys()) {
      const count = origin === item.origin ? 0 : further(item, origin);
      if (count > this.#done.get(origin)) return [origin, count];
    }
    return null;
  }

  #remove(items: Map<number, Item>, seq: number): void {
    const item = items.get(seq);
    if (item === undefined) return;
    items.delete(seq);
    this.#size--;
    this.#bytes -= this.#measure(item);
  }

  #wake(origin: Origin, count: number): void {
    for (const blocked of this.#blocked.release(origin, count)) this.#candidates.add(blocked);
    if (this.#waiting.get(origin)?.has(count + 1) === true) this.#candidates.add(origin);
  }

  #dropUpTo(origin: Origin, count: number): void {
    const items = this.#waiting.get(origin);
    if (items === undefined) return;
    for (const seq of items.keys()) {
      if (seq > count) continue;
      this.#remove(items, seq);
    }
    if (items.size === 0) this.#waiting.delete(origin);
  }
}
