/**
 * Decides whether this replica is in sync, and so counts among the R members of a fresh query (rule A10). It must
 * hold all that each other member first reported after this start. A lost disk or a damaged journal forgets
 * acknowledged updates. Until they are back, a quorum that includes this replica could miss them.
 */

import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { isListed, isMemberIn } from './label.js';
import type { GossipState } from './state.js';
import { describeRanges, type Turn } from './turn.js';

const isFirstStart = ({ membership, self }: GossipState): boolean =>
  !membership.isForming && self.boot.number === 1;

export function updateCounted(turn: Turn): void {
  const { state } = turn;
  if (state.counted && state.mustRecover === null) return;
  let told = VectorTimestamp.zero;
  if (!isListed(state)) return;
  for (const { name } of state.membership.configuration.members) {
    // A new identity has no earlier acknowledgements to forget.
    if (name === state.self.name || isFirstStart(state)) continue;
    const heard = isMemberIn(state, state.membership.configuration, name)
      ? (state.peers.get(name)?.firstHeard ?? null)
      : null;
    if (heard === null) return;
    told = told.merge(heard);
  }
  // Origins closed since then have left the timestamps, because every member holds their records.
  told = state.membership.normalise(told).timestamp;
  const lost = state.mustRecover;
  if (lost !== null) {
    if (lost.leq(state.durable)) {
      state.mustRecover = null;
      turn.effects.push({ kind: 'repaired' });
    } else if (!lost.leq(told.merge(state.durable.value()))) {
      const nowhere = lost.missingFrom(told.merge(state.durable.value()));
      turn.effects.push({
        kind: 'halt',
        message:
          `the journal of ${state.self.name} was damaged, and no member has ${describeRanges(nowhere)}, ` +
          'which it held; move its data directory away to accept the loss: it then rejoins with the data of the other members',
      });
      return;
    }
  }
  // The forced log must be complete too, which it is once the replica may vote.
  if (state.forced.durable.mayVote && told.leq(state.durable)) state.counted = true;
}
