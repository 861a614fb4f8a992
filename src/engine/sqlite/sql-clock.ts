/**
 * Keeps SQLite from the clock and the time zone. `'now'`, `'localtime'` and `'utc'` can reach a date function as
 * parameters or data, so only the running statement shows them. SQLite gets fixed values, and the statement fails.
 */

import type { Imports } from './webassembly.js';

/** The imports through which the builds read the time and the time zone. sql.js has minified names. */
const CLOCK_IMPORTS: Readonly<Record<string, readonly string[]>> = {
  a: ['d', 'A'],
  env: ['emscripten_date_now', '_localtime_js'],
};

let hasRead = false;

function read(): number {
  hasRead = true;
  return 0;
}

/** Returns the imports of either build, without its clock. */
export function withoutClock(imports: Imports): Imports {
  const changed = { ...imports };
  for (const [space, names] of Object.entries(CLOCK_IMPORTS)) {
    if (!(space in imports)) continue;
    changed[space] = {
      ...imports[space],
      ...Object.fromEntries(names.map((name) => [name, read])),
    };
  }
  return changed;
}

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
