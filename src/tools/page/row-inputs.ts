/** Fills a form from a row: chooses the row's update, and gives each argument the column of its name. */

import type { OperationDescription } from '../../base/operation-description.js';
import type { Row } from './cells.js';
import type { TableLayout } from './table-statements.js';

export interface ChosenRow {
  readonly values: Row;
  /** Absent for a row of an answer or a join, whose key is unknown. */
  readonly table?: TableLayout;
  /** All tables of the service. */
  readonly tables?: readonly TableLayout[];
  /** Repeats the query or the statement that has returned the row. */
  readonly readResult?: (signal?: AbortSignal) => Promise<readonly Row[]>;
}

const plainName = (name: string): string => name.replaceAll('_', '').toLowerCase();

export const isAmong = (name: string, names: readonly string[]): boolean =>
  names.some((each) => plainName(each) === plainName(name));

const argumentNames = (operation: OperationDescription): string[] =>
  operation.arguments.map(({ name }) => name);

/** Returns undefined if the row has no such column. `movie_id` counts as `movieId`. */
export const valueIn = (row: Row, argument: string): unknown =>
  Object.hasOwn(row, argument)
    ? row[argument]
    : Object.entries(row).find(([column]) => plainName(column) === plainName(argument))?.[1];

/** Lists the columns of the row's key that an operation does not get. Every operation gets its caller. */
export const missingKey = (
  operation: OperationDescription,
  { table, values }: ChosenRow,
  user: string,
): string[] =>
  (table?.key ?? []).filter(
    (column) =>
      !isAmong(column, argumentNames(operation)) &&
      !(isAmong(column, ['user', 'userId']) && String(values[column]) === user),
  );

/** Counts the arguments that these columns fill, less the required arguments that they leave empty. */
const fitOf = (operation: OperationDescription, columns: readonly string[]): number =>
  operation.arguments.reduce(
    (fit, { name, required }) => fit + (isAmong(name, columns) ? 1 : -Number(required)),
    0,
  );

/** Returns by how much an update fits the row better than any other table whose key the update takes. */
function leadOf(update: OperationDescription, { values, table, tables = [] }: ChosenRow): number {
  const rivals = tables.filter(
    ({ name, key }) =>
      name !== table?.name && key.every((column) => isAmong(column, argumentNames(update))),
  );
  const best = Math.max(...rivals.map(({ columns }) => fitOf(update, columns)));
  return fitOf(update, Object.keys(values)) - best;
}

/** An update that takes nothing but a key may be a removal. Without a known key, the row must fill the whole form. */
function edits(update: OperationDescription, { values, table }: ChosenRow): boolean {
  const names = argumentNames(update);
  if (table !== undefined && table.key.length > 0)
    return names.some((name) => !isAmong(name, table.key));
  const filled = names.filter((name) => valueIn(values, name) !== undefined);
  return (
    filled.length > 1 &&
    update.arguments.every((each) => !each.required || filled.includes(each.name))
  );
}

interface Form {
  readonly operations: readonly OperationDescription[];
  readonly user: string;
  /** The operation that the form shows, and the row that has filled it. */
  readonly chosen: string | undefined;
  readonly earlier: ChosenRow | null;
}

const sourceOf = ({ table, values }: ChosenRow): string =>
  table?.name ?? JSON.stringify(Object.keys(values));

/**
 * Returns the update for a row, or null if the user must choose. A service does not declare which table an update
 * writes, and tables may share the names of their keys. So an update must fit this row better than other tables do.
 */
export function updateFor(
  row: ChosenRow,
  { operations, user, chosen, earlier }: Form,
): string | null {
  const columns = Object.keys(row.values);
  const updates = operations.filter(
    (each) =>
      each.kind === 'update' &&
      argumentNames(each).some((name) => isAmong(name, columns)) &&
      missingKey(each, row, user).length === 0,
  );
  const shown = updates.find(({ name }) => name === chosen);
  if (shown !== undefined) {
    const isKept = earlier === null ? leadOf(shown, row) >= 0 : sourceOf(earlier) === sourceOf(row);
    if (isKept) return shown.name;
  }
  const [best, second] = updates
    .filter((each) => edits(each, row) && leadOf(each, row) > 0)
    .sort((one, other) => fitOf(other, columns) - fitOf(one, columns));
  if (best === undefined) return null;
  return second !== undefined && fitOf(second, columns) === fitOf(best, columns) ? null : best.name;
}
