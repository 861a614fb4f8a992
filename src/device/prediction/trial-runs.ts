/** Runs a forced update on the shown rows, after a change of one row. Each run is undone (rule N12). */

import { isSame } from '../../base/json/same-values.js';
import type { RowKey } from '../../engine/for-devices.js';
import type { Copy } from '../copy.js';
import type { Group } from '../group.js';
import { type Run, type RunOnRows, runOrNull, runWrite, type Write } from './prediction.js';

export interface ShownRows {
  readonly group: Group;
  readonly copy: Copy;
}

/** Moves a number beyond all others. */
const FAR = 2 ** 20;

export const otherThan = (value: unknown): string | number =>
  typeof value === 'number' ? value + FAR : `${String(value)}~`;

export const movedKeyOf = (key: RowKey): RowKey => [...key.slice(0, -1), otherThan(key.at(-1))];

export const isAt = (write: Pick<Write, 'table' | 'key'>, table: string, key: RowKey): boolean =>
  write.table === table && isSame(write.key, key);

export const keyNamesOf = ({ group }: ShownRows, table: string): string[] =>
  group.schema.tables.get(table)?.key.map(({ name }) => name) ?? [];

/** `changes` are written first. */
export function tried(rows: ShownRows, run: RunOnRows, changes: readonly Write[] = []): Run | null {
  const { db } = rows.copy;
  db.exec('SAVEPOINT trial');
  try {
    for (const change of changes) runWrite(db, rows.group.schema.tables, change);
    return runOrNull(run(db, rows.group));
  } finally {
    db.exec('ROLLBACK TO trial; RELEASE trial');
  }
}

/** Like `tried`, after one column of a row has got another value. That column may belong to the key. */
export function triedWith(
  rows: ShownRows,
  run: RunOnRows,
  { table, key }: Write,
  column: string,
  value: string | number,
): Run | null {
  const where = keyNamesOf(rows, table).map((name) => `"${name}" = ?`);
  const sql = `UPDATE OR REPLACE "${table}" SET "${column}" = ? WHERE ${where.join(' AND ')}`;
  return tried(rows, (db, group) => {
    db.arrays(sql, [value, ...key]);
    return run(db, group);
  });
}

export const removalOf = (write: Write): Write => ({ ...write, method: 'remove', values: {} });
