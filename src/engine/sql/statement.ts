/**
 * Runs an allowed statement as the service's edition defines it (docs/reference/upgrades.md). Each time that the other edition could
 * give another result, the statement reports that to the database's `onDifference`.
 */

import { isBytes } from '../../base/any-realm.js';
import { InvariantError } from '../../base/assert.js';
import { ADOPT_EDITION } from '../../base/text/current-advice.js';
import { FatalError } from '../../base/errors.js';
import { isLargeInteger } from '../../base/large-integer.js';
import { LIMITS } from '../../base/limits.js';
import { shortened } from '../../base/text/phrases.js';
import type {
  Edition,
  EditionDifference,
  SqlRow,
  SqlValue,
  StatementDatabase,
} from '../../platform/ports/database.js';
import { REPLACED_FUNCTIONS, unportableCallIn } from './functions.js';
import {
  HALF_CHARACTER,
  hasHalfCharacter,
  misnumberedParameterIn,
  quotedTextIn,
  repeatedColumnsIn,
} from './mistakes.js';
import { type ParameterUse, parameterUsesOf } from './parameter-flow.js';
import { explain, type Instruction } from './program.js';
import { RowOrder } from './row-order.js';
import { callsIn, hasWord, type Piece, piecesOf } from './syntax.js';

/** The running service function. */
export interface Caller {
  readonly db: StatementDatabase;
  /** The service and the operation, for messages. */
  readonly title: string;
  /** The function is a rule or a `check`, so a doubtful row must fail it. */
  readonly decides?: boolean;
}

/** What the guard knows of a statement that it allows. */
export interface Analysis {
  readonly sql: string;
  readonly pieces: readonly Piece[];
  readonly program: readonly Instruction[];
  readonly params: readonly SqlValue[];
  readonly edition: Edition;
  /** `merge` is a statement of hearsay itself, which means the same in both editions. */
  readonly role: 'read' | 'apply' | 'seed' | 'merge';
  readonly tables: Iterable<string>;
  /** The statement uses a function that edition 1 refuses in this role. */
  readonly needsEdition2: boolean;
  /** In a trial: the tables outside `schema.forced` that the statement reads (rule N10). */
  readonly trialReads: readonly string[];
}

export const isWriting = (program: readonly Instruction[]): boolean =>
  program.some(({ opcode, p2 }) => opcode === 'Transaction' && p2 > 0);

/** A difference between the editions. */
export interface Finding {
  readonly kind: EditionDifference['kind'];
  /** Completes "OPERATION …" with the behaviour in edition 1 and the remedy; null if a warning would not help. */
  readonly advice: string | null;
}

export const FUNCTION_OF_ONE_EDITION: Finding = { kind: 'function', advice: null };

const LARGE_INTEGER: Finding = {
  kind: 'large-integer',
  advice:
    'passes a whole number of 2^31 or more, which edition 1 binds as REAL, so a division keeps its fraction and text ' +
    `ends in ".0": ${ADOPT_EDITION}`,
};
const ODD_PARAMETER: Finding = {
  kind: 'parameter',
  advice:
    'passes a parameter that is no text, number, null or Uint8Array, which edition 3 refuses: convert the value',
};
const STALE_COUNT: Finding = {
  kind: 'count',
  advice: `calls db.run, which in edition 1 returns the count of an earlier statement here: use db.all, or ${ADOPT_EDITION}`,
};
const COMMENT_BEFORE_RUN: Finding = { kind: 'count', advice: null };
const UNORDERED: Finding = {
  kind: 'row-order',
  advice:
    'selects rows without ORDER BY, so an index can change what the update does: add an ORDER BY that ends with the ' +
    `key, or ${ADOPT_EDITION}`,
};
const TIES: Finding = { kind: 'row-order', advice: null };

const MISSED_SOURCE =
  'edition 2 does not sort the rows of a table in parentheses or single quotes, so an index can change what the ' +
  'update does: add an ORDER BY that ends with the key';

