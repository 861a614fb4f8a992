/**
 * Finds where a statement reads a declared datetime out of an object or a list. SQLite passes the collation of a path on to
 * the value. The collation compares other texts as they are, so a path that may lead to a datetime gets it too.
 */

import { split, type Term } from './select-clauses.js';
import { callsIn, nameOf, type Piece } from './syntax.js';

/** Stands for the items of a list and the values of a record. */
export const ANY_PART = '*';

const WALKS: readonly string[] = ['json_each', 'json_tree'];

/** `groups` is the statement and each group in it. Returns the paths, and the columns of `json_each`, that need the collation. */
export function datetimePartsIn(groups: readonly Term[], parts: readonly string[]): Piece[] {
  if (parts.length === 0) return [];
  const calls = callsIn(groups[0] ?? []);
  const afterArrows = groups.flatMap((group) =>
    group.filter((_, at) => isArrow(group.slice(Math.max(at - 3, 0), at))),
  );
  const inCalls = calls.flatMap(({ name, args }) =>
    name === 'json_extract' ? (split(args, [','])[1]?.at(-1) ?? []) : [],
  );
  const paths = [...afterArrows, ...inCalls].filter((path) => mayLeadTo(path, parts));
  if (!parts.includes(ANY_PART) || !calls.some(({ name }) => WALKS.includes(name))) return paths;
  const items = groups.flatMap((group) =>
    group.filter(
      (piece, at) => /^(?:value|atom)$/.test(nameOf(piece)) && group[at + 1]?.word !== '-',
    ),
  );
  return [...paths, ...items];
}

const isArrow = (pieces: Term): boolean => pieces.map(({ word }) => word).join('') === '->>';

/** A parameter or an expression may be any path. */
function mayLeadTo({ word }: Piece, parts: readonly string[]): boolean {
  if (parts.includes(ANY_PART) || !word.startsWith("'")) return true;
  const path = word.slice(1, -1).replaceAll('"', '').replaceAll("''", "'");
  return parts.some((part) => `.${path}`.endsWith(`.${part.toLowerCase()}`));
}
