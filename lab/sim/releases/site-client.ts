/** Makes a client that can reach only the given sites. */

import type { ClientHost } from '../hosts/client-host.js';
import type { World } from '../world.js';

export const USER = 'till';
/** Outlasts a whole rollout. */
export const PATIENT_MS = 60_000;
export const HASTY_MS = 3000;
export const ITEMS = [' Tea ', ' Tea ', 'Cake', 'milk'];

export function clientAt(
  world: World,
  sites: readonly string[],
  timeoutMs: number,
  user = USER,
): ClientHost {
  const host = world.newClient(sites, { user, timeoutMs });
  // A client would learn of the other front ends.
  for (const { name } of [...world.sites, ...world.frontends])
    if (!sites.includes(name)) world.network.cut(host.name, name, { breakAfterMs: 0 });
  return host;
}
