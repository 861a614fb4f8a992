/** Names a table's datetimes in SQL. Their texts keep their spelling and zone, and compare by their instant. */

import type { DatetimeTable } from '../sql/datetimes.js';
import { BY_INSTANT } from '../sql/instants/names.js';
import type { Column } from './column.js';
import type { TableDescription } from './description.js';

export const datetimesOf = ({ columns }: TableDescription): string[] =>
  columns.filter(({ isDatetime }) => isDatetime).map(({ name }) => name);

/** Omits the tables without a datetime. The columns `exact` are compared as text. */
export const datetimeTablesOf = (
  tables: Iterable<{
    readonly name: string;
    readonly key: readonly Column[];
    readonly columns: readonly Column[];
  }>,
  exact: readonly string[] = [],
): DatetimeTable[] =>
  Array.from(tables, ({ name, key, columns }) => ({
    name,
    shapes: new Map(
      [...key, ...columns].flatMap(({ name: column, datetimeShape }) =>
        datetimeShape === null || exact.includes(column)
          ? []
          : [[column.toLowerCase(), datetimeShape] as const],
      ),
    ),
  })).filter(({ shapes }) => shapes.size > 0);

/** Returns what follows a column in SQL, so that it is compared rightly. */
export const collationOf = (name: string, datetimes: readonly string[]): string =>
  datetimes.includes(name) ? BY_INSTANT : '';

export const collatedListOf = (names: readonly string[], datetimes: readonly string[]): string =>
  names.map((name) => `"${name}"${collationOf(name, datetimes)}`).join(', ');
