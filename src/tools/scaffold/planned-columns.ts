/** Chooses a zod schema that accepts every value of an old column. */

import type { SqlValue } from '../../platform/ports/database.js';
import type { OldColumn, ValueClass } from './old-schema.js';

export type ColumnType = 'string' | 'int' | 'number' | 'boolean' | 'base64';

export interface PlannedColumn {
  /** Null for SQLite's hidden key. */
  readonly old: OldColumn | null;
  readonly oldName: string;
  readonly name: string;
  readonly type: ColumnType;
  /** The calls that follow the type, as source code. */
  readonly refinements: string[];
  readonly ending: string;
  readonly notes: readonly string[];
}

/** In the order of SQLite's rules for affinity. */
const DECLARED: readonly (readonly [RegExp, ColumnType])[] = [
  [/BOOL/i, 'boolean'],
  [/INT/i, 'int'],
  [/CHAR|CLOB|TEXT/i, 'string'],
  [/BLOB|BINARY/i, 'base64'],
  [/REAL|FLOA|DOUB|NUM|DEC|MONEY/i, 'number'],
];

/** Each type accepts the numbers of the types before it. */
const NUMERIC: readonly (readonly [ColumnType, ValueClass])[] = [
  ['boolean', 'bit'],
  ['int', 'integer'],
  ['number', 'real'],
];

/** Returns null for a column of large BLOBs, or of BLOBs among other values. An id is whole unless a row says otherwise. */
export function typeOf({ declaredType, classes }: OldColumn, isId = false): ColumnType | null {
  const named = DECLARED.find(([words]) => words.test(declaredType))?.[1];
  const declared = isId && named === 'number' ? 'int' : named;
  if (classes.has('file')) return null;
  if (classes.has('blob'))
    return [...classes].every((kind) => kind === 'blob' || kind === 'null') ? 'base64' : null;
  if (classes.has('text') || classes.has('empty') || classes.has('huge')) return 'string';
  const needed = NUMERIC.findLastIndex(([, kind]) => classes.has(kind));
  if (needed < 0) return declared === undefined ? 'string' : declared;
  const least = NUMERIC.findIndex(([type]) => type === (declared ?? 'int'));
  return NUMERIC[Math.max(needed, least)]?.[0] ?? 'number';
}

/** Explains how the values would compare differently as one type, or returns null. */
export function changeOfMeaning({ classes }: OldColumn): string | null {
  if (classes.has('huge'))
    return 'has integers beyond 2^53, which become text, and then sort as text';
  if (!NUMERIC.some(([, kind]) => classes.has(kind))) return null;
  if (classes.has('text'))
    return 'has both text and numbers, so the numbers become text: give its values one type';
  return classes.has('empty')
    ? 'has empty text among its numbers, so the numbers become text: set those values to NULL'
    : null;
}

export function plannedColumn(
  old: OldColumn,
  name: string,
  type: ColumnType,
  isKey: boolean,
): PlannedColumn {
  const { classes, collation, fallback, constant, isGenerated, isNotNull } = old;
  const notes: string[] = [];
  if (type === 'base64') notes.push('had bytes, which become text');
  if (isGenerated) notes.push('was generated: compute it in your updates');
  const literal = isKey ? undefined : literalOf(constant, type);
  if (fallback !== null && constant !== null && literal === undefined)
    notes.push(`had DEFAULT ${fallback}: set it in your updates`);
  const isRequired = isKey || (isNotNull && !classes.has('null'));
  const ending =
    literal === undefined
      ? isRequired
        ? ''
        : '.nullish()'
      : `${isRequired ? '' : '.nullable()'}.default(${literal})`;
  if (collation !== null) notes.push(`had COLLATE ${collation}: ask for its order in your queries`);
  return { old, oldName: old.name, name, type, refinements: [], ending, notes };
}

/** Returns undefined if the type has no such value. */
function literalOf(value: SqlValue | undefined, type: ColumnType): string | undefined {
  if (typeof value !== 'string' && typeof value !== 'number') return undefined;
  if (type === 'base64') return undefined;
  if (type === 'string') return typeof value === 'string' ? JSON.stringify(value) : undefined;
  // Some tools quote every default, and SQLite converts it by the column's type.
  const number = /^-?\d+(?:\.\d+)?$/.test(String(value)) ? Number(value) : Number.NaN;
  if (type === 'boolean') return number === 0 || number === 1 ? String(number === 1) : undefined;
  const fits = type === 'int' ? Number.isSafeInteger(number) : Number.isFinite(number);
  return fits ? String(number) : undefined;
}
