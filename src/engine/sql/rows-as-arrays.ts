/** Rows as arrays. This is no method of `Database`, because programs implement that type in their tests. */

import { assert } from '../../base/assert.js';
import type { Database, SqlValue, StatementDatabase } from '../../platform/ports/database.js';

/** Like `db.all`, but each row is the list of its values, so columns may share a name. Drizzle reads rows like this. */
export function rowsAsArrays<Row = SqlValue[]>(
  db: Database,
  sql: string,
  params: readonly SqlValue[] = [],
): Row[] {
  const rows = (db as StatementDatabase).arrays?.(sql, params);
  assert(rows !== undefined, 'rowsAsArrays takes the `db` that hearsay passes to an operation');
  return rows as Row[];
}
