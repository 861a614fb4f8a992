/** Finds the scopes that hold the row of a file (rule P1). */

import type { ScopePrefix } from '../../base/rows/rows-query.js';
import type { Database, SqlRow, SqlValue } from '../../platform/ports/database.js';
import type { FileColumn, RowPlace } from './file-columns.js';
import type { Part } from './needs.js';
import { hidingValues } from './selection/failures.js';
import { RouteFinder } from './selection/routes.js';
import type { ScopeTable } from './selection/scope-table.js';
import { probingConditionOf } from './selection/steps.js';
import { listOf } from './stored-layout.js';

/** A place whose row may have changed since. */
export interface FormerPlace extends RowPlace {
  /** What `rowAt` has returned then. @default the present row */
  readonly row?: SqlRow | undefined;
}

/** Returns a row's file, and the columns that decide which scopes hold the row. */
export function rowAt(
  db: Database,
  { table, column, readers, isOwnedByRow }: FileColumn,
  key: Readonly<Record<string, SqlValue>>,
): SqlRow | undefined {
  const steering = isOwnedByRow
    ? readers.flatMap((each) => each.tableNamed(table)?.steering ?? [])
    : [];
  const names = Object.keys(key);
  return db.get(
    `SELECT ${listOf([column, ...steering])} FROM "${table}" WHERE (${listOf(names)}) = (${names.map(() => '?').join()})`,
    Object.values(key),
  );
}

/**
 * Yields the scopes that hold a place's row, and for which `isWanted` holds. Those with the user's name come first. It omits
 * each scope whose arguments do not follow from the row, such as the bounds of a week.
 */
export function* holdersOf(
  db: Database,
  place: FormerPlace,
  user: string,
  isWanted: (part: Part) => boolean,
): Generator<Part> {
  const { column, owner, prefix } = place;
  if (!column.isOwnedByRow)
    return yield* column.readers
      .map((scope) => ({ scope, prefix: prefix as ScopePrefix }))
      .filter(isWanted);
  const key = Object.fromEntries(owner.by.map((name, at) => [name, prefix[at] ?? null]));
  const row = place.row ?? rowAt(db, column, key);
  if (row === undefined) return;
  for (const scope of column.readers) {
    const scoped = scope.tableNamed(column.table) as ScopeTable;
    const routes = (new RouteFinder(db, scope.by.length).routesOf(scoped.steps, [row]) ?? [])
      .filter((route): route is ScopePrefix => !route.includes(undefined))
      .sort((one, other) => Number(other.includes(user)) - Number(one.includes(user)));
    for (const route of routes) {
      const part = { scope, prefix: route };
      if (isWanted(part) && selects(db, scoped, route, row)) yield part;
    }
  }
}

/** Judges the values of a row, which the table may lack. */
function selects(
  db: Database,
  { table, steps, steering }: ScopeTable,
  prefix: ScopePrefix,
  row: SqlRow,
): boolean {
  const columns = table.description.columns.filter(({ name }) => steering.includes(name));
  const results = columns.map(
    ({ name, type }, at) => `CAST(?${prefix.length + at + 1} AS ${type}) AS "${name}"`,
  );
  const sql = `SELECT 1 FROM (SELECT ${results.join(', ') || 1}) AS hearsay_row WHERE ${probingConditionOf(steps, 'hearsay_row')}`;
  const values = columns.map(({ name }) => row[name] ?? null);
  return hidingValues(table.name, () => db.get(sql, [...prefix, ...values])) !== undefined;
}
