/** Words the `CONVERT` that a changed column lacks (rule N22). */

import { JSON_TEXT } from '../merged/column-kinds.js';
import { wordOfType } from '../merged/convert-statement.js';
import { defaultAsSql } from '../merged/stored-layout.js';
import type { ColumnDescription } from '../merged/description.js';
import type { StoredColumn } from '../sql/statement-effects.js';

export const fromClauseOf = ({ type, fallback }: StoredColumn): string =>
  `FROM ${wordOfType(type)}${fallback === null ? '' : ` DEFAULT ${fallback}`}`;

export function convertStatementOf(
  table: string,
  stored: StoredColumn,
  { name, type, isNullable, constantDefault, choices }: ColumnDescription,
): string {
  const empty = type === JSON_TEXT ? '[]' : type === 'TEXT' ? '' : 0;
  const fallback = isNullable
    ? ''
    : ` ELSE ${defaultAsSql(constantDefault ?? choices?.[0] ?? empty)}`;
  return `ALTER TABLE ${table} CONVERT ${name} ${fromClauseOf(stored)} TO ${wordOfType(type)}${fallback}`;
}
