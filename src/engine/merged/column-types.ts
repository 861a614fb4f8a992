/** Names the declared types of columns for the console. SQLite knows a boolean only as an integer, and a file as text. */

import { KINDS, kindOfType } from './column-kinds.js';
import type { MergedTables } from './tables.js';

const NAMES: Readonly<Record<string, string>> = { string: 'text', array: 'list' };

/** Returns undefined if SQLite's own type says as much. */
export function declaredTypeOf(
  tables: MergedTables,
  table: string,
  name: string,
): string | undefined {
  const column = tables.get(table)?.description.columns.find((each) => each.name === name);
  if (column === undefined) return undefined;
  // A kind with its own SQL type is named as that kind.
  if (kindOfType(column.type) !== KINDS.value) return column.kind;
  if (column.isFile) return 'file';
  const [type, ...others] = column.jsonTypes;
  return type === undefined || others.length > 0 ? undefined : (NAMES[type] ?? type);
}
