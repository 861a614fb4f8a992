/** The state that branches add to the gossip layer (rules K). */

import type { MemberId } from '../../base/ids.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';

/** The current connection between a branch and a member, as either end sees it. */
export interface BranchLink {
  /** The branch has chosen this member as its relay. */
  isRelay: boolean;
  isOutdated: boolean;
  /** The relay has sent or offered the entries up to this one. */
  sentEntries: number;
  /** The relay's gossip pauses until the branch has reported this. */
  offered: VectorTimestamp | null;
  /** The branch reports at once when its disk has this. */
  owedReport: VectorTimestamp | null;
  /** What the peer held at its last heartbeat. The next heartbeat makes this an offer. */
  announced: VectorTimestamp | null;
  /** A member's summary of all branches, which counts once the state covers `after`. */
  summary: { readonly held: VectorTimestamp; readonly after: VectorTimestamp } | null;
  heartbeatAtMs: number;
}

export const newBranchLink = (): BranchLink => ({
  isRelay: false,
  isOutdated: false,
  sentEntries: 0,
  offered: null,
  owedReport: null,
  announced: null,
  summary: null,
  heartbeatAtMs: Number.NEGATIVE_INFINITY,
});

/** What all branches hold, and the least of their floors (rule K5). */
export interface BranchSummary {
  readonly held: VectorTimestamp;
  readonly floorMs: number;
}

export interface BranchesState {
  /** The summary in this member's heartbeats. Its disk covers the reports behind that summary. */
  summary: BranchSummary;
  /** The next summary, which waits until both logs are durable up to here. */
  next: {
    readonly summary: BranchSummary;
    readonly length: number;
    readonly commit: number;
  } | null;
  /** The reports that an earlier start has stored. */
  storedReports: ReadonlyMap<MemberId | null, VectorTimestamp>;
  /** Why this branch takes no records until its service is upgraded, or null (rule K8). */
  outdated: string | null;
}

export const emptyBranchesState = (): BranchesState => ({
  summary: { held: VectorTimestamp.zero, floorMs: 0 },
  next: null,
  storedReports: new Map(),
  outdated: null,
});