export class Statement {
  /** The reason for which edition 2 refuses the statement. */
  readonly #refusal: string | undefined;
  readonly written: string;
  /** The text that runs. */
  readonly #sql: string;
  readonly #edition: Edition;
  readonly #role: Analysis['role'];
  /** Null until the first large whole number. */
  #uses: readonly ParameterUse[] | null = null;
  /** The differences that every run has. */
  readonly #findings: Finding[] = [];
  readonly #mistakes: string[] = [];
  /** The mistakes that matter only if rows become objects. Null until the statement has returned such rows. */
  #repeatedColumns: readonly string[] | null = null;
  /** The last listener that got each mistake. Further runs need not build the warning. */
  readonly #listeners = new Map<string, unknown>();
  readonly writes: boolean;
  readonly trialReads: Analysis['trialReads'];
  readonly #hasReturning: boolean;
  readonly #hasLeadingComment: boolean;

  constructor(db: StatementDatabase, analysis: Analysis) {
    const { sql, pieces, program, params, edition, role } = analysis;
    const start = pieces[0]?.start ?? 0;
    this.written = sql;
    this.#sql = sql;
    this.#edition = edition;
    this.#role = role;
    this.writes = isWriting(program);
    this.trialReads = analysis.trialReads;
    this.#hasReturning = hasWord(pieces, 'returning');
    this.#hasLeadingComment = sql.slice(0, start).trim() !== '';
    if (role === 'merge') return;

    this.#mistakes = [...quotedTextIn(db, sql, params), ...misnumberedParameterIn(sql)];
    if (this.writes && hasHalfCharacter(sql)) this.#mistakes.push(HALF_CHARACTER);
    const calls = callsIn(pieces);
    // A later EXPLAIN would reset the count that `run` returns in edition 1.
    if (this.#hasReturning) this.#uses = parameterUsesOf(db, program, calls);
    if (analysis.needsEdition2) this.#findings.push(FUNCTION_OF_ONE_EDITION);
    const replaced = calls.find(({ name }) => REPLACED_FUNCTIONS.has(name));
    const advice = unportableCallIn(calls) ?? (replaced && replacedCall(replaced.name));
    if (advice !== undefined) this.#findings.push({ kind: 'function', advice });

    const tables = [...analysis.tables];
    const orderOf = (findsAllSources: boolean): RowOrder =>
      new RowOrder(db, sql, pieces, params, tables, findsAllSources);
    const order = role === 'apply' ? orderOf(edition >= 3) : null;
    if (order !== null && edition === 2) {
      const corrected = orderOf(true);
      if (
        corrected.orderedSql !== order.orderedSql ||
        corrected.unorderedList !== order.unorderedList
      )
        this.#mistakes.push(MISSED_SOURCE);
    }
    if (order?.unorderedList !== undefined) {
      this.#refusal = unorderedList(order.unorderedList);
      this.#findings.push({ kind: 'row-order', advice: this.#refusal });
    } else if (order?.isUnordered(program)) this.#findings.push(UNORDERED);
    else if (order?.mayHaveTies) this.#findings.push(TIES);
    if (edition >= 2) this.#sql = (order?.orderedSql ?? sql).slice(start);
  }

  all<Row>(caller: Caller, params: readonly SqlValue[]): Row[] {
    const rows = caller.db.all<Row>(this.#sql, params, this.#begin(caller, params));
    this.#warnOfRepeatedColumns(caller);
    return rows;
  }

  get<Row>(caller: Caller, params: readonly SqlValue[]): Row | undefined {
    const row = caller.db.get<Row>(this.#sql, params, this.#begin(caller, params));
    this.#warnOfRepeatedColumns(caller);
    return row;
  }

  arrays(caller: Caller, params: readonly SqlValue[]): SqlValue[][] {
    const { db, title } = caller;
    if (db.arrays !== undefined) return db.arrays(this.#sql, params, this.#begin(caller, params));
    const message = `${title} calls rowsAsArrays: run the service with the version of hearsay that it imports`;
    // Peers of a later release can run the update, so it must not merely fail here.
    throw this.#role === 'apply' ? new FatalError(message) : new InvariantError(message);
  }

  walk(caller: Caller): Iterable<readonly SqlValue[]> {
    const { db } = caller;
    if (db.walk === undefined) return this.all<SqlRow>(caller, []).map((row) => Object.values(row));
    this.#begin(caller, []);
    return db.walk(this.#sql);
  }

  run(caller: Caller, params: readonly SqlValue[]): number {
    this.#begin(caller, params);
    if (this.#hasLeadingComment) report(caller, this.written, COMMENT_BEFORE_RUN);
    if (this.writes && !this.#hasReturning) return caller.db.run(this.#sql, params);
    report(caller, this.written, STALE_COUNT);
    if (this.#edition === 1) return caller.db.run(this.#sql, params);
    // SQLite counts the changed rows only when a statement ends, and RETURNING gives one row for each.
    if (this.writes) return caller.db.all(this.#sql, params).length;
    throw new Error(`run takes INSERT, UPDATE or DELETE, in SQL: ${this.written}`);
  }

  /** Reports the differences of this run. Returns the parameters that a query of edition 1 binds as INTEGER. */
  #begin(caller: Caller, params: readonly SqlValue[]): number[] | undefined {
    for (const finding of this.#findings) report(caller, this.written, finding);
    if (this.#edition >= 2 && this.#refusal !== undefined) {
      throw new InvariantError(`${caller.title} ${this.#refusal}; in SQL: ${this.written}`);
    }
    if (this.#role === 'merge') return undefined;
    for (const mistake of this.#mistakes) this.#warn(caller, mistake);
    let integers: number[] | undefined;
    for (let index = 0; index < params.length; index++) {
      const value = params[index];
      if (!isPlainParameter(value)) report(caller, this.written, ODD_PARAMETER);
      if (this.writes && hasHalfCharacter(value)) this.#warn(caller, HALF_CHARACTER);
      if (!isLargeInteger(value)) continue;
      const use = this.#usesIn(caller.db, params)[index];
      if (use?.showsType !== true) continue;
      // Updates of edition 1 store such a number as "5012345678900.0", and a query must find that text.
      if (this.#role === 'read' && !use.meetsText) (integers ??= []).push(index);
      else report(caller, this.written, LARGE_INTEGER);
    }
    return integers;
  }

  #warnOfRepeatedColumns(caller: Caller): void {
    if (caller.db.onMistake === undefined) return;
    this.#repeatedColumns ??= repeatedColumnsIn(caller.db, this.#sql);
    for (const mistake of this.#repeatedColumns) this.#warn(caller, mistake);
  }

  #warn({ db, title }: Caller, mistake: string): void {
    if (this.#listeners.get(mistake) === db.onMistake) return;
    this.#listeners.set(mistake, db.onMistake);
    db.onMistake?.(
      `in ${title}, ${mistake}; in SQL: ${shortened(this.written, LIMITS.stringLength)}`,
    );
  }

  #usesIn(db: StatementDatabase, params: readonly SqlValue[]): readonly ParameterUse[] {
    const sql = this.written;
    return (this.#uses ??= parameterUsesOf(db, explain(db, sql, params), callsIn(piecesOf(sql))));
  }
}

export function report({ db, title }: Caller, sql: string, { kind, advice }: Finding): void {
  db.onDifference?.({
    kind,
    statement: sql,
    warning: advice === null ? null : `${title} ${advice}; in SQL: ${sql}`,
  });
}

/** Throws unless both builds of SQLite bind all parameters alike. */
export function expectPlainParameters(
  caller: Caller,
  sql: string,
  params: readonly SqlValue[],
): void {
  const index = params.findIndex((value) => !isPlainParameter(value));
  if (index < 0) return;
  report(caller, sql, ODD_PARAMETER);
  const type = Object.prototype.toString.call(params[index]).slice('[object '.length, -1);
  throw new InvariantError(
    `${caller.title} passes ${type} as parameter ${index + 1}: pass text, a number, null or a Uint8Array, ` +
      `and a list as JSON text for json_each(?); in SQL: ${sql}`,
  );
}

/** A service in plain JavaScript can also pass a boolean or a bigint. */
function isPlainParameter(value: unknown): boolean {
  if (typeof value === 'object') return value === null || isBytes(value);
  return value !== undefined && typeof value !== 'function' && typeof value !== 'symbol';
}

const replacedCall = (name: string): string =>
  `calls ${name}, which in edition 1 computes other values in memory than on disk: ${ADOPT_EDITION}`;

const unorderedList = (name: string): string =>
  `calls ${name} on rows whose order an index can change: write ${name}(… ORDER BY …)`;
