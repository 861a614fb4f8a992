/** Reads the idempotency key of an HTTP update, and rejects a key that this cluster must not run. */

import { HearsayError } from '../../base/errors.js';
import { expectOwnSession } from '../../base/session-owner.js';
import { show } from '../../base/text/phrases.js';
import type { HttpRequest } from '../../platform/ports/transport.js';
import { readKey } from '../../platform/runtime/session-text.js';
import { compareStamps, type Stamp } from '../../timestamp/stamp.js';
import type { UpdateIdentity } from './sessions.js';

/** Returns the update's id, or null without a key. `seen` is the greatest stamp that the session was shown. */
export function keyOf({ headers, visitor }: HttpRequest, seen: Stamp): UpdateIdentity | null {
  const text = headers['idempotency-key'];
  if (text === undefined) return null;
  const key = readKey(String(text));
  if (visitor) expectOwnSession(key.session, visitor.user);
  const movedAt = headers['hearsay-moved-at'];
  if (movedAt !== undefined) expectAfterMove(key.stamp, String(movedAt));
  if (compareStamps(key.stamp, seen) > 0) return { answered: 0, ...key };
  // The update would lose against a value that the session has already read.
  const message =
    'the key is older than what this session has seen: fetch a key right before the update; to send an update ' +
    'again, send the same Hearsay-Timestamp too';
  throw new HearsayError('INVALID', message);
}

/** A key names no cluster, and an import brings no ids. So an earlier key may have run at the tenant's former cluster. */
function expectAfterMove({ physicalMs }: Stamp, movedAt: string): void {
  if (!/^\d{1,11}$/.test(movedAt)) {
    const message = `Hearsay-Moved-At must be the seconds since 1970, not ${show(movedAt)}: correct the proxy's route`;
    throw new HearsayError('INVALID', message);
  }
  if (physicalMs >= Number(movedAt) * 1000) return;
  const message =
    'the key is older than the move to this cluster, so the update may have run at the former cluster: ' +
    'read the state, and fetch a new key if the update is missing';
  throw new HearsayError('EXPIRED', message);
}
