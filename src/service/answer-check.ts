/** Whether a query's answer can travel: JSON, nothing else. What is not would break a connection. */

import { LIMITS } from '../base/limits.js';
import type { Json } from './contract.js';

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
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) return false;
  return !Object.hasOwn(value, '__proto__') && Object.values(value).every(isJsonItem);
}
