/** Waits in virtual time for a check to pass. */

import type { World } from '../../world.js';

const PATIENCE_MS = 120_000;
const LOOK_EVERY_MS = 250;

/** Resolves with the violations that remain when the patience ends. */
export async function whenRight(world: World, violations: () => string[]): Promise<string[]> {
  for (let waitedMs = 0; waitedMs < PATIENCE_MS && violations().length > 0;) {
    await world.pause(LOOK_EVERY_MS);
    waitedMs += LOOK_EVERY_MS;
  }
  return violations();
}
