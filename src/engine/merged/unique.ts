/**
 * Finds the rows that share the values of a `unique` list (rule N11). The list has only a plain index. A unique index
 * would fail a late causal write at some replicas, and an upsert would overwrite the other row.
 */

import type { ArgumentIssue } from '../../base/errors.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { isSameInstant, prefixesOf, variationOf } from './instants.js';
import { listOf } from './stored-layout.js';
import type { MergedTable, RowKey } from './table.js';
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
    const { table, key } = write;
    for (const columns of table.unique.filter((list) => setsAnyOf(write, list)))
      if (isDuplicate(db, table, columns, key, scopeLength(table.name)))
        return { table: table.name, columns };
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
  const times = columns.flatMap((name) => {
    const column = [...table.key, ...table.columns].find((each) => each.name === name);
    const variation = column && variationOf(column);
    return variation ? { name, variation } : [];
  });
  const names = times.map(({ name }) => name);
  const ownRow = keys.map((column) => `own."${column}" = ?`).join(' AND ');
  const isEqual = (column: string): string => `other."${column}" = own."${column}"`;
  const terms = [ownRow, ...keys.slice(0, scopeLength).map(isEqual)];
  const [own, other] = [`"${table.name}" own`, `"${table.name}" other`];
  const [first] = times;
  if (first === undefined) {
    terms.push(...columns.map(isEqual));
    const rows = `FROM ${own} CROSS JOIN ${other} WHERE ${terms.join(' AND ')}`;
    return db.get(`SELECT 1 ${rows} LIMIT 1 OFFSET 1`, key) !== undefined;
  }
  const row = db.get(`SELECT ${listOf(names)} FROM ${own} WHERE ${ownRow}`, key);
  const text = row?.[first.name];
  if (typeof text !== 'string') return false;
  const prefixes = prefixesOf(text, first.variation);
  const at = columns.indexOf(first.name);
  const later = columns.slice(at).filter((name) => !names.includes(name));
  terms.push(
    ...columns.slice(0, at).map(isEqual),
    `other."${first.name}" BETWEEN prefix.column1 AND prefix.column1 || '~'`,
    // The plus keeps SQLite from preferring an index without the time.
    ...later.map((column) => `+${isEqual(column)}`),
  );
  const candidates = db.all(
    `SELECT ${names.map((name) => `other."${name}" AS "${name}"`).join(', ')}
    FROM ${own} CROSS JOIN (VALUES ${prefixes.map(() => '(?)').join(', ')}) prefix CROSS JOIN ${other}
    WHERE ${terms.join(' AND ')}`,
    [...prefixes, ...key],
  );
  const equal = candidates.filter((each) =>
    names.every((name) => isSameInstant(each[name], row?.[name])),
  );
  return equal.length > 1;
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
export function describeDuplicates(db: Database, { table, columns }: UniqueList): string | null {
  const list = listOf(columns);
  const shared = `SELECT ${list} FROM "${table}" WHERE ${filledIn(columns)} GROUP BY ${list} HAVING count(*) > 1`;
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
  { table, columns }: UniqueList,
): Generator<undefined, number> {
  const [list, marks] = [listOf(columns), columns.map(() => '?').join(', ')];
  const filled = filledIn(columns);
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
