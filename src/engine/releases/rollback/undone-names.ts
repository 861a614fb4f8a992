/** Remembers how an undone release has declared its tables and columns, because their spare values omit the defaults (rule N15). */

import type { Database, StateDatabase } from '../../../platform/ports/database.js';
import { kindOfType } from '../../merged/column-kinds.js';
import type { NameHistory } from '../../merged/name-history.js';
import { readNote, writeNote } from '../../sql/schema-notes.js';
import type { StoredColumn } from '../../sql/statement-effects.js';

const NOTE = 'hearsay_undone';

/** By a table's identity and a spare name: the default of a column as SQL, or whether a whole table has remembered the creation of its rows. */
export type UndoneNames = Record<string, string | boolean>;

export const undoneNamesIn = (db: Database): UndoneNames =>
  (readNote(db, NOTE) ?? {}) as UndoneNames;

export const noteUndoneNames = (db: StateDatabase, names: UndoneNames): void =>
  writeNote(db, NOTE, names);

export const defaultOf = ({ fallback }: StoredColumn): string => fallback ?? 'NULL';

export const spareNameOf = (
  history: NameHistory,
  table: string,
  { name, type }: StoredColumn,
): string => kindOfType(type).spareMark + history.identityOf(table, name);
