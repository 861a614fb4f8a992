/** Follows the row that fills the form, so that an update does not undo another change of an untouched field. */

import { useEffect, useState } from 'preact/hooks';
import { runSql } from '../../../client/admin/sql.js';
import { asChosen, type CurrentRow, readAgain } from '../current-row.js';
import type { ChosenRow } from '../row-inputs.js';
import type { Cluster } from './cluster.js';
import { keepReading } from './use-reading.js';

/** Returns the row as it was last read, and a function that reads it at once. */
export function useCurrentRow(
  cluster: Cluster,
  row: ChosenRow | null,
): [CurrentRow | null, () => Promise<CurrentRow | null>] {
  const { client } = cluster;
  const [latest, setLatest] = useState<{ row: ChosenRow; current: CurrentRow } | null>(null);
  const read = async (signal?: AbortSignal): Promise<CurrentRow | null> => {
    if (row === null || client === null) return null;
    const current = await readAgain(row, (sql) => runSql(client, sql, { signal }), signal);
    if (!signal?.aborted) setLatest({ row, current });
    return current;
  };
  useEffect(() => (row === null ? undefined : keepReading(cluster, read)), [client, row]);
  return [latest?.row === row ? latest.current : row && asChosen(row), read];
}
