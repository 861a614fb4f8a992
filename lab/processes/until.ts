/** Waiting for conditions of the real world. The deadline is for broken code only. */

import { setTimeout as sleep } from 'node:timers/promises';

const PATIENCE_MS = 60_000;
const LOOK_AGAIN_MS = 10;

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
  while (!(await look())) {
    if (performance.now() > endMs) throw new Error(`waited in vain for ${what}`);
    await sleep(everyMs);
  }
}
