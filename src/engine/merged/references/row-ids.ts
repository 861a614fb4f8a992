/** Names rows and prefixes, so that a set can tell whether a removal covers a row. */

import type { MergedTable, RowKey } from '../table.js';

export const rowIdOf = ({ name }: MergedTable, key: RowKey): string =>
  JSON.stringify([name, ...key]);

/** Returns the id of each prefix of a key, and of the key itself. */
export const coveringIdsOf = (table: MergedTable, key: RowKey): string[] =>
  [...key, null].map((_, length) => rowIdOf(table, key.slice(0, length)));
