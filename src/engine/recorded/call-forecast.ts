/** Runs the `apply` of a logged call without its SQL writes, which costs far less than a trial (rule N9). */

import { FatalError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { isRefusal, orRefusal } from '../../base/refusal.js';
import { failureText } from '../../base/text/failure-text.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import type { LentDatabase } from '../guard/statement-guard.js';
import { TableWriter } from '../merged/table-writer.js';
import type { MergedTables } from '../merged/tables.js';
import type { MergedWrite } from '../merged/write.js';
import type { ServiceDatabase } from '../contract/service-database.js';

type Apply = (db: ServiceDatabase) => unknown;

export interface Run {
  readonly writes: readonly MergedWrite[];
  /** See `droppedBy`. */
  readonly dropped: string | null | undefined;
}

export interface Forecast extends Run {
  readonly skipped: readonly string[];
  /** Whether the execution may take another path, because `apply` uses a row or a statement's outcome. Runs `apply` again. */
  readonly isUncertain: () => boolean;
}

/** Ends a run. It is made once, because a stack trace would cost more than the run. */
const NOT_RUN = new Error('hearsay has not run this statement, because it only checks the update');

/** The outcomes of a writing statement besides one changed row: no row, many rows, and an error. */
const OTHER_OUTCOMES = [0, 1_000_000, NOT_RUN];

/**
 * Returns the refusal in spite of which the execution would write, or null. Returns undefined if `apply` throws or returns
 * a refusal, which the execution undoes and reports.
 */
export function droppedBy(apply: Apply, db: ServiceDatabase): string | null | undefined {
  let hasPassed = false;
  try {
    const outcome = orRefusal(() => void (hasPassed = !isRefusal(apply(db))));
    if (hasPassed) return isRefusal(outcome) ? failureText(outcome) : null;
  } catch (error) {
    if (error instanceof FatalError) throw error;
  }
  return undefined;
}

/** Assumes that each writing statement changes one row, and then tries other outcomes. A front end has no `db`. */
export function forecastOf(tables: MergedTables, apply: Apply, db?: LentDatabase): Forecast {
  let left: number = LIMITS.skippedStatements;
  const run = (outcomeAt: (index: number) => number | Error) => {
    const writes: MergedWrite[] = [];
    const recorder = new ReadingRecorder(db, tables, writes, (index) =>
      --left < 0 ? NOT_RUN : outcomeAt(index),
    );
    const dropped = droppedBy(apply, recorder);
    return { writes, dropped, skipped: recorder.skipped, isCut: recorder.lacksRows || left < 0 };
  };
  const { writes, dropped, skipped, isCut } = run(() => 1);
  const differsWith = (outcome: number | Error, from: number): boolean => {
    const other = run((index) => (index < from ? 1 : outcome));
    if (other.isCut || other.dropped === undefined) return other.isCut;
    return other.dropped !== dropped || other.skipped.some((sql, at) => sql !== skipped[at]);
  };
  const isUncertain = (): boolean =>
    isCut ||
    skipped.some(
      // A loop repeats a statement, and the first round stands for all.
      (sql, at) =>
        skipped.indexOf(sql) === at && OTHER_OUTCOMES.some((outcome) => differsWith(outcome, at)),
    );
  return { writes, dropped, skipped, isUncertain };
}

/** Skips the writing statements of `apply`, and rejects a later read, which would be wrong. */
class ReadingRecorder extends TableWriter implements Database {
  readonly skipped: string[] = [];
  lacksRows = false;
  readonly #db: LentDatabase | undefined;
  readonly #outcomeAt: (index: number) => number | Error;

  constructor(
    db: LentDatabase | undefined,
    tables: MergedTables,
    writes: MergedWrite[],
    outcomeAt: (index: number) => number | Error,
  ) {
    super(tables, (write) => writes.push(write), 'call');
    this.#db = db;
    this.#outcomeAt = outcomeAt;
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
    const outcome = this.#outcomeAt(this.skipped.push(sql) - 1);
    this.#db?.analyse(sql, params);
    if (typeof outcome === 'number') return outcome;
    throw outcome;
  }

  #readerOf(sql: string, params: readonly SqlValue[]): LentDatabase {
    const db = this.#db;
    if (db !== undefined && this.skipped.length === 0 && !db.analyse(sql, params).writes) return db;
    this.skipped.push(sql);
    this.lacksRows = true;
    throw NOT_RUN;
  }
}
