/** Reads from SQLite's grammar which table or index a migration's statement changes. Names are in lower case. */

import { nameOf, piecesOf } from '../../sql/syntax.js';

export interface Target {
  readonly verb: 'create' | 'drop' | 'other';
  /** A view counts as a table. Absent for DROP INDEX. */
  readonly table?: string;
  readonly index?: string;
  readonly renamedTo?: string;
}

const VERBS = ['create', 'drop', 'alter', 'insert', 'replace', 'update', 'delete'];

export function targetOf(statement: string): Target {
  const pieces = piecesOf(statement);
  // This skips a WITH clause, whose queries are in parentheses.
  let at = pieces.findIndex(({ word }) => VERBS.includes(word));
  const skips = (...words: string[]): boolean => words.includes(pieces[at]?.word ?? '') && ++at > 0;
  const nextName = (): string => {
    if (pieces[at + 1]?.word === '.') at += 2;
    return nameOf(pieces[at++]).replace(/^'(.*)'$/, '$1');
  };
  const first = pieces[at++]?.word;
  const verb = first === 'create' || first === 'drop' ? first : 'other';
  if (skips('or')) at++;
  if (verb === 'create') skips('temp', 'temporary', 'unique', 'virtual');
  const isIndex = skips('index');
  if (!isIndex && first !== 'update') skips('table', 'view', 'into', 'from');
  if (skips('if')) while (skips('not', 'exists'));
  const name = nextName();
  if (isIndex) return { verb, index: name, ...(skips('on') && { table: nextName() }) };
  return {
    verb,
    table: name,
    ...(first === 'alter' && skips('rename') && skips('to') && { renamedTo: nextName() }),
  };
}
