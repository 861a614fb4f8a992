/**
 * The state of a service as the protocol sees it: an SQL database, derived from the log.
 * Statements are prepared once and kept; text goes in as text, so no value is ever pasted into SQL.
 */

export type SqlValue = string | number | null | Uint8Array;
export type SqlRow = Record<string, SqlValue>;

/** The database as a service's functions see it: reads and writes of its own tables. */
export interface Database {
  /** All rows of a query. */
  all<Row = SqlRow>(sql: string, params?: readonly SqlValue[]): Row[];
  /** The first row, or undefined when there is none. */
  get<Row = SqlRow>(sql: string, params?: readonly SqlValue[]): Row | undefined;
  /** Runs one statement that writes; answers the number of rows it changed. */
  run(sql: string, params?: readonly SqlValue[]): number;
  /**
   * The rows of a query as their values, read while they are walked through: for more than a list should
   * hold. Nothing may be written, or exported, meanwhile. @default `all` is used
   */
  readonly walk?: (sql: string) => Iterable<readonly SqlValue[]>;
}

/** A state that is kept elsewhere, so that a start need not load it. */
export interface KeptState {
  /** In words. */
  readonly where: string;
  /** What was saved with the state that is there; null: nothing has been saved yet. */
  readonly head: Uint8Array | null;
  /** The size of the state. */
  readonly bytes: number;
  /** What is in memory alone is as much as should be there. */
  readonly isDue: boolean;
  /**
   * The state as it is now. The function it answers saves that with its head, both or neither, however much is
   * written meanwhile; the functions are to be called in their order, each once the one before has resolved.
   */
  freeze(): (head: Uint8Array) => Promise<void>;
}

/** What writes add to the tables; negative if they remove more. */
export interface Growth {
  readonly rows: number;
  readonly bytes: number;
}

/** The same database as the node's driver sees it: with transactions and snapshots. */
export interface StateDatabase extends Database {
  /** While it is set, whoever reads rows for longer gets HearsayError TOO_LARGE. @default null */
  timeLimitMs?: number | null;
  /** Called for each INTEGER that `all` or `get` returns rounded, because no JavaScript number equals it. */
  onRounded?: (exact: bigint, column: string) => void;
  /** @default the state is in memory, and is lost with the process */
  readonly kept?: KeptState;
  /** Like `walk`, but returns integers beyond 2^53 as bigint. */
  walkExactly(sql: string): Iterable<readonly (SqlValue | bigint)[]>;
  /** Runs several statements without parameters (a schema). */
  exec(sql: string): void;
  /** Opens a transaction when none is open: many updates share one. */
  begin(): void;
  /**
   * Runs `work` in the shared transaction. If `work` throws, only its own writes are undone. Throws FatalError if
   * the database itself failed meanwhile (memory, storage), even if `work` caught that error.
   */
  atomically<Result>(work: () => Result): Result;
  /** Runs `work`, undoes all its writes, and returns what they would have added. Throws what `work` throws. */
  growthBy(work: () => void): Growth;
  /** The size of tables and indexes, without free pages. */
  usedBytes(): number;
  /** Commits the open transaction, if there is one. */
  commit(): void;
  /** The whole database as bytes; commits first. */
  export(): Uint8Array;
  /** Replaces the whole database by what `export` gave. */
  load(bytes: Uint8Array): void;
  close(): void;
}
