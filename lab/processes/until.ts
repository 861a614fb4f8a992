/** Waiting for conditions of the real world. The deadline is for broken code only. */

import { setTimeout as sleep } from 'node:timers/promises';

const PATIENCE_MS = 60_000;
const LOOK_AGAIN_MS = 10;
/** A slow check keeps other processes busy, so the pause after it is this many times as long, up to a limit. */
const REST = { factor: 8, longestMs: 150 };

/**
 * Looks until `look` answers true; rejects with what it throws, or when that takes far too long. A look that
 * costs other processes something is taken less often, `everyMs`.
 */
export async function until(
  what: string,
  look: () => Promise<boolean>,
  everyMs = LOOK_AGAIN_MS,
  patienceMs = PATIENCE_MS,
): Promise<void> {
  const endMs = performance.now() + patienceMs;
  for (;;) {
    const beganMs = performance.now();
    if (await look()) return;
    const nowMs = performance.now();
    if (nowMs > endMs) throw new Error(`waited in vain for ${what}`);
    await sleep(Math.max(everyMs, Math.min(REST.factor * (nowMs - beganMs), REST.longestMs)));
  }
}
