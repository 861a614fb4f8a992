/** Decides when the writes of one update to merged tables run, and which stamp each write gets. */

import type { Database } from '../../platform/ports/database.js';
import { RecentWrites } from './recent-writes.js';
import type { MergedWrite } from './write.js';

/** A validated write. */
type Write = (stamp: string) => void;

export interface WriteSchedule {
  add(write: Write): void;
}

/** A schedule that also gets each write as data. */
export interface ObservingSchedule {
  add(run: Write, write: MergedWrite): void;
}

/** The stamp of an update's writes, and the number of the first. */
export interface FirstWrite {
  readonly stamp: string;
  readonly number: number;
}

/** Enough for the writes that share one update's stamp. */
const NUMBER_DIGITS = 5;

/** Orders the writes that share a stamp. A space sorts before every character of a stamp. */
export const numbered = (stamp: string, number: number): string =>
  `${stamp} ${number.toString(36).padStart(NUMBER_DIGITS, '0')}`;

/** Runs each write at once, for a causal `apply`. */
export class ImmediateWrites implements WriteSchedule {
  readonly #stamp: string;
  #count = 0;

  constructor(stamp: string) {
    this.#stamp = stamp;
  }

  add(write: Write): void {
    write(numbered(this.#stamp, this.#count++));
  }
}

/** The stamp of the last forced write is an entry under this table name, which no service can use. */
const LAST_FORCED = 'hearsay_forced';

/** Collects the writes of a forced update, and then runs them at one write time. */
export class ForcedWrites implements WriteSchedule {
  readonly #writes: Write[] = [];

  get isEmpty(): boolean {
    return this.#writes.length === 0;
  }

  add(write: Write): void {
    this.#writes.push(write);
  }

  /**
   * Runs the writes at the update's stamp, or directly after the last forced write if that is later. So forced writes
   * merge in their total order (rule B4). The entry may expire, because every later update is above the horizon.
   * Returns where the writes begin, or null if there are none.
   */
  run(db: Database, updateStamp: string): FirstWrite | null {
    if (this.isEmpty) return null;
    const entry = new RecentWrites(db, LAST_FORCED, []);
    const [lastStamp = '', lastNumber = ''] = entry.last('put').split(' ');
    const isLatest = updateStamp > lastStamp;
    const stamp = isLatest ? updateStamp : lastStamp;
    const number = isLatest ? 0 : Number.parseInt(lastNumber, 36) + 1;
    let count = number;
    for (const write of this.#writes) write(numbered(stamp, count++));
    entry.advanceOnlyPut(numbered(stamp, count - 1));
    return { stamp, number };
  }
}
