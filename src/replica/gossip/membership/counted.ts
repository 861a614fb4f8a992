/**
 * Decides whether this replica is in sync, and so counts among the R members of a fresh query (rule A10). It must
 * hold all that each other member first reported after this start. A lost disk or a damaged journal forgets
 * acknowledged updates. Until they are back, a quorum that includes this replica could miss them.
 */

import type { Origin } from '../../../base/ids.js';
import { type MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { isListed, isMemberIn } from './label.js';
import type { GossipState } from '../state.js';
import type { Turn } from '../turn.js';

/** All that the other members first reported, or null until each has reported. */
function firstReports(state: GossipState): VectorTimestamp | null {
  if (!isListed(state)) return null;
  let told = VectorTimestamp.zero;
  for (const { name } of state.membership.configuration.members) {
    // A new identity has no earlier acknowledgements to forget.
    if (name === state.self.name || state.self.boot.number === 1) continue;
    const heard = isMemberIn(state, state.membership.configuration, name)
      ? (state.peers.get(name)?.firstHeard ?? null)
      : null;
    if (heard === null) return null;
    told = told.merge(heard);
  }
  // Origins closed since then have left the timestamps, because every member holds their records.
  return state.membership.normalise(told).timestamp;
}

/** The records that a damaged journal has lost, and that no member has. */
export function lostForGood(state: GossipState): readonly MissingRange[] {
  const told = state.mustRecover && firstReports(state);
  if (told === null) return [];
  // Only `get` knows the counts of dropped origins.
  const get = (origin: Origin): number => Math.max(told.get(origin), state.durable.get(origin));
  return state.mustRecover?.missingFrom({ get }) ?? [];
}

export function updateCounted({ state, effects }: Turn): void {
  if (state.counted && state.mustRecover === null) return;
  const told = firstReports(state);
  if (told === null || lostForGood(state).length > 0) return;
  if (state.mustRecover?.leq(state.durable) === true) {
    state.mustRecover = null;
    effects.push({ kind: 'repaired' });
  }
  // The forced log must be complete too, which it is once the replica may vote.
  if (state.forced.durable.mayVote && told.leq(state.durable)) state.counted = true;
}
