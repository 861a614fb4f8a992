/** Finds out whether an `async` function of a service has run to its end. */

import { inspect } from 'node:util';

const UNFULFILLED = /^Promise \{\s+<(?:pending|rejected)>/;

/** `inspect` is the only way to read a promise's state without waiting. */
export function isUnfulfilled(value: unknown): boolean {
  if (!(value instanceof Promise)) return false;
  try {
    return UNFULFILLED.test(inspect(value, { colors: false, depth: 0 }));
  } catch {
    // A getter of the promise's error has thrown.
    return true;
  }
}
