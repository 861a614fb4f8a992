/** Fills a form from a row: each argument gets the column of its name. */

import type { OperationDescription } from '../../base/operation-description.js';
import type { Row } from './cells.js';

const plainName = (name: string): string => name.replaceAll('_', '').toLowerCase();

/** Returns undefined if the row has no such column. `movie_id` counts as `movieId`. */
export const valueIn = (row: Row, argument: string): unknown =>
  Object.hasOwn(row, argument)
    ? row[argument]
    : Object.entries(row).find(([column]) => plainName(column) === plainName(argument))?.[1];

export const filledArguments = (operation: OperationDescription, row: Row): string[] =>
  operation.arguments.map(({ name }) => name).filter((name) => valueIn(row, name) !== undefined);

/** Keeps the chosen update if the row fills any of its arguments. Otherwise returns the update with the most such arguments. */
export function updateFor(
  row: Row,
  operations: readonly OperationDescription[],
  chosen: string,
): string {
  const countOf = (operation: OperationDescription): number =>
    filledArguments(operation, row).length;
  const names = operations
    .filter((each) => each.kind === 'update' && countOf(each) > 0)
    .sort((one, other) => countOf(other) - countOf(one))
    .map(({ name }) => name);
  return names.includes(chosen) ? chosen : (names[0] ?? chosen);
}
