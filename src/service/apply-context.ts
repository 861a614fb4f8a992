/** The time and the random numbers that `apply` may use. Both follow from the update, so all replicas agree. */

import { digestOf } from '../base/digest.js';
import type { ApplyContext, UpdateContext } from './contract.js';

/** A stamp's text begins with its milliseconds, in base 36. */
const TIME_DIGITS = 9;
/** 52 bits: a double holds them exactly. */
const RANDOM_DIGITS = 13;

const encoder = new TextEncoder();

/** Logs are replayed by later releases, so the way in which these values are derived must never change. */
export function applyContextOf({ user, stamp, id }: UpdateContext): ApplyContext {
  let draws = 0;
  return {
    user,
    stamp,
    id,
    timeMs: Number.parseInt(stamp.slice(0, TIME_DIGITS), 36) || 0,
    random() {
      const digest = digestOf(encoder.encode(`${id} ${stamp} ${draws++}`));
      return Number.parseInt(digest.slice(0, RANDOM_DIGITS), 16) / 16 ** RANDOM_DIGITS;
    },
  };
}
