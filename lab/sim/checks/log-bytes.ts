/** Checks that the logs stay within their byte limit (rule A13) in runs with large values. */

import type { World } from '../world.js';

/** Scaled down from production, so that some dozen values fill a log. */
export const LOG_BYTES_LIMIT = 64 * 1024;
export const VALUE_BYTES_MAX = 8 * 1024;

const LOOK_EVERY_MS = 100;

/** Replicas collect once a second, after a heartbeat of each peer. */
const COLLECT_MS = 10_000;

/** Watches the logs under faults. Returns the first violation, or null. */
export async function watchLogBytes(world: World, isOver: () => boolean): Promise<string | null> {
  let replicas = 0;
  while (!isOver()) {
    // Each side of a partition may fill its own log, and then receives the logs of the others.
    replicas = Math.max(replicas, world.replicas.length);
    const excess = excessOver(world, replicas * 2 * (LOG_BYTES_LIMIT + VALUE_BYTES_MAX));
    if (excess !== null) return excess;
    await world.pause(LOOK_EVERY_MS);
  }
  return null;
}

/** Once all members are back, a log keeps only what came after its last snapshot. Returns a violation, or null. */
export async function awaitSmallLogs(world: World): Promise<string | null> {
  const untilMs = world.scheduler.monotonicMs() + COLLECT_MS;
  for (;;) {
    const excess = excessOver(world, LOG_BYTES_LIMIT);
    if (excess === null || world.scheduler.monotonicMs() >= untilMs) return excess;
    await world.pause(LOOK_EVERY_MS);
  }
}

function excessOver({ replicas }: World, most: number): string | null {
  for (const { name, driver } of replicas) {
    const bytes = driver?.figures.logBytes ?? 0;
    if (bytes > most) return `the logs of ${name} hold ${bytes} bytes, more than ${most}`;
  }
  return null;
}
