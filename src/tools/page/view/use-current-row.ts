/** Follows the row that fills the form, so that an update does not undo another user's change of an untouched field. */

import { runSql } from '../../../client/admin/sql.js';
import { cellOfSql, type Row } from '../cells.js';
import { type ChosenRow, rereadingOf } from '../row-inputs.js';
import type { Cluster } from './cluster.js';
import { useReading } from './use-reading.js';

/** A removed row keeps the values with which it was chosen. */
export function useCurrentRow(
  cluster: Cluster,
  row: ChosenRow | null,
): { readonly values: Row | null; readonly isRemoved: boolean } {
  const sql = row && rereadingOf(row);
  const read = async (signal: AbortSignal): Promise<Row[] | null> => {
    if (sql === null || row?.table === undefined || cluster.client === null) return null;
    const { table } = row;
    const { columns, rows } = await runSql(cluster.client, sql, { signal });
    const types = columns.map((column) => table.types[table.columns.indexOf(column)]);
    return rows.map((cells) =>
      Object.fromEntries(
        columns.map((column, at) => [column, cellOfSql(cells[at] ?? null, types[at]).value]),
      ),
    );
  };
  const { value, isLoading } = useReading(cluster, read, [sql, row?.values]);
  const found = isLoading ? null : value;
  return { values: found?.[0] ?? row?.values ?? null, isRemoved: found?.length === 0 };
}
