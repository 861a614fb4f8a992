/** Finds the primary in the replicas' heartbeats (rule B5). */

import { isLater } from '../timestamp/ballot.js';
import { isSilent } from './routing.js';
import { type FrontendState, isMember, type Replica } from './state.js';

/** How long a replica's report of the primary stays valid. */
const HINT_MS = 2000;

/** Returns the primary of the latest view that a replica reports, if that primary can be asked. */
export function primaryOf(state: FrontendState, nowMs: number): Replica | null {
  const latest = reportedPrimary(state, nowMs);
  const replica = latest === null ? undefined : state.replicas.get(latest.name);
  if (replica === undefined || replica.link === null || isSilent(replica, nowMs)) return null;
  if (!isMember(state, replica)) return null;
  return replica.status.value === 'OFFLINE' ? null : replica;
}

export function reportedPrimary(state: FrontendState, nowMs: number): Replica['primary'] {
  let latest: Replica['primary'] = null;
  for (const { link, primary, lastHeardMs } of state.replicas.values()) {
    if (link === null || primary === null || nowMs - lastHeardMs > HINT_MS) continue;
    if (latest === null || isLater(primary.view, latest.view)) latest = primary;
  }
  return latest;
}
