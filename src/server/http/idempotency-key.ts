/** Reads the idempotency key of an HTTP update, and rejects a key that this cluster must not run. */

import { HearsayError } from '../../base/errors.js';
import { expectOwnSession } from '../../base/session-owner.js';
import type { HttpRequest } from '../../platform/ports/transport.js';
import { isOfOtherCluster } from '../../platform/runtime/key-numbers.js';
import { readKey } from '../../platform/runtime/session-text.js';
import { compareStamps, type Stamp } from '../../timestamp/stamp.js';
import { UNKNOWN_CLUSTER } from '../../wire/messages/hello.js';
import type { UpdateIdentity } from './sessions.js';

const OF_OTHER_CLUSTER =
  'another cluster has issued this key, and may have run the update: read the state, and fetch a new key if the update is missing';

/** Returns the update's id, or null without a key. `seen` is the greatest stamp that the session was shown. */
export function keyOf(
  { headers, visitor }: HttpRequest,
  seen: Stamp,
  clusterId: string,
): UpdateIdentity | null {
  const text = headers['idempotency-key'];
  if (text === undefined) return null;
  const key = readKey(String(text));
  if (visitor) expectOwnSession(key.session, visitor.user);
  expectKnownCluster(clusterId);
  if (isOfOtherCluster(key, clusterId)) throw new HearsayError('EXPIRED', OF_OTHER_CLUSTER);
  if (compareStamps(key.stamp, seen) > 0) return { answered: 0, ...key };
  // The update would lose against a value that the session has already read.
  const message =
    'the key is older than what this session has seen: fetch a key right before the update; to send an update ' +
    'again, send the same Hearsay-Timestamp too';
  throw new HearsayError('INVALID', message);
}

/** A key names its cluster, so a front end needs that name to issue or check a key. */
export function expectKnownCluster(clusterId: string): void {
  if (clusterId !== UNKNOWN_CLUSTER) return;
  const message = 'this front end has not reached a replica yet: repeat the request';
  throw new HearsayError('UNAVAILABLE', message, { definite: true });
}
