/** Reads the columns' defaults from CREATE TABLE. SQLite has no DEFAULT in VALUES, so a statement must repeat them. */

import type { Schema } from '../contract/contract.js';
import { meaningOf, statementsIn } from '../sql/schema.js';
import { nameOf, type Piece, piecesOf } from '../sql/syntax.js';

/** The SQL of each default, by `table.column` in lower case. */
export type Defaults = ReadonlyMap<string, string>;

const LITERAL =
  /^(?:[+-]\s*)?(?:x?(?:'[^']*')+|0x\w+|[\d.][\d._]*(?:e[+-]?\d+)?|(?:null|true|false|current_\w+)\b)/i;

export function declaredDefaults(schema: Schema): Defaults {
  const defaults = new Map<string, string>();
  for (const statement of statementsIn(`${schema.causal ?? ''}\n;${schema.forced ?? ''}`)) {
    const [, kind, table] = meaningOf(statement).split(' ');
    if (kind !== 'table') continue;
    const pieces = piecesOf(statement).find(({ word }) => word === '(')?.inside ?? [];
    let column = pieces[0];
    for (const [at, { word }] of pieces.entries()) {
      const next = pieces[at + 1];
      if (word === ',') column = next;
      // A foreign key may say SET DEFAULT.
      if (word === 'default' && pieces[at - 1]?.word !== 'set' && next !== undefined)
        defaults.set(`${table}.${nameOf(column)}`, valueAt(statement, next));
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
