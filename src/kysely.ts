/**
 * Typed statements for a service, built with Kysely. The tables' declarations give the types of the rows, and the way to
 * decode them.
 *
 * @module
 */

import {
  type AliasedExpression,
  type Compilable,
  type QueryCreator,
  type Selectable,
  type Simplify,
  sql,
} from 'kysely';
import { assert } from './base/assert.js';
import type { NoTables, Schema } from './engine/contract/contract.js';
import type { TableDefinitions } from './engine/contract/table-definition.js';
import { declaredTables } from './engine/typed/declared-columns.js';
import { declaredDefaults } from './engine/typed/declared-defaults.js';
import { newKysely } from './engine/typed/dialect.js';
import { changeRows, readRows } from './engine/typed/run.js';
import type { KyselyTables } from './engine/typed/table-types.js';
import type { Database } from './platform/ports/database.js';

export { keepsRows } from './engine/typed/plugins.js';
export type { KyselyTables };

export interface TypedTables<Tables extends TableDefinitions, Sql extends Schema> {
  /** The given `tables`, for `defineService`. */
  readonly tables: Tables;
  /** The given `schema`, for `defineService`. */
  readonly schema: Sql;
  /** Builds statements. A service is synchronous, so pass them to `all`, `get` or `run` instead of calling `execute`. */
  readonly kysely: QueryCreator<KyselyTables<Tables, Sql>>;
  /** Returns all rows of a statement, with booleans, lists and objects decoded. */
  readonly all: <Row>(db: Database, statement: Compilable<Row>) => Simplify<Row>[];
  /** Like `all`, but returns the first row, or undefined if there is none. */
  readonly get: <Row>(db: Database, statement: Compilable<Row>) => Simplify<Row> | undefined;
  /**
   * Stands for the rows of a table that have all `words`, as in `kysely.selectFrom(search('notes', words))`. The best rows have the
   * lowest `search_rank`. The rows go by the table's name, or by `alias`.
   */
  readonly search: <Name extends SearchedNames<Tables>, Alias extends string = Name>(
    table: Name,
    words: string,
    alias?: Alias,
  ) => AliasedExpression<Found<KyselyTables<Tables, Sql>, Name>, Alias>;
  /** Runs an INSERT, UPDATE or DELETE, and returns the number of changed rows. */
  readonly run: (db: Database, statement: Compilable) => number;
}

type SearchedNames<Tables> = string &
  { [Name in keyof Tables]: 'search' extends keyof Tables[Name] ? Name : never }[keyof Tables];

type Found<All, Name> = Selectable<All[Name & keyof All]> & { search_rank: number };

type TablesOf<Builder> = Builder extends QueryCreator<infer Tables> ? Tables : never;

/** A whole row of a table, as in `RowOf<typeof kysely, 'tasks'>`. */
export type RowOf<Builder, Table extends keyof TablesOf<Builder>> = Selectable<
  TablesOf<Builder>[Table]
>;

/** Takes the `tables` and `schema` of a service, and returns them with a query builder that knows their columns. */
export function withKysely<
  const Tables extends TableDefinitions = NoTables,
  const Sql extends Schema = NoTables,
>(declarations: { readonly tables?: Tables; readonly schema?: Sql }): TypedTables<Tables, Sql> {
  const { tables = {} as Tables, schema = {} as Sql } = declarations;
  const declared = declaredTables(tables, schema);
  assert(declared.size > 0, 'withKysely got no table: pass { tables }, { schema } or both');
  return {
    tables,
    schema,
    kysely: newKysely(declared, declaredDefaults(schema)),
    all: <Row>(db: Database, statement: Compilable<Row>) =>
      readRows(db, statement, declared, 'all') as Simplify<Row>[],
    get: <Row>(db: Database, statement: Compilable<Row>) =>
      readRows(db, statement, declared, 'first')[0] as Simplify<Row> | undefined,
    search: (table, words, alias) =>
      sql<never>`search(${sql.table(table)}, ${words})`.as((alias ?? table) as never),
    run: changeRows,
  };
}
