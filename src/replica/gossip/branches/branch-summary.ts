/**
 * Tells a branch what the other branches hold and promise (rule K5). Branches never meet, but each may create a second
 * record of another's update. So compaction (A13) and the horizon (A32) must wait for all of them.
 */

import type { Member } from '../../../log/membership.js';
import { branchesIn } from '../../../log/membership.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { BranchSummary } from './branch-state.js';
import { hasOpenQuestion } from '../retention/horizon.js';
import type { GossipState } from '../state.js';

/** Publishes the waiting summary once the disk covers its reports, and computes the next summary. */
export function summariseBranches(state: GossipState): void {
  const { branches, compaction, membership, log, forced, durableLength, self } = state;
  if (self.branch !== undefined) return;
  const { next } = branches;
  if (next !== null && (durableLength < next.length || forced.durable.commit < next.commit)) return;
  if (next !== null) branches.summary = next.summary;
  const summaries = membership.electorates
    .flatMap(branchesIn)
    .map((each) => summaryOf(state, each));
  branches.next =
    summaries.length === 0
      ? null
      : { summary: leastOf(state, summaries), length: log.length, commit: forced.log.commit };
  const { floorMs = 0 } = branches.next?.summary ?? {};
  compaction.rememberedFromMs = Math.max(compaction.rememberedFromMs, floorMs);
}

function summaryOf({ peers, branches, value }: GossipState, { name, id }: Member): BranchSummary {
  const peer = peers.get(name);
  if (peer?.memberId === id) return { held: peer.covered, floorMs: peer.floorMs };
  const stored = branches.storedReports.get(id);
  return { held: stored?.leq(value) === true ? stored : VectorTimestamp.zero, floorMs: 0 };
}

function leastOf(state: GossipState, summaries: readonly BranchSummary[]): BranchSummary {
  const held = VectorTimestamp.of(
    [...state.value.value()].map(([origin]) => [
      origin,
      Math.min(...summaries.map((each) => each.held.get(origin))),
    ]),
  );
  const floorMs = hasOpenQuestion(state) ? 0 : Math.min(...summaries.map((each) => each.floorMs));
  return { held, floorMs };
}
