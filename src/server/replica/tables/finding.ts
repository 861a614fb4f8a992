/** A reason why stored rows may not fit this build. */

export interface Finding {
  readonly cause: string;
  /** What may follow if the replica serves all the same. */
  readonly risk: string;
  readonly remedy: string;
  /** Whether the start is refused. */
  readonly refuses: boolean;
}
