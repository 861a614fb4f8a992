/** Reads the columns' defaults from CREATE TABLE. SQLite has no DEFAULT in VALUES, so a statement must repeat them. */

import type { Schema } from '../contract/contract.js';
import { createdTablesOf } from '../sql/created-tables.js';
import { nameOf, type Piece } from '../sql/syntax.js';

/** The SQL of each default, by `table.column` in lower case. */
export type Defaults = ReadonlyMap<string, string>;

const LITERAL =
  /^(?:[+-]\s*)?(?:x?(?:'[^']*')+|0x\w+|[\d.][\d._]*(?:e[+-]?\d+)?|(?:null|true|false|current_\w+)\b)/i;

export function declaredDefaults(schema: Schema): Defaults {
  const defaults = new Map<string, string>();
  for (const { name, statement, columns } of createdTablesOf(schema)) {
    for (const column of columns) {
      // A foreign key may say SET DEFAULT.
      const value = column.findLast(
        (_, at) => column[at - 1]?.word === 'default' && column[at - 2]?.word !== 'set',
      );
      if (value !== undefined)
        defaults.set(`${name}.${nameOf(column[0])}`, valueAt(statement, value));
    }
  }
  return defaults;
}

function valueAt(statement: string, { word, start, end }: Piece): string {
  const written = statement.slice(start, end);
  if (word === '(') return written;
  const literal = LITERAL.exec(statement.slice(start))?.[0];
  if (literal !== undefined) return literal;
  // After DEFAULT, SQLite reads a name as text.
  const text = written.replace(/^["`[]|["`\]]$/g, '').replaceAll('""', '"');
  return `'${text.replaceAll("'", "''")}'`;
}
