/** The JSON form of several rows, on the wire and in a device's storage. Rows with the same columns share their names (rule A44). */

import { digestOf } from '../digest.js';
import type { RowValue, SentRow } from './rows-query.js';

/** A table's name, and then the names of the values that follow a row's key. */
type Heading = readonly [table: string, ...columns: string[]];
type BareRow = readonly [id: string, ...keyAndValues: RowValue[]];

export type RowList = readonly (readonly [Heading, ...BareRow[]])[];

/** A row's `Heading` and its `BareRow`, each as JSON. */
export interface RowTexts {
  readonly heading: string;
  readonly text: string;
}

export const headingOf = (table: string, values: SentRow[3]): string =>
  JSON.stringify([table, ...Object.keys(values)]);

/** Whether a row still has the key and the values from which a replica has computed its id (rule A41). */
export function matchesItsId([id, table, key, values]: SentRow): boolean {
  const names = Object.keys(values).sort();
  const all = [...key, ...names.map((name) => values[name])];
  return digestOf(JSON.stringify([table, ...names]) + JSON.stringify(all)).startsWith(id);
}

/** Returns a `RowList` as JSON. The rows must have different keys, because their order changes. */
export function rowListOf(rows: readonly RowTexts[]): string {
  const sections = new Map<string, string>();
  for (const { heading, text } of rows)
    sections.set(heading, `${sections.get(heading) ?? heading},${text}`);
  return `[${Array.from(sections.values(), (section) => `[${section}]`).join(',')}]`;
}

export const rowsInList = (list: RowList): SentRow[] =>
  list.flatMap(([[table, ...columns], ...rows]) =>
    rows.map((row): SentRow => {
      const keyEnd = row.length - columns.length;
      const values: Record<string, RowValue> = {};
      for (const [at, name] of columns.entries()) values[name] = row[keyEnd + at] as RowValue;
      return [row[0], table, row.slice(1, keyEnd), values];
    }),
  );
