/** Names the declared types of columns for the console. SQLite knows a boolean only as an integer, and a file as text. */

import type { MergedTables } from './tables.js';

const NAMES: Readonly<Record<string, string>> = { string: 'text', array: 'list' };

/** Returns undefined if SQLite's own type says as much. */
export function declaredTypeOf(
  tables: MergedTables,
  table: string,
  name: string,
): string | undefined {
  const { key = [], columns = [], counters = [] } = tables.get(table) ?? {};
  if (counters.includes(name)) return 'counter';
  const column = [...key, ...columns].find((each) => each.name === name);
  if (column?.isFile) return 'file';
  const [kind, ...others] = column?.kinds ?? [];
  return kind === undefined || others.length > 0 ? undefined : (NAMES[kind] ?? kind);
}
