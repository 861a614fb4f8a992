/** Groups the connected replicas into tiers of about equal round trips (rule A20). */

import { NEAR_MS } from '../base/distance.js';
import type { Name } from '../base/ids.js';
import { countNearer } from './routing.js';
import {
  type FrontendState,
  HEDGE_MIN_MS,
  type LinkId,
  type PendingQuery,
  type Replica,
} from './state.js';
import type { Turn } from './turn.js';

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

/**
 * Whether to pass over a replica's answer, and ask nearer replicas again (rule A20). The session would depend on records
 * that its site may lack, and a cut at that moment would block it. A lone near replica is no better, because its
 * answer waits for a distant second holder.
 */
export function isPassedOver({ state, nowMs }: Turn, pending: PendingQuery, name: Name): boolean {
  const { calls, round, roundStartedAtMs } = pending;
  if (calls[0].isCheck) return false;
  // If the distant replica is still heard, the near replicas are slow and the site is not cut off.
  const heardAtMs = state.replicas.get(name)?.lastHeardMs ?? 0;
  if (round === 2 && heardAtMs - roundStartedAtMs >= HEDGE_MIN_MS) return false;
  return countNearer(state, name, nowMs) >= (calls[0].acceptsOneCopy ? 1 : 2);
}
