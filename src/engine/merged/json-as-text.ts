/** Finds JSON that an update writes as text, as happens to a value that `db.get` has returned. */

import { jsonIn } from '../../base/or-else.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { JSON_TEXT } from './column-kinds.js';
import type { MergedWrite } from './write.js';

const isJsonAsText = (stored: SqlValue | undefined): boolean =>
  typeof stored === 'string' &&
  stored.startsWith('"') &&
  jsonIn(String(jsonIn(stored))) !== undefined;

/** The text may be meant as it is, so this is only a warning. */
export function warnOfJsonAsText(
  operation: string,
  write: MergedWrite,
  warn: (warning: string) => void,
): void {
  const { table } = write;
  for (const [at, { name, type }] of table.columns.entries()) {
    if (type !== JSON_TEXT || !isJsonAsText(valueIn(write, name, at))) continue;
    warn(
      `${operation} writes JSON as text to ${table.name}.${name}, which then holds a string: ` +
        'db.get and db.all return such a column as text, so call JSON.parse, or use a typed read',
    );
  }
}

function valueIn(write: MergedWrite, column: string, at: number): SqlValue | undefined {
  if (write.method === 'patch') return write.changes.find(([name]) => name === column)?.[1];
  return 'values' in write ? write.values[at] : undefined;
}
