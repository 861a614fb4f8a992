/** Claims: what a token states about its user, such as roles and a tenant. */

import { utf8ToBytes } from '@noble/hashes/utils.js';
import { isPlainObject } from './any-realm.js';
import { LIMITS } from './limits.js';

export type Claims = Readonly<Record<string, unknown>>;

export const NO_CLAIMS: Claims = Object.freeze({});

export const CLAIMS_FORM = `a JSON object of at most ${LIMITS.claimsBytes} bytes, such as {"roles":["manager"]}`;

/** Whether a token can carry this value as its claims. */
export function areClaims(value: unknown): value is Claims {
  if (!isPlainObject(value)) return false;
  try {
    return utf8ToBytes(JSON.stringify(value)).length <= LIMITS.claimsBytes;
  } catch {
    // The value has a cycle or a bigint.
    return false;
  }
}
