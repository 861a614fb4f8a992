/** Catches service functions that were written with `async`. A replica cannot wait for them. */

import { inspect } from 'node:util';
import { InvariantError } from '../base/assert.js';

/** `inspect` is the only way to read a promise's state without waiting. */
const UNFULFILLED = /^Promise \{\s+<(?:pending|rejected)>/;

/** Throws InvariantError if `returned` is a promise. */
export function expectSynchronous(operation: string, returned: unknown): void {
  if (!(returned instanceof Promise)) return;
  // An unhandled rejection would end the process.
  returned.catch(() => {});
  throw new InvariantError(`${operation} returned a promise: remove async and await from it`);
}

/** For functions without a result: also accepts an `async` function that ran to its end at once. */
export function expectFinished(operation: string, returned: unknown): void {
  if (
    returned instanceof Promise &&
    UNFULFILLED.test(inspect(returned, { colors: false, depth: 0 }))
  ) {
    expectSynchronous(operation, returned);
  }
}
