/** Names a table's datetimes in SQL. Their texts keep their spelling and zone, and compare by their instant. */

import { BY_INSTANT, type DatetimeTable } from '../sql/datetimes.js';
import type { TableDescription } from './description.js';

export const datetimesOf = ({ columns }: TableDescription): string[] =>
  columns.filter(({ isDatetime }) => isDatetime).map(({ name }) => name);

/** Omits the tables without a datetime. The columns `exact` are compared as text. */
export const datetimeTablesOf = (
  tables: Iterable<{ readonly description: TableDescription }>,
  exact: readonly string[] = [],
): DatetimeTable[] =>
  Array.from(tables, ({ description }) => ({
    name: description.name,
    columns: description.columns.map(({ name }) => name),
    datetimes: datetimesOf(description).filter((name) => !exact.includes(name)),
    parts: description.columns.flatMap(({ datetimeParts }) => datetimeParts),
  })).filter(({ datetimes, parts }) => datetimes.length + parts.length > 0);

/** Returns what follows a column in SQL, so that it is compared rightly. */
export const collationOf = (name: string, datetimes: readonly string[]): string =>
  datetimes.includes(name) ? BY_INSTANT : '';

export const collatedListOf = (names: readonly string[], datetimes: readonly string[]): string =>
  names.map((name) => `"${name}"${collationOf(name, datetimes)}`).join(', ');
