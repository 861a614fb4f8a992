/** Derives the cluster id of stored data that know their first members by name alone (rule C7). */

import { digestOf } from '../../../base/digest.js';
import { FatalError } from '../../../base/errors.js';
import type { MemberAddress } from '../../../wire/messages.js';
import { pack } from '../../../wire/msgpack.js';

/** Returns a digest of the service and the names. Throws FatalError without `--members`. */
export function listedClusterId(
  service: string,
  listed: readonly MemberAddress[],
  where: string,
): string {
  if (listed.length === 0)
    throw new FatalError(
      `${where} was made with --members: start it with its original --members, or choose another --data`,
    );
  return digestOf(pack([service, listed.map(({ name }) => name).sort()])).slice(0, 16);
}
