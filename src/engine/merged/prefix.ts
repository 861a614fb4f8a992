/**
 * Removes the rows whose keys begin with a prefix. The result equals a `remove` of every such key, also of keys that
 * no write has reached yet. One tombstone for the prefix stands for all of them, and makes earlier writes void.
 */

import type { Database } from '../../platform/ports/database.js';
import { PrefixWrites } from './recent-writes.js';
import { MergedRow } from './row.js';
import type { RowKey, RowStore } from './row-store.js';

/** A removal that arrives late keeps the rows of later puts and ensures. */
export function removePrefix(db: Database, table: RowStore, prefix: RowKey, stamp: string): void {
  if (table.prefixTombstones?.coverAfter(db, prefix, stamp) === true) return;
  const writes = new PrefixWrites(db, table.writesName, prefix);
  writes.replaceEarlier(stamp);
  if (table.countsFromRemoval) writes.holdAdditions();
  const survivors = writes.survivors().sort((one, other) => compareKeys(one.key, other.key));
  table.deleteUnder(
    db,
    prefix,
    survivors.map(({ key }) => key),
  );
  for (const { key, isPut, isCreated } of survivors) {
    // A put has replaced all columns, but counters depend on when the row was created.
    const hasEarlierValues = !isCreated && (!isPut || table.remembersCreation);
    if (hasEarlierValues || table.countsFromRemoval)
      new MergedRow(db, table, key).rebuildAfter(stamp);
  }
}

/** A trial counts every deleted row, which takes several times as long as deleting it. */
export const TRIAL_ROWS = 1000;

/** Stands in for `removePrefix` in a trial, which is undone. Frees enough to show that the state shrinks. */
export function tryRemovePrefix(
  db: Database,
  table: RowStore,
  prefix: RowKey,
  stamp: string,
): void {
  if (!table.deleteSome(db, prefix, TRIAL_ROWS)) removePrefix(db, table, prefix, stamp);
}

/** Orders keys as SQLite does. SQL does not decode them, because it may round a fraction in JSON differently. */
function compareKeys(one: RowKey, other: RowKey): number {
  const index = one.findIndex((value, at) => value !== other[at]);
  const [left, right] = [one[index], other[index]];
  return typeof left === 'string'
    ? compareCodePoints(left, right as string)
    : Number(left) - Number(right);
}

/** SQLite compares UTF-8 bytes. The operator `<` compares UTF-16 units, which sorts emoji differently. */
function compareCodePoints(one: string, other: string): number {
  let at = 0;
  while (at < one.length && one[at] === other[at]) at++;
  return (one.codePointAt(at) ?? -1) - (other.codePointAt(at) ?? -1);
}
