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
