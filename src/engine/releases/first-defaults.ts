/** Writes the entry of `firstDefaults` that a release lacks (rule N19). */

import { InvariantError } from '../../base/assert.js';
import type { ColumnDescription } from '../merged/description.js';
import type { StoredColumn } from '../sql/statement-effects.js';

/** A column has another default. The remedy needs no version of the service. */
export class ChangedDefault extends InvariantError {}

function sourceOf(
  { isText, jsonTypes }: ColumnDescription,
  { fallback, isNotNull }: StoredColumn,
): string {
  if (fallback === null) return isNotNull === 1 ? 'undefined' : 'null';
  if (!fallback.startsWith("'"))
    return jsonTypes.join() === 'boolean' ? String(fallback === '1') : fallback;
  const text = fallback.slice(1, -1).replaceAll("''", "'");
  return isText ? JSON.stringify(text) : text;
}

export const keepFirstDefault = (column: ColumnDescription, stored: StoredColumn): string =>
  `add \`firstDefaults: { ${column.name}: ${sourceOf(column, stored)} }\` to the table, so that older rows keep their value`;

export const giveFirstDefault = (column: string): string =>
  `\`firstDefaults: { ${column}: … }\` can give those rows a value instead`;
