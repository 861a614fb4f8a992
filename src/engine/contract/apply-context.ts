/** Builds the context of `apply`, for replicas and for the predictions of devices. */

import { fractionOf, timeOfStamp } from '../environment/update-time.js';
import type { ApplyContext, UpdateContext } from './contract.js';

/**
 * Derives the time and random numbers of `apply` from the update, so that all replicas agree. Later releases
 * replay old logs, so this derivation must never change.
 */
export function applyContextOf({ user, stamp, id }: UpdateContext): ApplyContext {
  let draws = 0;
  return {
    user,
    stamp,
    id,
    timeMs: timeOfStamp(stamp),
    random: () => fractionOf(`${id} ${stamp} ${draws++}`),
  };
}
