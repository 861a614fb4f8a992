/** Records the writing statements of a forced `apply`, and repeats them (rule N6). */

import { assert } from '../../base/assert.js';
import { FatalError } from '../../base/errors.js';
import type { Database, SqlRow, SqlValue } from '../../platform/ports/database.js';
import { ReadJson } from '../merged/json-as-text.js';
import { type Logging, TableWriter } from '../merged/table-writer.js';
import type { MergedTables } from '../merged/tables.js';
import type { MergedWrite } from '../merged/write.js';
import type { BeforeRead, LentDatabase } from '../guard/statement-guard.js';
import { loggedParameter, type LoggedStatement, parameterOf } from './decision.js';

/** The `db` of an `apply` in a trial. Statements run, and writes to merged tables only join the list. */
export class StatementRecorder extends TableWriter implements Database {
  readonly readJson: ReadJson;
  readonly #db: LentDatabase;
  readonly #statements: LoggedStatement[];
  readonly #beforeRead: BeforeRead;

  constructor(
    db: LentDatabase,
    tables: MergedTables,
    statements: LoggedStatement[],
    writes: MergedWrite[],
    logging: Logging,
    beforeRead: BeforeRead = () => {},
  ) {
    super(
      tables,
      (write) => {
        db.expectUsable();
        writes.push(write);
      },
      logging,
    );
    this.readJson = new ReadJson(tables);
    this.#db = db;
    this.#statements = statements;
    this.#beforeRead = beforeRead;
  }

  protected override get reader(): this {
    return this;
  }

  all<Row>(sql: string, params: readonly SqlValue[] = []): Row[] {
    return this.#noted(sql, params, true, () => this.#db.all<Row>(sql, params));
  }

  get<Row>(sql: string, params: readonly SqlValue[] = []): Row | undefined {
    return this.#noted(sql, params, true, () => this.#db.get<Row>(sql, params));
  }

  arrays(sql: string, params: readonly SqlValue[]): SqlValue[][] {
    return this.#noted(sql, params, false, () => this.#db.arrays(sql, params));
  }

  run(sql: string, params: readonly SqlValue[] = []): number {
    return this.#noted(sql, params, false, () => this.#db.run(sql, params));
  }

  /** A writing statement runs at once, because its caller may never iterate. So does a read that later writes could change. */
  walk(sql: string): Iterable<readonly SqlValue[]> {
    const { writes, causalReads } = this.#db.analyse(sql, []);
    return writes || causalReads.length > 0 ? this.arrays(sql, []) : this.#db.walk(sql);
  }

  #noted<Result>(
    sql: string,
    params: readonly SqlValue[],
    asObjects: boolean,
    run: () => Result,
  ): Result {
    // A mistake must throw before the statement is recorded, because a replay would not fail.
    const { writes, causalReads, written } = this.#db.analyse(sql, params, asObjects);
    if (causalReads.length > 0) {
      this.#beforeRead(causalReads);
      const rows = run();
      if (asObjects) this.readJson.note(causalReads, rows as SqlRow | SqlRow[] | undefined);
      return rows;
    }
    if (!writes) return run();
    const statement: LoggedStatement = [written, Array.from(params, loggedParameter)];
    this.#statements.push(statement);
    try {
      return run();
    } catch (error) {
      statement[2] = true;
      throw error;
    }
  }
}

/** Throws if a statement ends differently than it did at the primary. */
export function repeatStatements(db: Database, statements: readonly LoggedStatement[]): void {
  for (const [sql, params, hasFailed = false] of statements) {
    try {
      db.run(sql, params.map(parameterOf));
    } catch (error) {
      if (hasFailed && !(error instanceof FatalError)) continue;
      throw error;
    }
    assert(!hasFailed, `a statement has failed only at the primary; in SQL: ${sql}`);
  }
}
