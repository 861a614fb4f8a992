/** The kinds of columns, and what storage, logs and devices must know of each kind. */

import type { SqlValue } from '../../platform/ports/database.js';

export type ColumnKind = 'key' | 'value' | 'counter';

/** The SQL types of keys and values are TEXT, INTEGER, REAL and this. */
export const JSON_TEXT = 'JSON TEXT';
export const COUNTER_TYPE = 'INTEGER COUNTER';

interface KindRules {
  readonly kind: ColumnKind;
  /** The method that changes the column in an existing row. */
  readonly editedBy: 'patch' | 'add' | null;
  /** The value depends on when its row was created, so the table must remember that time. */
  readonly needsCreation: boolean;
  /** The value may have 64 bits, so it leaves SQLite as text. */
  readonly isWide: boolean;
  /** Begins the column's name among the spare values (rule N14). */
  readonly spareMark: string;
  /** Returns the SQL type of a device's column. */
  typeOnDevice(type: string): string;
}

const AS_GIVEN = {
  needsCreation: false,
  isWide: false,
  spareMark: '?',
  typeOnDevice: (type: string) => type,
};

export const KINDS: Readonly<Record<ColumnKind, KindRules>> = {
  key: { kind: 'key', editedBy: null, ...AS_GIVEN },
  value: { kind: 'value', editedBy: 'patch', ...AS_GIVEN },
  counter: {
    kind: 'counter',
    editedBy: 'add',
    needsCreation: true,
    isWide: true,
    spareMark: '+',
    typeOnDevice: () => 'INTEGER DEFAULT 0',
  },
};

/** Stored and sent layouts show the kind of a column outside the key only by its SQL type. */
export const kindOfType = (type: string | undefined): KindRules =>
  type === COUNTER_TYPE ? KINDS.counter : KINDS.value;

/** Returns the kind of the columns that a logged write names. */
export const kindWrittenBy = (method: string): KindRules =>
  method === 'add' ? KINDS.counter : KINDS.value;

/** Returns undefined if the spare name is no column's. */
export const kindOfSpareName = (name: string): KindRules | undefined =>
  [KINDS.value, KINDS.counter].find(({ spareMark }) => name.startsWith(spareMark));

export function isOfType(type: string | undefined, value: SqlValue): boolean {
  if (type === 'REAL') return Number.isFinite(value);
  if (type === 'INTEGER' || type === COUNTER_TYPE) return Number.isSafeInteger(value);
  return typeof value === 'string' && value.isWellFormed();
}
