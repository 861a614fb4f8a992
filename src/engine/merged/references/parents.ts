/** Finds the parents that an update's writes need (rule N20). */

import { assert } from '../../../base/assert.js';
import type { SqlValue } from '../../../platform/ports/database.js';
import type { MergedTable, Reference, RowKey } from '../table.js';
import type { MergedWrite } from '../write.js';
import { coveringIdsOf, rowIdOf } from './row-ids.js';

/** A reference that a write sets. Its key is null if the row then refers to nothing. */
interface SetReference {
  readonly reference: Reference;
  /** Undefined stands for a column that a patch leaves as it is. */
  readonly key: readonly (SqlValue | undefined)[] | null;
}

function referencesSetBy(write: MergedWrite): SetReference[] {
  const { table } = write;
  if (table.references.length === 0 || !('values' in write || write.method === 'patch')) return [];
  const writtenValue = (name: string): SqlValue | undefined =>
    'values' in write
      ? write.values[table.columns.findIndex((column) => column.name === name)]
      : write.changes.find(([column]) => column === name)?.[1];
  return table.references.flatMap((reference) => {
    const { columns } = reference;
    if (write.method === 'patch' && columns.every((name) => writtenValue(name) === undefined))
      return [];
    const key = columns.map(
      (name) =>
        write.key[table.key.findIndex((column) => column.name === name)] ?? writtenValue(name),
    );
    return { reference, key: key.includes(null) ? null : key };
  });
}

/** Throws InvariantError if a patch sets a part of a reference. Two such patches could merge into a key that neither has checked. */
export function expectWholeReferences(write: MergedWrite): void {
  for (const { reference, key } of referencesSetBy(write)) {
    const { child, columns } = reference;
    if (key?.includes(undefined) !== true) continue;
    const others = columns.filter((name) => !child.key.some((column) => column.name === name));
    assert(
      false,
      `a patch of ${child.name} must set ${others.join(' and ')} together, because they form one reference`,
    );
  }
}

export interface NeededParent {
  readonly reference: Reference;
  readonly key: RowKey;
  /** The key of the row that refers to the parent. */
  readonly childKey: RowKey;
  /** The update itself removes the parent. */
  readonly isRemoved: boolean;
}

const isWhole = (key: SetReference['key']): key is RowKey =>
  key !== null && !key.includes(undefined);

/** Returns the rows to which one write refers. */
export const parentsOf = (write: MergedWrite): { table: MergedTable; key: RowKey }[] =>
  referencesSetBy(write).flatMap(({ reference, key }) =>
    isWhole(key) ? { table: reference.parent, key } : [],
  );

/** Returns the parents that the written rows need after all writes, and that those writes do not leave behind. */
export function parentsNeededBy(writes: readonly MergedWrite[]): NeededParent[] {
  if (!writes.some(({ table }) => table.references.length > 0)) return [];
  const [created, removed] = [new Map<string, number>(), new Map<string, number>()];
  for (const [at, write] of writes.entries()) {
    if ('changes' in write) continue;
    if (!('values' in write)) removed.set(rowIdOf(write.table, write.key), at);
    else if (write.table.referrers.length > 0) created.set(rowIdOf(write.table, write.key), at);
  }
  const removedAt = (table: MergedTable, key: RowKey): number =>
    removed.size === 0
      ? -1
      : Math.max(...coveringIdsOf(table, key).map((id) => removed.get(id) ?? -1));
  const needed: NeededParent[] = [];
  const overwritten = new Set<string>();
  for (let at = writes.length - 1; at >= 0; at--) {
    const write = writes[at] as MergedWrite;
    for (const { reference, key } of referencesSetBy(write)) {
      const { child, parent } = reference;
      const cell = `${child.references.indexOf(reference)}${rowIdOf(child, write.key)}`;
      if (overwritten.has(cell) || removedAt(child, write.key) > at) continue;
      // An `ensure` may have no effect.
      if (write.method !== 'ensure') overwritten.add(cell);
      if (!isWhole(key) || write.mayLackParents === true) continue;
      const gone = removedAt(parent, key);
      if ((created.get(rowIdOf(parent, key)) ?? -1) <= gone)
        needed.push({ reference, key, childKey: write.key, isRemoved: gone >= 0 });
    }
  }
  return needed.reverse();
}

/** Returns the needed parents that are missing. `has` is asked once for each row that no write has removed. */
export function missingAmong(
  needed: readonly NeededParent[],
  has: (table: MergedTable, key: RowKey) => boolean,
): NeededParent[] {
  const found = new Map<string, boolean>();
  return needed.filter(({ reference: { parent }, key, isRemoved }) => {
    if (isRemoved) return true;
    const id = rowIdOf(parent, key);
    if (!found.has(id)) found.set(id, has(parent, key));
    return found.get(id) === false;
  });
}
