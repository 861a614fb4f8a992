/**
 * Counts in a table that began without counters (rule N26). Such a table forgets its puts, so no replica can tell whether a
 * row existed at the time of an addition. Every addition after the last removal therefore counts. While its row is missing,
 * the addition is held: its entry does not expire.
 */

import type { Database } from '../../platform/ports/database.js';
import { HELD, type RecentWrites } from './recent-writes.js';
import type { RowKey, RowStore } from './row-store.js';

export class CountsFromRemoval {
  readonly #db: Database;
  readonly #table: RowStore;
  readonly #key: RowKey;
  readonly #writes: RecentWrites;

  constructor(db: Database, table: RowStore, key: RowKey, writes: RecentWrites) {
    this.#db = db;
    this.#table = table;
    this.#key = key;
    this.#writes = writes;
  }

  add(stamp: string, amounts: readonly (readonly [string, number])[]): void {
    if (stamp < this.#writes.last('remove')) return;
    for (const [counter, amount] of amounts) {
      const exists =
        this.#table.increase(this.#db, this.#key, counter, amount) === true ||
        this.#table.has(this.#db, this.#key);
      this.#writes.append(stamp, exists ? 'add' : HELD, counter, amount);
    }
  }

  /** Takes the additions that a removal has left out of the row, which may be about to vanish. */
  hold(): void {
    for (const counter of this.#table.counters)
      this.#table.setCount(this.#db, this.#key, counter, 0n);
    this.#writes.relabel('add', HELD);
  }

  /** Adds the held additions to the row, which must exist. */
  release(): void {
    const held = this.#writes.valuesOf(HELD);
    for (const { column, value } of held)
      this.#table.increase(this.#db, this.#key, column, value as number);
    if (held.length > 0) this.#writes.relabel(HELD, 'add');
  }
}
