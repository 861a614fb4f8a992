/** The database behind the guard of a local query (rule A43). So the guard's analyses see the same columns as the query. */

import type {
  SqlRow,
  SqlValue,
  StateDatabase,
  StatementDatabase,
} from '../../../platform/ports/database.js';
import type { Instruction } from '../../sql/program.js';
import { rowsAsArrays } from '../../sql/rows-as-arrays.js';
import type { Needed, Part } from '../needs.js';
import { hidingValues, isStatementError } from './failures.js';
import { hasOnlyEqualities } from './steps.js';
import { type Form, type Restricted, ScopeView } from './view.js';

const VIEWS_KEPT = 256;
const EXPLAIN = 'EXPLAIN ';

type Run<Result> = (db: StatementDatabase, sql: string, params: readonly SqlValue[]) => Result;

const all: Run<unknown[]> = (db, sql, params) => db.all(sql, params);
const first: Run<unknown> = (db, sql, params) => db.get(sql, params);

export class ViewedDatabase implements StatementDatabase {
  readonly view: ScopeView;
  readonly #db: StatementDatabase & Pick<StateDatabase, 'tracking'>;
  #parts: readonly Part[] = [];
  #arguments: readonly SqlValue[] = [];

  constructor(db: StatementDatabase, view: ScopeView) {
    this.#db = db;
    this.view = view;
  }

  get onMistake(): NonNullable<StatementDatabase['onMistake']> {
    return this.#db.onMistake as NonNullable<StatementDatabase['onMistake']>;
  }

  set onHiddenValue(listener: StatementDatabase['onHiddenValue']) {
    this.#db.onHiddenValue = listener;
  }

  /** `parts` has the view's scopes, in their order. */
  showOnly(parts: readonly Part[]): this {
    this.#parts = parts;
    this.#arguments =
      parts.length === 1 ? (parts[0] as Part).prefix : parts.flatMap(({ prefix }) => prefix);
    return this;
  }

  all<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row[] {
    if (sql.startsWith(EXPLAIN))
      return this.#explain('merged', sql.slice(EXPLAIN.length), params) as Row[];
    return this.#read(sql, params, all) as Row[];
  }

  get<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row | undefined {
    return this.#read(sql, params, first) as Row | undefined;
  }

  arrays(sql: string, params: readonly SqlValue[]): SqlValue[][] {
    return this.#read<SqlValue[][]>(sql, params, rowsAsArrays);
  }

  columnsOf(sql: string): readonly string[] {
    return this.#db.columnsOf?.(this.view.restrict(sql, 'merged').sql) ?? [];
  }

  run(): never {
    throw new Error('a query may only read');
  }

  /** Returns the program for all that a statement does beside reading the view's tables. */
  programBeside(sql: string, params: readonly SqlValue[]): Instruction[] {
    return this.#explain('hollow', sql, params) as Instruction[];
  }

