/** How far another member is behind a replica. Times are milliseconds since 1970, by that replica's clock. */
export interface PeerLag {
  readonly name: string;
  /** When the replica was last connected to the member; null while it is. */
  readonly absentSinceMs: number | null;
  /** The replica's records that the member has not reported. A record holds one or more updates. */
  readonly records: number;
  /** About the write time of the oldest among them, or null. */
  readonly oldestMs: number | null;
  /** Set while the member is connected but more than 5 s behind: since when, and the records received since. */
  readonly catchUp: { readonly sinceMs: number; readonly received: number } | null;
}

/** What a branch reports about itself (rule K11). */
export interface BranchHealth {
  /** At `full`, the branch refuses updates that add data. */
  readonly disk: 'ok' | 'low' | 'full';
  /** How far its clock is ahead of the members' time; 0 within 10 s. */
  readonly clockAheadMs: number;
  /** Updates that damage to its disk has made unreadable, in the last 30 days. */
  readonly lostUpdates: number;
  /** Set for 30 days after a refill that its history could supply only from this time on. */
  readonly historyFromMs?: number | undefined;
  /** Set for 30 days after its disk was replaced, copied or damaged, if the service has homes. */
  readonly mayRepeat?: boolean | undefined;
  readonly unsettledUpdates: number;
  readonly failedUpdates: number;
}

/** What a member knows of one branch. */
export interface BranchReport extends PeerLag {
  /** The branch has chosen this member as its relay. */
  readonly isRelayed: boolean;
  readonly roundTripMs: number | null;
  readonly serviceVersion: number | null;
  /** The release of the branch's latest known start. */
  readonly hearsayVersion?: string | null;
  /** The branch takes no updates until its service is upgraded. */
  readonly isOutdated: boolean;
  /** Its state differed at the latest comparison. */
  readonly differs: boolean;
  /** The branch's latest report. Null if none is known. */
  readonly health?: BranchHealth | null;
  /** By how many the branch's failed updates exceed the member's. */
  readonly furtherFailures?: number;
  /** Why a link of the branch last ended with an error. Null once a later link has lasted. */
  readonly rejection?: { readonly atMs: number; readonly reason: string } | null;
}

/** A branch as the voting members see it. The lag comes from the member with the newest report. */
export interface BranchStatus extends Omit<BranchReport, 'isRelayed'> {
  /** How long no member has been connected to the branch; 0 while one is. */
  readonly absentMs: number;
  /** The member through which the branch gossips, or null. */
  readonly relay: string | null;
  /** The members that a connected branch has not reached for a minute. */
  readonly unreached: readonly string[];
}
