/** Remembers how an undone release has declared its tables and columns, because their spare values omit the defaults (rule N15). */

import type { Database, StateDatabase } from '../../platform/ports/database.js';
import { COUNTER_TYPE } from '../merged/table.js';
import type { Identities } from '../recorded/identities.js';
import { readNote, writeNote } from '../sql/schema-notes.js';
import type { StoredColumn } from '../sql/statement-effects.js';
import { COLUMN, COUNTER } from './storage.js';

const NOTE = 'hearsay_undone';

/** By a table's identity and a spare name: the default of a column as SQL, or whether a whole table had a counter. */
export type UndoneNames = Record<string, string | boolean>;

export const undoneNamesIn = (db: Database): UndoneNames =>
  (readNote(db, NOTE) ?? {}) as UndoneNames;

export const noteUndoneNames = (db: StateDatabase, names: UndoneNames): void =>
  writeNote(db, NOTE, names);

export const defaultOf = ({ fallback }: StoredColumn): string => fallback ?? 'NULL';

export const spareNameOf = (
  identities: Identities,
  table: string,
  { name, type }: StoredColumn,
): string => (type === COUNTER_TYPE ? COUNTER : COLUMN) + identities.ofColumn(table, name);
