/** The `db` of a local query. It rejects each statement that could read a row outside the scope (rule A43). */

import { thrownText } from '../base/errors.js';
import type { ScopePrefix } from '../base/rows-query.js';
import type { Scope } from '../engine/merged/scope.js';
import { type Footprint, footprintOf } from '../engine/sqlite/ranges/footprint.js';
import { Layouts } from '../engine/sqlite/ranges/layouts.js';
import type { Access, Source } from '../engine/sqlite/ranges/value-flow.js';
import type { Database, SqlRow, SqlValue } from '../platform/ports/database.js';
import type { Connection } from './connection.js';

/** The bound is for SQL text that a query makes at run time. */
const FOOTPRINTS_MAX = 1000;

const READS = /^(?:\s|--.*|\/\*[^]*?\*\/)*(?:SELECT|WITH|VALUES)\b/i;

/** All copies of a scope have the same tables, and so the same plans. */
const footprints = new WeakMap<Scope, Map<string, Footprint>>();

export class ScopeGuard implements Database {
  /** The tables that the statements have read. */
  readonly tables = new Set<string>();
  /** Why a statement was rejected. The query may catch the error, but its answer would then lack rows. */
  violation: string | null = null;
  readonly #db: Connection;
  readonly #scope: Scope;
  readonly #prefix: ScopePrefix;

  constructor(db: Connection, scope: Scope, prefix: ScopePrefix) {
    this.#db = db;
    this.#scope = scope;
    this.#prefix = prefix;
  }

  all<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row[] {
    this.#check(sql, params);
    return this.#db.all<Row>(sql, params);
  }

  get<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row | undefined {
    this.#check(sql, params);
    return this.#db.get<Row>(sql, params);
  }

  arrays(sql: string, params: readonly SqlValue[]): SqlValue[][] {
    this.#check(sql, params);
    return this.#db.arrays(sql, params);
  }

  readonly walk = (sql: string): SqlValue[][] => this.arrays(sql, []);

  run(sql: string): never {
    return this.reject(`may only read; in SQL: ${sql}`);
  }

  /** `violation` completes "the local query …". */
  reject(violation: string): never {
    this.violation ??= violation;
    throw new Error(violation);
  }

  #check(sql: string, params: readonly SqlValue[]): void {
    const { name, by } = this.#scope;
    const footprint = READS.test(sql) ? this.#footprintOf(sql) : null;
    if (footprint?.writes.length !== 0) this.run(sql);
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

  #footprintOf(sql: string): Footprint {
    const known = footprints.get(this.#scope) ?? new Map<string, Footprint>();
    footprints.set(this.#scope, known);
    let footprint = known.get(sql);
    if (footprint !== undefined) return footprint;
    const rowsOf = (text: string, params: readonly SqlValue[] = []): SqlValue[][] =>
      this.#db.arrays(text, params);
    const reader = { once: rowsOf, first: (_: number, text: string) => rowsOf(text) };
    try {
      footprint = footprintOf(reader, new Layouts(reader), sql);
    } catch (error) {
      const [, table] = /no such table: (\S+),/.exec(thrownText(error)) ?? [];
      if (table === undefined) throw error;
      const remedy = "add the table to the scope, or take the query out of the scope's `queries`";
      this.reject(`reads ${table}, which the scope ${this.#scope.name} does not list: ${remedy}`);
    }
    if (known.size >= FOOTPRINTS_MAX) known.clear();
    known.set(sql, footprint);
    return footprint;
  }

  #isInScope({ tree, key, sameRowsAs }: Access, params: readonly SqlValue[]): boolean {
    if (sameRowsAs !== null) return true;
    const { by } = this.#scope;
    const isOwn = ({ origin }: Source, at: number): boolean => {
      // The access that has found the other row is checked too.
      if (origin.kind === 'column') return origin.column === by[at];
      if (origin.kind === 'element') return false;
      const value = origin.kind === 'constant' ? origin.value : params[origin.index];
      return value === null || storedOf(value) === this.#prefix[at];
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
