/** Predicts the values that SQLite seeks or stores. Each function returns null if JavaScript cannot be sure. */

import { isBytes } from '../../../base/any-realm.js';
import type { SqlValue } from '../../../platform/ports/database.js';
import type { Affinity } from './layouts.js';

/** Text with these characters may not be what SQLite stores. */
const INEXACT_TEXT = /[\0\ufffd\p{Surrogate}]/u;
const MAY_BE_NUMBER = /^[\s\d.eE+-]+$/;
/** SQLite prints a REAL with 15 digits. */
const SHORT_INTEGER = /^-?\d{1,15}$/;

/** Whether a value means the same to JavaScript and SQLite. A larger number may be a rounded INTEGER. */
export function isExact(value: unknown): value is SqlValue {
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (typeof value === 'string') return !INEXACT_TEXT.test(value);
  return value === null || isBytes(value);
}

/** Returns all that a parameter or a column's value can become under an affinity. */
export function converted(given: unknown, affinity: Affinity): SqlValue[] | null {
  const value = typeof given === 'boolean' ? Number(given) : given;
  if (!isExact(value)) return null;
  // The service may reuse its bytes, and a Buffer would print differently in a range's name.
  if (isBytes(value)) return [new Uint8Array(value)];
  if (affinity === 'numeric' && typeof value === 'string' && MAY_BE_NUMBER.test(value))
    return SHORT_INTEGER.test(value) ? [Number(value)] : null;
  if (affinity !== 'text' || typeof value !== 'number') return [value];
  // JavaScript cannot tell an INTEGER from a REAL.
  return SHORT_INTEGER.test(String(value)) && !Object.is(value, -0)
    ? [`${value}`, `${value}.0`]
    : null;
}
