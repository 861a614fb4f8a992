/** Finds the missing row that an update with `logs: 'call'` would edit, or the forced table that it would write (rules N9, N11). Also finds a refusal that it would drop, a mistake in its SQL, and a counter that could wrap. */

import { assert } from '../../base/assert.js';
import { FatalError } from '../../base/errors.js';
import { isRefusal, orRefusal } from '../../base/refusal.js';
import { failureText } from '../../base/text/failure-text.js';
import type { Database, SqlValue, StateDatabase } from '../../platform/ports/database.js';
import { overflowIn } from '../merged/counter-range.js';
import { TableWriter } from '../merged/table-writer.js';
import type { MergedTables } from '../merged/tables.js';
import type { MergedWrite } from '../merged/write.js';
import type { Access, LentDatabase } from '../guard/statement-guard.js';
import { missingIn, missingParentIn, needsIn } from './needed-rows.js';
import { forcedWriteIn } from './recorder.js';
import { StatementRecorder } from './statements.js';

export interface CheckedCall {
  readonly operation: string;
  readonly tables: MergedTables;
  readonly lend: (access: Access, use: (db: LentDatabase) => void) => void;
  /** Returns a mistake that the guard has found in a statement of `apply`. */
  readonly mistake: () => string | undefined;
  /** Must see the same time and random numbers in each run. */
  readonly apply: (db: Database) => unknown;
}

/** Returns a dropped refusal, the refusal for a forced table or for the first missing row, or null. Leaves `db` as it is. */
export function missingInCall(db: StateDatabase, call: CheckedCall): string | null {
  const { tables, lend } = call;
  // A front end asks for no check then.
  if (tables.size === 0) return null;
  let dropped: string | null = null;
  /** The execution would write in spite of a dropped refusal. It handles a returned or thrown refusal by itself. */
  const apply = (recorder: Database): void => {
    let hasPassed = false;
    const outcome = orRefusal(() => void (hasPassed = !isRefusal(call.apply(recorder))));
    if (hasPassed && isRefusal(outcome)) dropped = failureText(outcome);
  };
  const missingAfter = (run: (writes: MergedWrite[]) => void): string | null => {
    const writes: MergedWrite[] = [];
    dropped = null;
    try {
      run(writes);
    } catch (error) {
      // The execution reports the service's error.
      if (error instanceof FatalError) throw error;
    }
    return (
      call.mistake() ??
      dropped ??
      forcedWriteIn(call.operation, writes) ??
      parentRemovalIn(call.operation, writes) ??
      missingIn(db, writes, needsIn(writes)) ??
      missingParentIn(db, writes) ??
      overflowIn(db, writes)
    );
  };
  let hasSkipped = false;
  const foreseen = missingAfter((writes) =>
    lend('apply-causal', (lent) =>
      apply(new ReadingRecorder(lent, tables, writes, () => (hasSkipped = true))),
    ),
  );
  // A skipped statement may hide a later write to a forced table, or to a reference.
  const isInDoubt =
    foreseen !== null ||
    [...tables.values()].some(({ isForced, references }) => isForced || references.length > 0);
  if (!hasSkipped || !isInDoubt) return foreseen;
  // Trials cannot nest. A refusal only ends a dry run, and the replica then checks that update again (rule A27).
  if (db.isInTrial === true) return foreseen ?? 'the update needs a check of its own';
  // The count of a skipped statement was a guess, so the statements run before the update is refused.
  assert(db.inTrial !== undefined, 'the database cannot undo a trial');
  return db.inTrial(() =>
    missingAfter((writes) =>
      lend('apply-causal', (writable) =>
        apply(new StatementRecorder(writable, tables, [], writes, 'call')),
      ),
    ),
  );
}

/** Each replica would cascade by its own build, so no logged call cascades (rule N20). */
function parentRemovalIn(operation: string, writes: readonly MergedWrite[]): string | null {
  const removal = writes.find(
    ({ method, table }) => method.startsWith('remove') && table.referrers.length > 0,
  );
  if (removal === undefined) return null;
  return `other rows refer to ${removal.table.name}, so a logged call cannot remove its rows: remove \`logs: 'call'\` from ${operation}`;
}

/** Skips the writing statements of `apply`, and rejects a later read, which would be wrong. */
class ReadingRecorder extends TableWriter implements Database {
  readonly #db: LentDatabase;
  readonly #onSkip: () => void;
  #hasSkipped = false;

  constructor(db: LentDatabase, tables: MergedTables, writes: MergedWrite[], onSkip: () => void) {
    super(tables, (write) => writes.push(write), 'call');
    this.#db = db;
    this.#onSkip = onSkip;
  }

  all<Row>(sql: string, params: readonly SqlValue[] = []): Row[] {
    return this.#readerOf(sql, params).all<Row>(sql, params);
  }

  get<Row>(sql: string, params: readonly SqlValue[] = []): Row | undefined {
    return this.#readerOf(sql, params).get<Row>(sql, params);
  }

  arrays(sql: string, params: readonly SqlValue[]): SqlValue[][] {
    return this.#readerOf(sql, params).arrays(sql, params);
  }

  run(sql: string, params: readonly SqlValue[] = []): number {
    this.#hasSkipped = true;
    this.#onSkip();
    this.#db.analyse(sql, params);
    return 1;
  }

  #readerOf(sql: string, params: readonly SqlValue[]): LentDatabase {
    assert(!this.#hasSkipped, 'a check cannot read what apply has written');
    assert(!this.#db.analyse(sql, params).writes, 'a check cannot write');
    return this.#db;
  }
}
