/**
 * Names the rows that a watched query follows (rule A23). The **range** `tasks/list,done/7,0` has the rows of `tasks`
 * with `list = 7` and `done = 0`. Its **grouping** `tasks/list,done` stands for all ranges by these columns. A table's
 * name is the grouping without columns, and also that grouping's only range.
 */

import { digestOf } from '../digest.js';
import { LIMITS } from '../limits.js';

/** Longer values are replaced by their digest. */
const VALUES_LENGTH_MAX = 100;

export const canNameRange = (column: string): boolean => /^[^/,]+$/.test(column);

export const groupingName = (table: string, columns: readonly string[]): string =>
  columns.length === 0 ? table : `${table}/${columns.join(',')}`;

/** Values that are equal under any collation get the same name. A few others do too, which costs a needless run. */
export function rangeName(grouping: string, values: readonly unknown[]): string {
  if (values.length === 0) return grouping;
  const text = values.map(folded).join(',');
  return `${grouping}/${text.length <= VALUES_LENGTH_MAX ? text : digestOf(text)}`;
}

/** Folds only ASCII, as NOCASE does. The case of other letters can change between versions of Node.js. */
const folded = (value: unknown): string =>
  typeof value === 'string'
    ? value.trimEnd().replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
    : String(value);

export const tableOf = (name: string): string => upToSlash(name, 0);

export const groupingOf = (name: string): string => upToSlash(name, name.indexOf('/') + 1);

export const groupedColumnsOf = (name: string): string[] =>
  name
    .split('/')[1]
    ?.split(',')
    .filter((column) => column !== '') ?? [];

function upToSlash(name: string, from: number): string {
  const end = name.indexOf('/', from);
  return end < 0 ? name : name.slice(0, end);
}

/** Splits names into lists that fit into a message each. No names give one empty list. */
export function inBatches(names: readonly string[]): (readonly string[])[] {
  const size = LIMITS.watchedTables;
  if (names.length <= size) return [names];
  return Array.from({ length: Math.ceil(names.length / size) }, (_, index) =>
    names.slice(index * size, (index + 1) * size),
  );
}
