/**
 * The storage of an offline store: a list of texts to which several tabs append. No operation calls back before it
 * ends, so a tab that freezes between two tasks blocks no other tab.
 */

export interface LogEntry {
  /** Ascends in the order of the appends, from 1. */
  readonly position: number;
  readonly text: string;
}

/**
 * A method rejects with HearsayError if the storage fails. The error is definite only if nothing was written. After an
 * error that is retriable, a successful read shows whether the entries were written.
 */
export interface SharedLog {
  /** Appends `added` durably, and returns all entries after `position`, in one atomic step. The added entries come last. */
  exchange(position: number, added: readonly string[]): Promise<LogEntry[]>;
  /** Replaces all entries up to `summary.position` with `summary`, in one atomic step, unless a later summary came first. */
  replace(summary: LogEntry): Promise<void>;
  /** Deletes all texts, also if the storage is full. An empty text may stay. Positions continue. */
  clear(): Promise<void>;
  /** Asks the platform not to evict the log. Absent if it never does. */
  keep?(): void;
  /** Called when another tab has appended. A notice may be lost. */
  onAppend: () => void;
  close(): Promise<void>;
}
