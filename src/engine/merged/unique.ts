/**
 * Finds the rows that share the values of a `unique` list (rule N11). The list has only a plain index. A unique index
 * would fail a late causal write at some replicas, and an upsert would overwrite the other row.
 */

import type { ArgumentIssue } from '../../base/errors.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { listOf } from './stored-layout.js';
import type { MergedWrite } from './write.js';

export interface UniqueList {
  readonly table: string;
  readonly columns: readonly string[];
}

/**
 * Returns the first list whose values a write has repeated. All writes must have run. An older duplicate stays editable in
 * its other columns. On a device, each index begins with `scopeLength` columns of the key.
 */
export function duplicateAfter(
  db: Database,
  writes: readonly MergedWrite[],
  scopeLength: (table: string) => number = () => 0,
): UniqueList | null {
  for (const write of writes) {
    const { name, key, unique } = write.table;
    for (const columns of unique.filter((list) => setsAnyOf(write, list))) {
      const keys = key.map((column) => column.name);
      const terms = [
        ...keys.map((column) => `own."${column}" = ?`),
        ...[...keys.slice(0, scopeLength(name)), ...columns].map(
          (column) => `other."${column}" = own."${column}"`,
        ),
      ];
      const rows = `SELECT 1 FROM "${name}" own CROSS JOIN "${name}" other WHERE ${terms.join(' AND ')}`;
      if (db.get(`${rows} LIMIT 1 OFFSET 1`, write.key)) return { table: name, columns };
    }
  }
  return null;
}

const setsAnyOf = (write: MergedWrite, columns: readonly string[]): boolean =>
  'values' in write ||
  ('changes' in write && write.changes.some(([name]) => columns.includes(name)));

export const mayDuplicate = (write: MergedWrite): boolean =>
  write.table.unique.some((columns) => setsAnyOf(write, columns));

/** Names no value and no other row, because the caller may have no right to read those. */
export const refusalOfDuplicate = ({
  table,
  columns,
}: UniqueList): { message: string; issues: ArgumentIssue[] } => ({
  message: `another row of ${table} has the same ${columns.join(' and ')}`,
  issues: columns.map((column) => ({ path: [column], message: 'is already taken' })),
});

const SLICE_ROWS = 10_000;

/** Counts the values that several rows share. It yields after each slice, and the rows may change in between. */
export function* countDuplicates(
  db: Database,
  { table, columns }: UniqueList,
): Generator<undefined, number> {
  const [list, marks] = [listOf(columns), columns.map(() => '?').join(', ')];
  const filled = columns.map((column) => `"${column}" IS NOT NULL`).join(' AND ');
  const bound = (operator: string, values: readonly SqlValue[]): string =>
    values.length === 0 ? '' : `AND (${list}) ${operator} (${marks})`;
  let count = 0;
  for (let after: SqlValue[] = []; ; yield) {
    const rest = `FROM "${table}" WHERE ${filled} ${bound('>', after)}`;
    const last: SqlValue[] = Object.values(
      db.get(`SELECT ${list} ${rest} ORDER BY ${list} LIMIT 1 OFFSET ${SLICE_ROWS}`, after) ?? {},
    );
    const shared = `SELECT 1 ${rest} ${bound('<=', last)} GROUP BY ${list} HAVING count(*) > 1`;
    count += Number(db.get(`SELECT count(*) AS n FROM (${shared})`, [...after, ...last])?.['n']);
    if (last.length === 0) return count;
    after = last;
  }
}
