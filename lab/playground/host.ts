/** What the hosts of clients and front ends share: virtual time, the network, and their core's one timer. */

import type { Network } from '../cores/network.js';
import type { VirtualTime } from '../cores/virtual-time.js';

export interface Surroundings {
  readonly time: VirtualTime;
  readonly network: Network;
}

/** Returns the function that performs a core's `wake` effects. Only the earliest time counts. */
export function timerFor(time: VirtualTime, tick: () => void): (atMs: number) => void {
  let dueMs = Number.POSITIVE_INFINITY;
  return (atMs) => {
    if (atMs >= dueMs) return;
    dueMs = atMs;
    time.at(atMs, () => {
      if (dueMs !== atMs) return;
      dueMs = Number.POSITIVE_INFINITY;
      tick();
    });
  };
}
