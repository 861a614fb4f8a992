/** Expands a removal by the references to its table (rule N20). The log then holds ordinary removals. */

import { Refusal } from '../../../base/refusal.js';
import type { SqlValue } from '../../../platform/ports/database.js';
import { listOf } from '../stored-layout.js';
import type { MergedTable, Reference, RowKey } from '../table.js';
import type { MergedWrite } from '../write.js';
import { coveringIdsOf, rowIdOf } from './row-ids.js';

export type ChildReader = (reference: Reference, sql: string, params: RowKey) => SqlValue[][];

/** A reference, with the key or prefix of the parents that go. */
type Link = readonly [reference: Reference, parentKey: RowKey];

/** Returns the removal with its cascade. Throws a Refusal if a row would lose its parent. */
export function removalsOf(root: MergedTable, rootKey: RowKey, read: ChildReader): MergedWrite[] {
  const writes: MergedWrite[] = [];
  const [removed, touched] = [new Set<string>(), new Set<MergedTable>()];
  const [cascading, refusing]: [Link[], Link[]] = [[], []];
  const isRemoved = (table: MergedTable, key: RowKey): boolean =>
    touched.has(table) && coveringIdsOf(table, key).some((id) => removed.has(id));

  function remove(table: MergedTable, key: RowKey): void {
    if (isRemoved(table, key)) return;
    removed.add(rowIdOf(table, key));
    touched.add(table);
    const method = key.length < table.key.length ? 'removeAll' : 'remove';
    writes.push({ method, table, key, isCascaded: writes.length > 0 });
    for (const reference of table.referrers) {
      const { cascades, shared, columns, child } = reference;
      if (cascades && shared === columns.length) remove(child, key);
      else (cascades ? cascading : refusing).push([reference, key]);
    }
  }

  function childrenOf([reference, key]: Link): RowKey[] {
    const { child, columns, shared, cascades } = reference;
    // So the removal of a tenant reads nothing for the references inside that tenant.
    if (isRemoved(child, key.slice(0, shared))) return [];
    const terms = columns.map((name, at) => `"${name}" ${at < key.length ? '= ?' : 'IS NOT NULL'}`);
    const keys = listOf(child.key.map(({ name }) => name));
    // Without the plus signs, SQLite would avoid the sort by reading all rows under the key's first column.
    const order = child.key.map(({ name }) => `+"${name}"`).join(', ');
    const end = cascades || touched.has(child) ? `ORDER BY ${order}` : 'LIMIT 1';
    const sql = `SELECT ${keys} FROM "${child.name}" WHERE ${terms.join(' AND ')} ${end}`;
    return read(reference, sql, key).filter((each) => !isRemoved(child, each));
  }

  remove(root, rootKey);
  // The loop also visits the links that it adds.
  for (const link of cascading) for (const key of childrenOf(link)) remove(link[0].child, key);
  const [used] = refusing.find((link) => childrenOf(link).length > 0) ?? [];
  if (used === undefined) return writes;
  // The caller may have no right to read those rows, so the text names none.
  // oxlint-disable-next-line typescript/only-throw-error -- service code throws its refusals alike
  throw new Refusal(
    `rows of ${used.child.name} still refer to this row of ${used.parent.name}; change or remove them first`,
  );
}
