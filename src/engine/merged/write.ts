/** A validated write to a merged table, as data. */

import type { Database, SqlValue, StatementDatabase } from '../../platform/ports/database.js';
import { removePrefix, tryRemovePrefix } from './prefix.js';
import { MergedRow } from './row.js';
import type { MergedTable, RowKey } from './table.js';

export type MergedWrite = {
  readonly table: MergedTable;
  /** For `removeAll`, only the leading values. */
  readonly key: RowKey;
  /** The option of a `patch` or `add`, unchecked. Only edition 3 reads it (rule N9). */
  readonly ifMissing?: unknown;
} & (
  | { readonly method: 'put' | 'ensure'; readonly values: readonly SqlValue[] }
  | { readonly method: 'patch'; readonly changes: readonly (readonly [string, SqlValue])[] }
  | { readonly method: 'add'; readonly changes: readonly (readonly [string, number])[] }
  | { readonly method: 'remove' | 'removeAll' }
);

/** Reports a row to the scopes and the change feed, before it is written. */
export function announce(
  db: StatementDatabase,
  { table, key }: Pick<MergedWrite, 'table' | 'key'>,
): void {
  db.onMergedWrite?.(table.name, table.fieldsOf(key));
}

/** `isMeasuring`: the caller undoes the write, and needs only its size. */
export function mergeWrite(
  db: Database,
  write: MergedWrite,
  stamp: string,
  isMeasuring = false,
): void {
  const { table, key } = write;
  if (write.method === 'removeAll')
    return (isMeasuring ? tryRemovePrefix : removePrefix)(db, table, key, stamp);
  const row = new MergedRow(db, table, key);
  if (write.method === 'put' || write.method === 'ensure') row[write.method](stamp, write.values);
  else if (write.method === 'patch') row.patch(stamp, write.changes);
  else if (write.method === 'add') row.add(stamp, write.changes);
  else row.remove(stamp);
}
