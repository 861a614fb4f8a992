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
