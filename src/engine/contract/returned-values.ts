/** Checks what a service's functions return. Results must be JSON, and a replica cannot wait for a promise. */

import { inspect } from 'node:util';
import { isPlainObject, isPromise } from '../../base/any-realm.js';
import { InvariantError } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { Json } from './contract.js';

/** An `apply` returned `refuse(…)`, as opposed to throwing. */
export class ReturnedRefusal extends HearsayError {}

/** True for null, booleans, finite numbers, text, and arrays and plain objects of these. */
export const isJson = (value: unknown): value is Json => isJsonWithin(value, LIMITS.frameNesting);

/** Decoders reject deeper nesting and the key `__proto__`, in a snapshot as well as in a message. */
function isJsonWithin(value: unknown, levels: number): boolean {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return true;
    case 'number':
      return Number.isFinite(value);
    case 'object':
      break;
    default:
      return false;
  }
  if (value === null) return true;
  if (levels === 0) return false;
  const isJsonItem = (item: unknown): boolean => isJsonWithin(item, levels - 1);
  if (Array.isArray(value)) return value.every(isJsonItem);
  if (!isPlainObject(value)) return false;
  return !Object.hasOwn(value, '__proto__') && Object.values(value).every(isJsonItem);
}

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

/** Throws InvariantError if `returned` is a promise. */
export function expectSynchronous(operation: string, returned: unknown): void {
  if (!isPromise(returned)) return;
  // An unhandled rejection would end the process.
  returned.catch(() => {});
  throw new InvariantError(`${operation} returned a promise: remove async and await from it`);
}

/** For functions without a result: also accepts an `async` function that ran to its end at once. */
export function expectFinished(operation: string, returned: unknown): void {
  if (isUnfulfilled(returned)) expectSynchronous(operation, returned);
}