  #explain(form: Form, sql: string, params: readonly SqlValue[]): unknown[] {
    return this.#run(this.view.restrict(sql, form), sql, params, (db, text, values) =>
      db.all(EXPLAIN + text, values),
    );
  }

  /** The analysis of a link would often end at whole tables. So a watch follows the ranges of its scopes. */
  #read<Result>(sql: string, params: readonly SqlValue[], run: Run<Result>): Result {
    const { tracking } = this.#db;
    if (!this.view.hasLinks || tracking?.recordsReads !== true)
      return this.#readFastest(sql, params, run);
    tracking.addReads(new Set(this.#parts.flatMap(({ scope, prefix }) => scope.rangesOf(prefix))));
    return tracking.withoutRecording(() => this.#readFastest(sql, params, run));
  }

  /**
   * SQLite may test the statement's conditions on a row before the scope's. An error could then come from a foreign row, and
   * quote its values. So only an error of the fenced form counts.
   */
  #readFastest<Result>(sql: string, params: readonly SqlValue[], run: Run<Result>): Result {
    const planOf = (restricted: Restricted): string[] =>
      this.#run(restricted, sql, params, (db, text, values) =>
        db.all<{ detail: string }>(`EXPLAIN QUERY PLAN ${text}`, values),
      ).map(({ detail }) => detail);
    try {
      return this.#run(this.view.fastest(sql, planOf), sql, params, run);
    } catch (error) {
      if (!isStatementError(error)) throw error;
    }
    try {
      return this.#run(this.view.restrict(sql, 'fenced'), sql, params, run);
    } catch (error) {
      if (isStatementError(error)) this.#expectSoundConditions();
      throw error;
    }
  }

  /** A scope's own conditions meet foreign rows too. */
  #expectSoundConditions(): void {
    for (const { table, steps } of new Set(this.#parts.flatMap(({ scope }) => scope.tables))) {
      if (steps.every(hasOnlyEqualities)) continue;
      const sql = `SELECT count(*) FROM "${table.name}"`;
      hidingValues(table.name, () => this.#run(this.view.restrict(sql, 'fenced'), sql, [], first));
    }
  }

  #run<Result>(
    { sql, argumentsAt }: Restricted,
    written: string,
    params: readonly SqlValue[],
    run: Run<Result>,
  ): Result {
    const own = argumentsAt === null ? [] : this.#arguments;
    try {
      return run(
        this.#db,
        sql,
        argumentsAt === 'start' ? [...own, ...params] : [...params, ...own],
      );
    } catch (error) {
      // The author must recognize the statement.
      if (isStatementError(error))
        error.message = error.message
          .replace(sql, () => written)
          .replace(
            /^expected (\d+) parameters, got \d+/,
            (_, count) => `expected ${Number(count) - own.length} parameters, got ${params.length}`,
          );
      throw error;
    }
  }
}

/** Keeps the views of one service, so that their statements are analysed once. */
export class ScopeViews {
  readonly #views = new Map<string, ScopeView>();
  readonly #databases = new WeakMap<StatementDatabase, WeakMap<ScopeView, ViewedDatabase>>();

  /** Throws HearsayError INVALID if two scopes select different columns of a table. */
  viewOf({ parts, empty }: Needed): ScopeView {
    return this.#viewOf(inFewShapes(parts), empty);
  }

  /** The result is valid until the next call. */
  open(db: StatementDatabase, { parts, empty }: Needed): ViewedDatabase {
    const shaped = inFewShapes(parts);
    const view = this.#viewOf(shaped, empty);
    let known = this.#databases.get(db);
    if (known === undefined) this.#databases.set(db, (known = new WeakMap()));
    let viewed = known.get(view);
    if (viewed === undefined) known.set(view, (viewed = new ViewedDatabase(db, view)));
    return viewed.showOnly(shaped);
  }

  #viewOf(parts: readonly Part[], empty: Needed['empty']): ScopeView {
    let name = '';
    for (const { scope } of parts) name += name === '' ? scope.name : ` ${scope.name}`;
    for (const scope of empty) name += `,${scope.name}`;
    const known = this.#views.get(name);
    if (known !== undefined) return known;
    if (this.#views.size >= VIEWS_KEPT) this.#views.clear();
    const view = new ScopeView(
      parts.map(({ scope }) => scope),
      empty,
    );
    this.#views.set(name, view);
    return view;
  }
}

/** Sorts the parts by scope, and repeats some until each scope has a power of two. So lists of any length share a few views. */
function inFewShapes(parts: readonly Part[]): readonly Part[] {
  if (parts.length < 2) return parts;
  const scopes = [...new Set(parts.map(({ scope }) => scope))];
  return scopes
    .sort((one, other) => (one.name < other.name ? -1 : 1))
    .flatMap((scope) => {
      const own = parts.filter((part) => part.scope === scope);
      const length = 2 ** (32 - Math.clz32(own.length - 1));
      return Array.from({ length }, (_, at) => own[at % own.length] as Part);
    });
}
