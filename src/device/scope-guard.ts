/** The `db` of a local query. Beyond a replica's checks, it rejects each statement that could read a row outside the scope (rule A43). */

import { thrownText } from '../base/errors.js';
import type { ScopePrefix } from '../base/rows-query.js';
import { type Scope, SCOPE_EDITION } from '../engine/merged/scope.js';
import { rowsAsArrays } from '../engine/sql/rows-as-arrays.js';
import { StatementGuard, STATEMENTS_MAX } from '../engine/sql/statement-guard.js';
import { type Footprint, footprintOf } from '../engine/sqlite/ranges/footprint.js';
import { Layouts } from '../engine/sqlite/ranges/layouts.js';
import type { Access, Source } from '../engine/sqlite/ranges/value-flow.js';
import type { Database, SqlRow, SqlValue } from '../platform/ports/database.js';
import type { DeviceDatabase } from './device-database.js';

/** A query, and the rows on which it runs. */
export interface ScopedQuery {
  readonly service: string;
  readonly operation: string;
  readonly scope: Scope;
  readonly prefix: ScopePrefix;
}

interface Analyses {
  readonly guard: StatementGuard;
  readonly footprints: Map<string, Footprint>;
}

/** All copies of a scope have the same tables, and so the same plans. */
const analyses = new WeakMap<Scope, Analyses>();

/** Starts afresh before the guard's limit, which protects a replica's memory, would fail a query. */
function analysesOf({ service, scope }: ScopedQuery): Analyses {
  const known = analyses.get(scope);
  if (known !== undefined && known.footprints.size < STATEMENTS_MAX) return known;
  const tables = new Map(scope.tables.map(({ table }) => [table.name, 'causal'] as const));
  const guard = new StatementGuard(service, tables, new Map(), SCOPE_EDITION);
  const fresh: Analyses = { guard, footprints: new Map() };
  analyses.set(scope, fresh);
  return fresh;
}

export class ScopeGuard implements Database {
  /** The tables that the statements have read. */
  readonly tables = new Set<string>();
  /** Why a statement was rejected. The query may catch the error, but its answer would then lack rows. */
  violation: string | null = null;
  readonly #db: DeviceDatabase;
  readonly #query: ScopedQuery;

  constructor(db: DeviceDatabase, query: ScopedQuery) {
    this.#db = db;
    this.#query = query;
  }

  all<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row[] {
    return this.#admit(sql, params).all<Row>(sql, params);
  }

  get<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row | undefined {
    return this.#admit(sql, params).get<Row>(sql, params);
  }

  arrays(sql: string, params: readonly SqlValue[]): SqlValue[][] {
    return rowsAsArrays(this.#admit(sql, params), sql, params);
  }

  readonly walk = (sql: string): Iterable<readonly SqlValue[]> => this.#admit(sql, []).walk(sql);

  run(sql: string, params: readonly SqlValue[] = []): number {
    return this.#admit(sql, params).run(sql, params);
  }

  /** `violation` completes "the local query …". */
  reject(violation: string): never {
    this.violation ??= violation;
    throw new Error(violation);
  }

  /** Checks a statement, and returns the database that runs it. */
  #admit(sql: string, params: readonly SqlValue[]): Required<Database> {
    const { operation, scope } = this.#query;
    const { guard, footprints } = analysesOf(this.#query);
    try {
      guard.checkRead(this.#db, operation, sql, params);
    } catch (error) {
      const [, table] = /^no such table: (\S+),/.exec(thrownText(error)) ?? [];
      if (table === undefined) throw error;
      const remedy = "add the table to the scope, or take the query out of the scope's `queries`";
      this.reject(`reads ${table}, which the scope ${scope.name} does not list: ${remedy}`);
    }
    const { reader } = this.#db;
    const footprint = footprints.get(sql) ?? footprintOf(reader, new Layouts(reader), sql);
    footprints.set(sql, footprint);
    this.#expectInScope(footprint, sql, params);
    return guard.open(this.#db, 'read', operation);
  }

  #expectInScope(footprint: Footprint, sql: string, params: readonly SqlValue[]): void {
    const { name, by } = this.#query.scope;
    for (const access of footprint.reads) {
      const table = access.tree.table.name;
      this.tables.add(table);
      if (this.#isInScope(access, params)) continue;
      const terms = by.map((column) => `${table}.${column} = ?`).join(' AND ');
      this.reject(
        `may read rows of ${table} outside the scope ${name}: add ${terms} with the query's own arguments; in SQL: ${sql}`,
      );
    }
  }

  #isInScope({ tree, key, sameRowsAs }: Access, params: readonly SqlValue[]): boolean {
    if (sameRowsAs !== null) return true;
    const { by } = this.#query.scope;
    const isOwn = ({ origin }: Source, at: number): boolean => {
      // The access that has found the other row is checked too.
      if (origin.kind === 'column') return origin.column === by[at];
      if (origin.kind === 'element') return false;
      const value = origin.kind === 'constant' ? origin.value : params[origin.index];
      return value === null || storedOf(value) === this.#query.prefix[at];
    };
    return by.every(
      (column, at) =>
        tree.key[at]?.name === column && key[at]?.every((source) => isOwn(source, at)) === true,
    );
  }
}

/** SQLite stores a boolean as a number. */
export const storedOf = (value: unknown): unknown =>
  typeof value === 'boolean' ? Number(value) : value;
