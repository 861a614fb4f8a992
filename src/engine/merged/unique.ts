/**
 * Finds the rows that share the values of a `unique` list (rule N11). The list has only a plain index. A unique index
 * would fail a late causal write at some replicas, and an upsert would overwrite the other row.
 */

import type { ArgumentIssue } from '../../base/errors.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { collatedListOf, collationOf, datetimesOf } from './datetime-columns.js';
import { listOf } from './stored-layout.js';
import type { MergedTable, RowKey } from './table.js';
import type { MergedWrite } from './write.js';

export interface UniqueList {
  readonly table: string;
  readonly columns: readonly string[];
  /** The table's columns that compare by their instant. @default [] */
  readonly datetimes?: readonly string[];
}

export function uniqueListOf(table: MergedTable, columns: readonly string[]): UniqueList {
  const datetimes = datetimesOf(table.description);
  return { table: table.name, columns, ...(datetimes.length > 0 && { datetimes }) };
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
    const { table, key } = write;
    for (const columns of table.unique.filter((list) => setsAnyOf(write, list)))
      if (isDuplicate(db, table, columns, key, scopeLength(table.name)))
        return uniqueListOf(table, columns);
  }
  return null;
}

/** Whether another row has the same values in `columns` as the row with this key. Datetimes are the same if their instants are. */
export function isDuplicate(
  db: Database,
  table: MergedTable,
  columns: readonly string[],
  key: RowKey,
  scopeLength = 0,
): boolean {
  const keys = table.key.map((column) => column.name);
  const scope = keys.slice(0, scopeLength);
  const datetimes = datetimesOf(table.description).filter((name) => !scope.includes(name));
  const terms = [
    ...keys.map((name) => `own."${name}" = ?`),
    ...[...scope, ...columns].map(
      (name) => `other."${name}" = own."${name}"${collationOf(name, datetimes)}`,
    ),
  ];
  const rows = `FROM "${table.name}" own CROSS JOIN "${table.name}" other WHERE ${terms.join(' AND ')}`;
  return db.get(`SELECT 1 ${rows} LIMIT 1 OFFSET 1`, key) !== undefined;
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

const filledIn = (columns: readonly string[]): string =>
  columns.map((column) => `"${column}" IS NOT NULL`).join(' AND ');

/** Names the first values that several rows share, and counts the others; or returns null. It reads the whole index at once. */
export function describeDuplicates(
  db: Database,
  { table, columns, datetimes = [] }: UniqueList,
): string | null {
  const list = collatedListOf(columns, datetimes);
  const shared = `SELECT ${listOf(columns)} FROM "${table}" WHERE ${filledIn(columns)} GROUP BY ${list} HAVING count(*) > 1`;
  const first = db.get(shared);
  if (first === undefined) return null;
  const count = Number(db.get(`SELECT count(*) AS n FROM (${shared})`)?.['n']);
  const others = count === 1 ? '' : ` and ${count - 1} further ${count === 2 ? 'value' : 'values'}`;
  return `several rows of ${table} share ${JSON.stringify(first)}${others}, although ${columns.join(' with ')} is unique`;
}

const SLICE_ROWS = 10_000;

/** Counts the values that several rows share. It yields after each slice, and the rows may change in between. */
export function* countDuplicates(
  db: Database,
  { table, columns, datetimes = [] }: UniqueList,
): Generator<undefined, number> {
  const [list, order] = [listOf(columns), collatedListOf(columns, datetimes)];
  const marks = columns.map((name) => `?${collationOf(name, datetimes)}`).join(', ');
  const filled = filledIn(columns);
  const bound = (operator: string, values: readonly SqlValue[]): string =>
    values.length === 0 ? '' : `AND (${list}) ${operator} (${marks})`;
  let count = 0;
  for (let after: SqlValue[] = []; ; yield) {
    const rest = `FROM "${table}" WHERE ${filled} ${bound('>', after)}`;
    const last: SqlValue[] = Object.values(
      db.get(`SELECT ${list} ${rest} ORDER BY ${order} LIMIT 1 OFFSET ${SLICE_ROWS}`, after) ?? {},
    );
    const shared = `SELECT 1 ${rest} ${bound('<=', last)} GROUP BY ${order} HAVING count(*) > 1`;
    count += Number(db.get(`SELECT count(*) AS n FROM (${shared})`, [...after, ...last])?.['n']);
    if (last.length === 0) return count;
    after = last;
  }
}
