/** Reads from a service's migrations which names have changed their meaning, and when (rule A44). */

import { digestOf } from '../../base/digest.js';
import type { NameHistory } from '../../base/rows/rows-query.js';
import { statementsIn, wordsOf } from '../sql/schema.js';

/** A device needs no names of the tables outside its scopes. SQL ignores the case of a name. */
export const markOfName = (table: string, column?: string): string =>
  digestOf((column === undefined ? table : `${table}.${column}`).toLowerCase()).slice(0, 8);

export function nameHistoryOf(
  version: number,
  migrations: Readonly<Record<number, string>> = {},
): NameHistory {
  const moved: Record<string, number> = {};
  let knownAfter = version;
  while (typeof migrations[knownAfter] === 'string') knownAfter--;
  for (let to = knownAfter + 1; to <= version; to++)
    for (const mark of statementsIn(migrations[to] ?? '').flatMap(marksMovedBy)) moved[mark] = to;
  return { knownAfter, moved };
}

/** Returns the names that a statement drops, renames or gives. */
function marksMovedBy(statement: string): string[] {
  const words = wordsOf(statement).map((word) => word.toLowerCase().replace(/^'(.*)'$/, '$1'));
  const skips = (...wanted: string[]): boolean =>
    wanted.every((word, at) => words[at] === word) && words.splice(0, wanted.length).length > 0;
  const isDrop = skips('drop', 'table');
  if (!isDrop && !skips('alter', 'table')) return [];
  skips('if', 'exists');
  skips('main', '.');
  const table = words.shift() ?? '';
  if (isDrop) return [markOfName(table)];
  if (skips('rename', 'to')) return [table, words[0] ?? ''].map((name) => markOfName(name));
  if (!skips('rename') && !skips('drop')) return [];
  skips('column');
  const [from = '', , to = from] = words;
  return [from, to].map((column) => markOfName(table, column));
}
