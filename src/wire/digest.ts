/**
 * The digest that distinguishes two bodies with one update id (rule A6): the first 16 bytes of the SHA-256 of
 * `[operation, arguments with sorted keys, user, [physical ms, logical, session]]` in MessagePack. Recorded writes are a fifth item.
 * Every replica computes it itself. The digest in an alias needs no trust: a wrong digest matches no body.
 */

import { digestOf } from '../base/digest.js';
import type { SessionId } from '../base/ids.js';
import type { Stamp } from '../timestamp/stamp.js';
import type { Arguments } from './arguments.js';
import { packWellFormed } from './msgpack.js';
import type { UpdateBody } from '../log/record.js';

export function bodyDigest(
  operation: string,
  args: Arguments,
  user: string,
  stamp: Stamp,
  session: SessionId,
  writes?: string,
): string {
  const sortedArgs = hasSortedKeys(args) ? args : withSortedKeys(args);
  const time = [stamp.physicalMs, stamp.logical, session];
  return digestOf(
    packWellFormed(
      writes === undefined
        ? [operation, sortedArgs, user, time]
        : [operation, sortedArgs, user, time, writes],
    ),
  );
}

type Call = Omit<UpdateBody, 'digest'>;

export const callDigest = ({ operation, args, user, stamp, session }: Call): string =>
  bodyDigest(operation, args, user, stamp, session);

/** Completes a body with its digest. */
export function bodyFrom(
  { session, n, stamp, operation, user }: Omit<Call, 'args'>,
  args: Arguments,
  writes?: string,
  sent?: string,
): UpdateBody {
  const digest = bodyDigest(operation, args, user, stamp, session, writes);
  return (writes ?? sent) === undefined
    ? { session, n, digest, stamp, operation, args, user }
    : { session, n, digest, stamp, operation, args, user, sent, writes };
}

/** Most arguments are already sorted, and checking is much cheaper than copying. */
function hasSortedKeys(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true;
  if (Array.isArray(value)) return value.every(hasSortedKeys);
  let previous = '';
  for (const key in value) {
    if (key < previous || !hasSortedKeys((value as Arguments)[key])) return false;
    previous = key;
  }
  return true;
}

/** Sorts keys by UTF-16 units. Objects become Maps, because an object lists "9" before "10". */
function withSortedKeys(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(withSortedKeys);
  const sorted = new Map<string, unknown>();
  for (const key of Object.keys(value).sort())
    sorted.set(key, withSortedKeys((value as Arguments)[key]));
  return sorted;
}
