/**
 * Finds the arguments of the scopes that may hold a row, by following the row's links backwards (rule A46). The cost does
 * not depend on the number of devices. It needs no state, so every replica can report a change.
 */

import { getOrAdd } from '../../../base/collections/get-or-add.js';
import { LIMITS } from '../../../base/limits.js';
import type { Database, SqlRow, SqlValue } from '../../../platform/ports/database.js';
import { listOf } from '../stored-layout.js';
import { equalColumnsOf, type Link, type Step } from './steps.js';

/** Values for some of a scope's arguments. It stands for all scopes with these values. */
export type Route = readonly (SqlValue | undefined)[];

/** Returns the columns from which the routes of a row follow. */
export const routingColumnsOf = (steps: readonly Step[]): string[] => [
  ...new Set(steps.flatMap((step) => [...equalColumnsOf(step), ...(step.links[0]?.columns ?? [])])),
];

export class RouteFinder {
  readonly #db: Database;
  readonly #argumentCount: number;
  readonly #formerRowsOf: (table: string) => Iterable<SqlRow>;
  /** By a link and its values. */
  readonly #known = new Map<string, readonly Route[] | null>();
  /** By a link, and then by its values. */
  readonly #formerRows = new Map<Link, Map<string, SqlRow[]>>();
  #rowBudget = 0;

  /** `formerRowsOf` returns rows as they were before their writes, so that the routes also cover that state. */
  constructor(
    db: Database,
    argumentCount: number,
    formerRowsOf: (table: string) => Iterable<SqlRow> = () => [],
  ) {
    this.#db = db;
    this.#argumentCount = argumentCount;
    this.#formerRowsOf = formerRowsOf;
  }

  /** Ignores filters and further links, so some of these scopes lack the rows. Returns null if too many rows lead to them. */
  routesOf(steps: readonly Step[], rows: readonly SqlRow[]): readonly Route[] | null {
    this.#rowBudget = LIMITS.changedRows;
    return this.#routesOfAll(steps, rows);
  }

  #routesOfAll(steps: readonly Step[], rows: readonly SqlRow[]): Route[] | null {
    const routes = new Map<string, Route>();
    for (const row of rows) {
      for (const step of steps) {
        const found = this.#routesOfOne(step, row);
        if (found === null) return null;
        for (const route of found) routes.set(JSON.stringify(route), route);
      }
    }
    return [...routes.values()];
  }

  #routesOfOne({ equalities, links: [link] }: Step, row: SqlRow): readonly Route[] | null {
    const own = new Array<Route[number]>(this.#argumentCount).fill(undefined);
    for (const { column, argument } of equalities) own[argument] = row[column] ?? null;
    if (own.includes(null)) return [];
    if (link === undefined || !own.includes(undefined)) return [own];
    const values = link.columns.map((column) => row[column] ?? null);
    if (values.includes(null)) return [];
    const name = JSON.stringify([link.id, values]);
    const inherited = getOrAdd(this.#known, name, () => this.#search(link, values));
    if (inherited === null || equalities.length === 0) return inherited;
    return inherited
      .filter((route) => route.every((value, at) => (value ?? own[at]) === (own[at] ?? value)))
      .map((route) => route.map((value, at) => value ?? own[at]));
  }

  #search(link: Link, values: readonly SqlValue[]): Route[] | null {
    const { table, theirs, sources } = link;
    const columns = [...new Set([...theirs, ...routingColumnsOf(sources)])];
    const terms = theirs.map((column) => `"${column}" = ?`).join(' AND ');
    // With DISTINCT, SQLite could read any number of equal rows.
    const rows = this.#db.all(`SELECT ${listOf(columns)} FROM "${table}" WHERE ${terms} LIMIT +?`, [
      ...values,
      this.#rowBudget + 1,
    ]);
    this.#rowBudget -= rows.length;
    if (this.#rowBudget < 0) return null;
    const former = getOrAdd(this.#formerRows, link, () =>
      Map.groupBy(this.#formerRowsOf(table), (row) =>
        JSON.stringify(theirs.map((column) => row[column])),
      ),
    );
    return this.#routesOfAll(sources, [...rows, ...(former.get(JSON.stringify(values)) ?? [])]);
  }
}
