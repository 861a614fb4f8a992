/** The `db` of a causal `apply` whose writes are recorded (rule N2). It has no state, so SQL fails the update. */

import { assert, InvariantError } from '../../base/assert.js';
import { FatalError } from '../../base/errors.js';
import { failureText } from '../../base/text/failure-text.js';
import { isRefusal } from '../../base/refusal.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { expectFinished } from '../contract/promise-state.js';
import { ReturnedRefusal } from '../contract/returned-values.js';
import { type MergedTables, TableWriter } from '../merged/tables.js';
import type { MergedWrite } from '../merged/write.js';
import type { LentDatabase } from '../sql/statement-guard.js';

class Recorder extends TableWriter implements Database {
  /** Set by a statement, even if `apply` catches the error. */
  misuse: InvariantError | null = null;

  all(sql: string): never {
    this.misuse = new InvariantError(
      "a recorded apply has no SQL: read in `check`, and write with db.put and its siblings, or declare `logs: 'call'` " +
        `for the tables of \`schema.causal\`; in SQL: ${sql}`,
    );
    throw this.misuse;
  }

  get(sql: string): never {
    return this.all(sql);
  }

  arrays(sql: string): never {
    return this.all(sql);
  }

  run(sql: string): never {
    return this.all(sql);
  }
}

/** Returns the writes of `apply`. Throws what `apply` throws, and ReturnedRefusal if it refuses. */
export function writesOf(
  tables: MergedTables,
  operation: string,
  apply: (db: Database) => unknown,
): MergedWrite[] {
  const writes: MergedWrite[] = [];
  let isOpen = true;
  const recorder = new Recorder(tables, (write) => {
    assert(isOpen, 'an update used the database after it had returned');
    writes.push(write);
  });
  try {
    const returned = apply(recorder);
    if (recorder.misuse !== null) throw recorder.misuse;
    if (isRefusal(returned)) throw new ReturnedRefusal('REFUSED', failureText(returned));
    expectFinished(operation, returned);
    return writes;
  } finally {
    isOpen = false;
  }
}

/** The `db` of an `apply` with SQL, in a check. It skips writing statements, so a later read would be wrong. */
class ReadingRecorder extends TableWriter implements Database {
  #db: LentDatabase | null;

  constructor(db: LentDatabase, tables: MergedTables, writes: MergedWrite[]) {
    super(tables, (write) => writes.push(write));
    this.#db = db;
  }

  all<Row>(sql: string, params?: readonly SqlValue[]): Row[] {
    return this.#readable.all<Row>(sql, params);
  }

  get<Row>(sql: string, params?: readonly SqlValue[]): Row | undefined {
    return this.#readable.get<Row>(sql, params);
  }

  arrays(sql: string, params: readonly SqlValue[]): SqlValue[][] {
    return this.#readable.arrays(sql, params);
  }

  run(): number {
    this.#db = null;
    return 1;
  }

  get #readable(): LentDatabase {
    assert(this.#db !== null, 'a check cannot read what apply has written');
    return this.#db;
  }
}

/** Returns the merged writes of an `apply` that logs its call, as far as it runs without changing `db` (rule N9). */
export function foreseenWritesOf(
  db: LentDatabase,
  tables: MergedTables,
  apply: (db: Database) => unknown,
): MergedWrite[] {
  const writes: MergedWrite[] = [];
  try {
    apply(new ReadingRecorder(db, tables, writes));
  } catch (error) {
    // The execution reports the service's error.
    if (error instanceof FatalError) throw error;
  }
  return writes;
}
