/** Splits a SELECT into its clauses and terms. */

import { hasWord, nameOf, type Piece } from './syntax.js';

export type Term = readonly Piece[];

export const COMPOUNDS = ['union', 'except', 'intersect'];
export const JOINS = [',', 'join', 'left', 'right', 'full', 'inner', 'outer', 'cross', 'natural'];
const CLAUSES = ['from', 'where', 'group', 'having', 'window', 'order', 'limit', ';', ...COMPOUNDS];
const FRAMES = ['rows', 'range', 'groups'];

const AGGREGATE = /^(?:count|sum|total|avg|min|max|group_concat|string_agg|jsonb?_group_\w+)$/;

export function clauseOf(select: Term, keyword: string): Term {
  // IS DISTINCT FROM is an operator, and a column may have the name `window`.
  const words = select.map(({ word }, at) =>
    (word === 'from' && select[at - 1]?.word === 'distinct') ||
    (word === 'window' && (select[at + 2]?.word !== 'as' || select[at + 3]?.word !== '('))
      ? ''
      : word,
  );
  const start = words.indexOf(keyword);
  const end = words.findIndex((word, at) => at > start && CLAUSES.includes(word));
  return start < 0 ? [] : select.slice(start + 1, end < 0 ? undefined : end);
}

/** Returns the terms after GROUP BY, PARTITION BY or ORDER BY, without their directions. */
export const termsBy = (select: Term, keyword: string): Term[] =>
  split(clauseOf(select, keyword).slice(1), [',']).map((term) =>
    upTo(term, ['asc', 'desc', 'nulls']),
  );

/** Returns a window's definition, after those of the named windows that it extends. */
export function windowIn(
  select: Term,
  window: Piece | undefined,
  named = split(clauseOf(select, 'window'), [',']),
): Term {
  const own = window?.inside ?? [];
  const base = named.find(([name]) => nameOf(name) === nameOf(own[0] ?? window));
  if (base === undefined) return own;
  const earlier = named.slice(0, named.indexOf(base));
  return [...windowIn(select, base.at(-1), earlier), ...own.slice(1)];
}

export const sortKeysOf = (window: Term): Term[] =>
  ['partition', 'order'].flatMap((keyword) => termsBy(upTo(window, FRAMES), keyword));

/** Returns the conditions that each row meets, without those that compare by `<`, `>` or `!=`. */
export const conditionsIn = (clause: Term): Term[] =>
  split(clause, [...JOINS, 'on'])
    .filter((part) => !hasWord(part, 'or') && !hasWord(part, 'select'))
    .flatMap((part) => split(part, ['and']))
    .flatMap((term) => (term.length === 1 ? conditionsIn(term[0]?.inside ?? []) : [term]))
    .filter((term) => upTo(term, ['<', '>', '!', 'not']).length === term.length);

interface Call {
  readonly name: string;
  readonly args: Term;
  /** The name or the definition after OVER. */
  readonly window: Piece | undefined;
}

/** Returns the function calls of a term, without those of its subqueries. */
export const callsOf = (term: Term): Call[] =>
  term.flatMap(({ word, inside }, at) => {
    if (word !== '(' || hasWord(inside, 'select')) return [];
    const over = term[at + 1]?.word === 'filter' ? at + 3 : at + 1;
    const window = term[over]?.word === 'over' ? term[over + 1] : undefined;
    return [{ name: nameOf(term[at - 1]), args: inside, window }, ...callsOf(inside)];
  });

export const isExtreme = ({ name }: Call): boolean => name === 'min' || name === 'max';

export const aggregatesIn = (term: Term): Call[] =>
  callsOf(term).filter(
    (call) =>
      AGGREGATE.test(call.name) &&
      call.window === undefined &&
      !(isExtreme(call) && hasWord(call.args, ',')),
  );

export const isColumn = (term: Term): boolean =>
  term[0]?.word !== '(' && (term.length === 1 || (term.length === 3 && term[1]?.word === '.'));

export function upTo(term: Term, words: readonly string[]): Term {
  const end = term.findIndex(({ word }) => words.includes(word));
  return end < 0 ? term : term.slice(0, end);
}

export function split(term: Term, separators: readonly string[]): Term[] {
  const parts: Piece[][] = [[]];
  for (const piece of term) {
    if (separators.includes(piece.word)) parts.push([]);
    else parts.at(-1)?.push(piece);
  }
  return parts.filter(({ length }) => length > 0);
}

export const textOf = (term: Term): string =>
  term
    .map((piece) => (piece.word === '(' ? `( ${textOf(piece.inside)} )` : nameOf(piece)))
    .join(' ');
