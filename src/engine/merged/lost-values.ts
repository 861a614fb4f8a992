/**
 * Remembers the values that the conversions of one start could not convert. The migration must not fail for such a value,
 * because the journal may correct its row. So the review judges the rows after the replay (rule N22).
 */

import type { Database, SqlValue } from '../../platform/ports/database.js';
import type { RowKey } from './row-store.js';
import type { MergedTable } from './table.js';

export interface LostValue {
  readonly table: MergedTable;
  readonly column: string;
  readonly key: RowKey;
  readonly old: SqlValue;
  /** What the row has got instead. */
  readonly value: SqlValue;
}

export interface ConvertedAtStart {
  readonly columns: { readonly table: MergedTable; readonly column: string }[];
  readonly lost: LostValue[];
}

const unreviewed = new WeakMap<Database, ConvertedAtStart>();

export function noteConverted(db: Database, table: MergedTable, column: string): void {
  const noted = unreviewed.get(db) ?? { columns: [], lost: [] };
  noted.columns.push({ table, column });
  unreviewed.set(db, noted);
}

/** Does nothing after the review. The failed updates then list such values. */
export const noteLost = (db: Database, lost: LostValue): void =>
  void unreviewed.get(db)?.lost.push(lost);

export function takeConverted(db: Database): ConvertedAtStart | undefined {
  const noted = unreviewed.get(db);
  unreviewed.delete(db);
  return noted;
}
