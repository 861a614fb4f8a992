/** Finds the row that `db.upsert` changes. */

import { assert } from '../../base/assert.js';
import { show } from '../../base/text/phrases.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { listOf } from './stored-layout.js';
import type { Fields, MergedTable } from './table.js';
import type { MergedWrite } from './write.js';

type Select = (sql: string, params: readonly SqlValue[]) => SqlValue[][];

/** Returns the patch of the first row that equals `row` in the columns `by`, or null if no row does. Null equals nothing. */
export function patchOfMatch(
  table: MergedTable,
  row: Fields,
  by: readonly string[] | undefined,
  select: Select,
): MergedWrite | null {
  table.expectFields('put', row);
  const columns = [...table.key, ...table.columns];
  const compared = columns.filter(({ name }) => Array.isArray(by) && by.includes(name));
  assert(
    compared.length > 0 && compared.length === by?.length,
    `db.upsert on ${table.name} needs { by: […] } with some of ${columns.map(({ name }) => name).join(', ')}, not ${show(by)}`,
  );
  const offeredKey = table.keyOf(row);
  const keys = listOf(table.key.map(({ name }) => name));
  const where = compared.map(({ name }) => `"${name}" = ?`).join(' AND ');
  const [key] = select(
    `SELECT ${keys} FROM "${table.name}" WHERE ${where} ORDER BY ${keys} LIMIT 1`,
    compared.map((column) => column.parseRead(row[column.name])),
  );
  if (key === undefined) return null;
  const others = table.columns.filter((column) => !compared.includes(column));
  const given = Object.fromEntries(others.map(({ name }) => [name, row[name]]));
  const changes = table.changesOf(given, 'parseRead');
  return { method: 'patch', table, key, changes, offeredKey };
}
