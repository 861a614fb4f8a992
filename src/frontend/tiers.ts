/** Groups the connected replicas into tiers of about equal round trips (rule A20). */

import { NEAR_MS } from '../base/distance.js';
import type { FrontendState, LinkId, Replica } from './state.js';

/** A replica keeps its rank after a smaller change. Otherwise a replica at the edge of a tier would flap. */
const IGNORED_CHANGE_MS = NEAR_MS / 3;

export function onRoundTrip(state: FrontendState, link: LinkId, roundTripMs: number): void {
  const replica = state.replicaByLink.get(link);
  if (replica === undefined) return;
  replica.roundTripMs = roundTripMs;
  if (Math.abs(roundTripMs - replica.rankedMs) < IGNORED_CHANGE_MS) return;
  replica.rankedMs = roundTripMs;
  assignTiers(state);
}

const delayOf = ({ rankedMs, lagMs }: Replica): number => rankedMs + lagMs;

/** Each tier reaches `NEAR_MS` beyond its nearest replica. Unmeasured replicas form the last tier. */
export function assignTiers({ replicaByLink }: FrontendState): void {
  const replicas = [...replicaByLink.values()].sort((one, other) => delayOf(one) - delayOf(other));
  let tier = -1;
  let reachMs = Number.NEGATIVE_INFINITY;
  for (const replica of replicas) {
    if (delayOf(replica) > reachMs) {
      tier++;
      reachMs = delayOf(replica) + NEAR_MS;
    }
    replica.tier = tier;
  }
}
