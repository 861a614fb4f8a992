/**
 * Finds the tables that statements read and change, for watched queries. A statement's compiled program opens the
 * real tables behind views, triggers and foreign-key actions, so EXPLAIN shows all of them in both SQLite builds.
 */

import type { SqlValue, TableTracking } from '../../platform/ports/database.js';
import type { SqlConnection, SqlStatement } from './sql-engine.js';

interface Footprint {
  readonly reads: readonly string[];
  readonly writes: readonly string[];
}

/** EXPLAIN numbers the main database 0 and the temporary one 1. */
const ROOT_PAGES = `SELECT '0 ' || rootpage, tbl_name FROM sqlite_schema WHERE rootpage > 0
  UNION ALL SELECT '1 ' || rootpage, tbl_name FROM sqlite_temp_schema WHERE rootpage > 0`;

export class TableTracker implements TableTracking {
  recordsChanges = false;
  readonly #connection: () => SqlConnection;
  readonly #counters = new WeakMap<SqlConnection, SqlStatement>();
  /** A change of the schema frees all statements, and their footprints with them. */
  readonly #footprints = new WeakMap<SqlStatement, Footprint>();
  readonly #changed = new Set<string>();
  #read: Set<string> | null = null;

  constructor(connection: () => SqlConnection) {
    this.#connection = connection;
  }

  recordReads<Result>(into: Set<string>, work: () => Result): Result {
    this.#read = into;
    try {
      return work();
    } finally {
      this.#read = null;
    }
  }

  /** Ends a `recordReads` that was interrupted. */
  onInterrupted(): void {
    this.#read = null;
  }

  takeChanged(): readonly string[] {
    if (this.#changed.size === 0) return [];
    const tables = [...this.#changed];
    this.#changed.clear();
    return tables;
  }

  onRead(statement: SqlStatement): void {
    if (this.#read === null) return;
    for (const table of this.#footprintOf(statement).reads) this.#read.add(table);
  }

  /** Runs a writing statement. A write that is rolled back later still counts, which only costs a needless query. */
  onWrite<Input, Result>(
    statement: SqlStatement,
    run: (input: Input) => Result,
    input: Input,
  ): Result {
    const { writes } = this.#footprintOf(statement);
    if (writes.every((table) => this.#changed.has(table))) return run(input);
    const before = this.#totalChanges();
    let hasChanged = true;
    try {
      const result = run(input);
      // With RETURNING, SQLite counts the rows only when the statement ends.
      statement.reset();
      hasChanged = this.#totalChanges() !== before;
      return result;
    } finally {
      if (hasChanged) for (const table of writes) this.#changed.add(table);
    }
  }

  /** Counts every table as changed, after a script or a load. */
  onUnknownWrites(): void {
    if (!this.recordsChanges) return;
    for (const table of this.#tablesByRoot().values()) this.#changed.add(table);
  }

  /** SQLite's count of changed rows. Unlike a statement's own count, it includes the rows of triggers. */
  #totalChanges(): SqlValue | undefined {
    const connection = this.#connection();
    const counter = this.#counters.get(connection) ?? connection.prepare('SELECT total_changes()');
    this.#counters.set(connection, counter);
    try {
      counter.step();
      return counter.get()[0];
    } finally {
      counter.reset();
    }
  }

  #footprintOf(statement: SqlStatement): Footprint {
    let footprint = this.#footprints.get(statement);
    if (footprint === undefined) {
      footprint = this.#explain(statement.getSQL());
      this.#footprints.set(statement, footprint);
    }
    return footprint;
  }

  #explain(sql: string): Footprint {
    // The statement guard runs EXPLAIN itself, in the middle of a query.
    if (/^\s*EXPLAIN\b/i.test(sql)) return { reads: [], writes: [] };
    const tables = this.#tablesByRoot();
    const reads = new Set<string>();
    const writes = new Set<string>();
    const add = (to: Set<string>, database?: SqlValue, root?: SqlValue): void => {
      const table = tables.get(`${Number(database)} ${Number(root)}`);
      if (table !== undefined) to.add(table);
    };
    for (const [, opcode, p1, p2, p3] of this.#rows(`EXPLAIN ${sql}`)) {
      if (opcode === 'OpenRead' || opcode === 'ReopenIdx') add(reads, p3, p2);
      else if (opcode === 'OpenWrite') add(writes, p3, p2);
      else if (opcode === 'Clear') add(writes, p2, p1);
    }
    return { reads: [...reads], writes: [...writes] };
  }

  #tablesByRoot(): ReadonlyMap<string, string> {
    return new Map(this.#rows(ROOT_PAGES).map(([root, table]) => [String(root), String(table)]));
  }

  #rows(sql: string): SqlValue[][] {
    const statement = this.#connection().prepare(sql);
    try {
      const rows: SqlValue[][] = [];
      while (statement.step()) rows.push(statement.get());
      return rows;
    } finally {
      statement.free();
    }
  }
}
