/**
 * Keeps SQLite from the clock and the time zone. `'now'`, `'localtime'` and `'utc'` can reach a date function as
 * parameters or data, so only the running statement shows them. SQLite gets fixed values, and the statement fails.
 */

import type { Imports } from './webassembly.js';

let hasRead = false;

function read(): number {
  hasRead = true;
  return 0;
}

/** Replaces the two imports through which sql.js reads the time and the time zone, under their minified names. */
export const withoutClock = (imports: Imports): Imports => ({
  a: { ...imports['a'], d: read, A: read },
});

/** Call before a statement runs. */
export function resetClockReads(): void {
  hasRead = false;
}

/** Throws if SQLite has asked for the time or the time zone since `resetClockReads`. */
export function expectClockUnread(): void {
  if (!hasRead) return;
  throw new Error(
    "a date function read the clock or the time zone, which differ between replicas: instead of 'now', pass " +
      "timeMs or an argument, and instead of 'localtime' or 'utc', an offset such as '+2 hours'",
  );
}
