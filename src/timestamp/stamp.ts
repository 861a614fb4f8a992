/**
 * Hybrid logical clock stamps (Kulkarni et al., *Logical Physical Clocks*, OPODIS 2014). A session stamps each
 * update later than every stamp that it has seen. Stamps order concurrent updates the same way at every replica. No
 * safety rule depends on them (rule A8).
 */

import type { SessionId } from '../base/ids.js';

export interface Stamp {
  /** Milliseconds since 1970 by the session's clock, or by a later stamp it was shown. */
  readonly physicalMs: number;
  /** Counts stamps of one millisecond: 0 to 2^32 - 1. */
  readonly logical: number;
}

export const ZERO_STAMP: Stamp = { physicalMs: 0, logical: 0 };

const LOGICAL_MAX = 2 ** 32 - 1;

/** The greatest physical part that has a text form: 36^9 - 1 ms, the year 5188. */
export const PHYSICAL_MAX_MS = 36 ** 9 - 1;

/**
 * A front end believes a replica's time up to this far ahead of its own clock and the stored data. It is half of the
 * time for which results are kept, so a stamp by such a clock expires no recent update.
 */
export const UNCONFIRMED_LEAD_MS = 12 * 3_600_000;

export function compareStamps(a: Stamp, b: Stamp): number {
  return a.physicalMs - b.physicalMs || a.logical - b.logical;
}

export const laterStamp = (a: Stamp, b: Stamp): Stamp => (compareStamps(a, b) >= 0 ? a : b);

/** If the clock is further behind the last stamp than this, that stamp came from a clock that was ahead. */
const BEHIND_MS = 1000;
const LOGICAL_MIDDLE = 2 ** 31;

/**
 * Returns a session's next stamp, which is later than `last` and follows the clock if possible. If the clock is far
 * behind `last`, the logical part follows the clock instead. Among sessions that have seen the same future stamp,
 * the later update then wins without any communication.
 */
export function nextStamp(last: Stamp, wallMs: number): Stamp {
  const physicalMs = Math.min(Math.max(Math.floor(wallMs), 0), PHYSICAL_MAX_MS);
  if (physicalMs > last.physicalMs) return { physicalMs, logical: 0 };
  if (last.logical === LOGICAL_MAX) return { physicalMs: last.physicalMs + 1, logical: 0 };
  const behindMs = last.physicalMs - physicalMs;
  const byClock = behindMs > BEHIND_MS ? LOGICAL_MIDDLE - behindMs : 0;
  return { physicalMs: last.physicalMs, logical: Math.max(last.logical + 1, byClock) };
}

/**
 * Encodes a stamp as text that sorts in update order by code units: physical part, logical part, session, digest.
 * The digest keeps replicas in agreement even if a faulty client gives two bodies the same stamp.
 */
export function stampText(stamp: Stamp, session: SessionId, digest: string): string {
  const physical = stampTextFrom(stamp.physicalMs);
  const logical = stamp.logical === 0 ? '0000000' : stamp.logical.toString(36).padStart(7, '0');
  return `${physical}${logical}${session}${digest}`;
}

/** Returns a text that sorts after all stamps of earlier milliseconds, and before all other stamps. */
export function stampTextFrom(physicalMs: number): string {
  let left = Math.min(Math.max(Math.floor(physicalMs), 0), PHYSICAL_MAX_MS);
  let text = '';
  for (let pair = 0; pair < 4; pair++) {
    text = (PAIRS[left % PAIRS.length] as string) + text;
    left = Math.floor(left / PAIRS.length);
  }
  return left.toString(36) + text;
}

/** Two digits each: `toString(36)` of a whole stamp takes four times as long. */
const PAIRS = Array.from({ length: 36 ** 2 }, (_, number) => number.toString(36).padStart(2, '0'));
