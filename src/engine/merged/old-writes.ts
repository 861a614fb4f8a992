/**
 * Writes imported rows at a time that every replica may already forget (rule N21). Such a write is an ordinary write whose
 * entries expire at once. So it leaves none, unless its row has other entries to meet.
 */

import type { Database } from '../../platform/ports/database.js';
import { stampTextFrom } from '../../timestamp/stamp.js';
import { hasRecentWrites, RecentWrites } from './recent-writes.js';
import type { RowStore } from './row-store.js';
import { mergeWrite, type StoreWrite, writePlainly } from './write.js';
import { numbered } from './write-schedule.js';

/** Serves one update. */
export class OldWrites {
  readonly #db: Database;
  readonly #stamp: string;
  readonly #mustRemember: boolean;
  /** Whether each table had any entries before this update. Most imports fill a table without any. */
  readonly #hadEntries = new Map<RowStore, boolean>();
  #count = 0;

  /** `oldestFailed` is the stamp of the oldest failed update, whose retry must meet the entries of all later writes (rule A19). */
  constructor(db: Database, oldMs: number, oldestFailed?: string) {
    this.#db = db;
    this.#stamp = stampTextFrom(oldMs);
    this.#mustRemember = oldestFailed !== undefined && oldestFailed < this.#stamp;
  }

  /** Whether the write's row has no entries, and no later removal of a prefix covers it. */
  isUntouched({ table, key }: StoreWrite): boolean {
    const db = this.#db;
    let hadEntries = this.#hadEntries.get(table);
    if (hadEntries === undefined)
      this.#hadEntries.set(table, (hadEntries = hasRecentWrites(db, table.writesName)));
    return (
      !hadEntries ||
      (new RecentWrites(db, table.writesName, key).isEmpty &&
        table.prefixTombstones?.coverAfter(db, key, this.#stamp) !== true)
    );
  }

  /** Null stands for a write to a dropped table, which keeps its number. */
  run(write: StoreWrite | null): void {
    const number = this.#count++;
    if (write === null) return;
    if (!this.#mustRemember && this.isUntouched(write)) writePlainly(this.#db, write);
    else mergeWrite(this.#db, write, numbered(this.#stamp, number));
  }
}
