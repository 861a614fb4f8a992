/** Turns the values of tables and answers into the cells that the page shows. */

import { describeBytes } from '../../base/bytes.js';
import type { FileReference } from '../../base/file-reference.js';
import { jsonIn } from '../../base/or-else.js';
import type { SqlCell } from '../../base/sql-query.js';
import { printable, printableJson } from '../../base/text/printable.js';
import { cellText, isNumeric } from '../../client/admin/sql.js';

export interface Cell {
  readonly kind: 'null' | 'number' | 'text' | 'boolean' | 'list' | 'object' | 'file' | 'blob';
  readonly text: string;
  /** The cell as an argument. Undefined if JSON cannot hold it. */
  readonly value: unknown;
}

export type Row = Readonly<Record<string, unknown>>;

const STORED_AS_JSON = ['list', 'object', 'file', 'json text', 'json'];

export function cellOfJson(value: unknown = null): Cell {
  if (value === null) return { kind: 'null', text: cellText(value), value };
  if (typeof value === 'string') return { kind: 'text', text: cellText(value), value };
  if (typeof value === 'number') return { kind: 'number', text: cellText(value), value };
  if (typeof value === 'boolean') return { kind: 'boolean', text: String(value), value };
  return { kind: Array.isArray(value) ? 'list' : 'object', text: printableJson(value), value };
}

/** `type` is the column's declared type. A value that does not fit that type shows as it is stored. */
export function cellOfSql(stored: SqlCell, type = ''): Cell {
  if (typeof stored === 'object' && stored !== null)
    return {
      kind: isNumeric(stored) ? 'number' : 'blob',
      text: cellText(stored),
      value: undefined,
    };
  if (type === 'boolean' && (stored === 0 || stored === 1)) return cellOfJson(stored === 1);
  if (typeof stored !== 'string' || !STORED_AS_JSON.includes(type)) return cellOfJson(stored);
  const value = jsonIn(stored) ?? stored;
  const { name, type: media, bytes } = value as Partial<FileReference>;
  if (type !== 'file' || typeof bytes !== 'number') return cellOfJson(value);
  const facts = `${media}, ${describeBytes(bytes)}`;
  return {
    kind: 'file',
    text: printable(name === undefined ? facts : `${name} (${facts})`),
    value,
  };
}

/** Names the kinds of the values in one column, such as `number`. */
export function kindsAt(rows: readonly (readonly Cell[])[], at: number): string {
  const kinds = new Set(rows.map((row) => row[at]?.kind));
  return [...kinds].filter((kind) => kind !== 'null').join(' or ');
}
