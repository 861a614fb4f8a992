/** Splits a WHERE clause into the sides of an OR, and each side into the terms of an AND. */

import type { Term } from '../../sql/select-clauses.js';
import type { Piece } from '../../sql/syntax.js';

export const allPiecesOf = (term: Term): Piece[] =>
  term.flatMap((piece) => [piece, ...allPiecesOf(piece.inside)]);

export const hasSubquery = (term: Term): boolean =>
  allPiecesOf(term).some(({ word }) => word === 'select');

/** Splits at AND or OR, but not inside CASE, and not at the AND of a BETWEEN. */
function splitAt(term: Term, operator: 'and' | 'or'): Term[] {
  const parts: Piece[][] = [[]];
  let openCases = 0;
  let isInBetween = false;
  for (const piece of term) {
    const { word } = piece;
    // Outside CASE, `end` is the name of a column.
    if (word === 'case' || (word === 'end' && openCases > 0)) openCases += word === 'case' ? 1 : -1;
    if (openCases === 0 && word === operator && !isInBetween) parts.push([]);
    else parts.at(-1)?.push(piece);
    if (openCases === 0) isInBetween = word === 'between' || (isInBetween && word !== 'and');
  }
  return parts;
}

/** Opens the parentheses around each term for which `isOpened` holds. Yields lazily, because each such term multiplies the sides. */
export function* sidesOf(condition: Term, isOpened: (inside: Term) => boolean): Generator<Term[]> {
  function* combined([term, ...others]: readonly Term[]): Generator<Term[]> {
    if (term === undefined) {
      yield [];
      return;
    }
    const inside = term.length === 1 && term[0]?.word === '(' ? term[0].inside : null;
    const isGroup = inside !== null && inside[0]?.word !== 'select' && isOpened(inside);
    for (const first of isGroup ? sidesOf(inside, isOpened) : [[term]])
      for (const rest of combined(others)) yield [...first, ...rest];
  }
  for (const side of splitAt(condition, 'or')) yield* combined(splitAt(side, 'and'));
}
