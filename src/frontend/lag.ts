/**
 * Detects a replica that answers, but delays updates: its disk is slow, or it must first fetch a backlog (rule H, Lag).
 * Its delay then counts as distance, so that requests prefer every replica that would answer sooner.
 */

import { NEAR_MS } from '../base/distance.js';
import type { Name } from '../base/ids.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { HEDGE_MIN_MS, type PendingUpdate, type Replica } from './state.js';
import { assignTiers } from './tiers.js';
import type { Turn } from './turn.js';

/** A lag is remembered for at least this long. While the replica stays behind, the longer time applies. */
const SHORTEST_MS = 2000;
const LONGEST_MS = 30_000;

/** Judges how long an update has waited for a replica. Load that slows all replicas alike is no lag. */
export function noteWait({ state, nowMs }: Turn, pending: PendingUpdate, name: Name): void {
  const asked = pending.outstanding.get(name);
  const replica = state.replicas.get(name);
  if (asked === undefined || replica === undefined) return;
  const waitedMs = nowMs - asked.atMs - (replica.roundTripMs ?? 0);
  if (waitedMs < HEDGE_MIN_MS || waitedMs < replica.lagMs + NEAR_MS) return;
  if (!replica.isBehind && waitedMs < 2 * pending.fastestMs) return;
  replica.lagMs = waitedMs;
  replica.laggedAtMs = nowMs;
  assignTiers(state);
}

/** Checks at each heartbeat whether the replica holds what its peers had reported by its previous heartbeat. */
export function reviewLag({ state, nowMs }: Turn, replica: Replica): void {
  replica.isBehind = !replica.shouldHold.leq(replica.holds);
  replica.shouldHold = VectorTimestamp.zero;
  for (const { holds } of state.replicaByLink.values())
    replica.shouldHold = replica.shouldHold.merge(holds);
  const keptMs = replica.isBehind ? LONGEST_MS : SHORTEST_MS;
  if (replica.lagMs === 0 || nowMs - replica.laggedAtMs < keptMs) return;
  replica.lagMs = 0;
  assignTiers(state);
}
