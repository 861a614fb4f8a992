/** Builds the context of `apply`, for replicas and for the predictions of devices. */

import { fractionOf, timeOfStamp } from '../environment/update-time.js';
import type { ApplyContext, UpdateContext } from './contract.js';

export interface RunContext extends UpdateContext {
  /** The update has the mark by which its random numbers ignore its stamp (rule A24). */
  readonly isMarked?: boolean;
}

/** A schema draws from the id itself, so `apply` needs another seed. */
export const seedOf = ({ id, stamp, isMarked }: RunContext): string =>
  `${id} ${isMarked === true ? 'marked' : stamp}`;

/**
 * Derives the time and random numbers of `apply` from the update, so that all replicas agree. Later releases
 * replay old logs, so this derivation must never change.
 */
export function applyContextOf(context: RunContext): ApplyContext {
  const { user, stamp, id } = context;
  let draws = 0;
  return {
    user,
    stamp,
    id,
    timeMs: timeOfStamp(stamp),
    random: () => fractionOf(`${seedOf(context)} ${draws++}`),
  };
}
