/** The lines of the change feed, as programs see them. */

/** A row of a merged table that an update wrote. The write may have lost against a later write. */
export interface WrittenKey {
  readonly table: string;
  /**
   * The key columns, as SQLite stores them. After `removeAll`, only the leading columns: read all rows that match.
   * Null if there were too many keys to list: read the whole table.
   */
  readonly key: Readonly<Record<string, string | number>> | null;
}

/** An executed update. */
export interface Change {
  /** The update id, `session:n`. */
  readonly id: string;
  readonly operation: string;
  readonly args: Readonly<Record<string, unknown>>;
  readonly user: string;
  /** The update's write time, ms since 1970. Changes are not sorted by it. */
  readonly timeMs: number;
  /** The result of a forced update that was not refused. */
  readonly result?: unknown;
  /** Why a forced update was refused, or why `apply` failed. */
  readonly error?: string;
  /** An earlier change has this id, and a retry has written these keys again. The operation is then `!rewrite`. */
  readonly isSecondBody?: true;
  readonly keys: readonly WrittenKey[];
  /** Pass it as `after` to continue after this change. */
  readonly cursor: string;
}

export interface ChangesOptions {
  /** The cursor of a change or of a backup. @default the feed starts at the oldest update kept */
  readonly after?: string | undefined;
  /** Waits for new changes. @default the feed ends after all updates that were acknowledged before the call */
  readonly follow?: boolean | undefined;
  /** Ends the feed, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}
