/** Finds where an expression would read a column's text as a number. */

import { DATE_FUNCTIONS } from './functions.js';
import { callsIn, type FunctionCall, nameOf, type Piece } from './syntax.js';

/** These never read a text as a number, unless it is their argument for a position or a condition. */
const TEXT_FUNCTIONS: ReadonlySet<string> = new Set([
  ...'lower upper trim ltrim rtrim replace concat concat_ws quote typeof like glob'.split(' '),
  ...'coalesce ifnull nullif iif substr substring length instr unicode'.split(' '),
  ...DATE_FUNCTIONS,
]);
const NUMBER_FUNCTIONS: ReadonlySet<string> = new Set(
  'length instr unicode unixepoch julianday json_array_length json_valid like glob'.split(' '),
);
const KEYWORDS = /^(?:case|when|then|else|and|or|not|in|is|between)$/;
const ARITHMETIC = /^[-+*/%&~]$/;
const LOGIC = /^(?:when|and|or|not)$/;
const COMPARISON = /^(?:[=<>!]|is|in|like|glob|between|isnull|notnull)$/;

/** SQLite reads '12,50' as 12 wherever it needs a number. So a text may only meet operations that keep it a text. */
export function numericUseIn(pieces: readonly Piece[], column: string): string | undefined {
  const hasText = (part: readonly Piece[]): boolean =>
    part.some((piece, at) =>
      piece.word === '('
        ? !NUMBER_FUNCTIONS.has(nameOf(part[at - 1])) && hasText(piece.inside)
        : nameOf(piece) === column && part[at + 1]?.word !== '(',
    );
  const isTruthOfText = (condition: readonly Piece[]): boolean =>
    splitAt(condition, LOGIC).some(
      (term) => hasText(term) && !operatorsOf(term).some((word) => COMPARISON.test(word)),
    );
  const computes = (part: readonly Piece[]): boolean =>
    splitAt(part, /^(?:,|case|when|then|else|end|and|or)$/).some(
      (term) => hasText(term) && operatorsOf(term).some((word) => ARITHMETIC.test(word)),
    ) ||
    part.some(
      ({ word }, at) =>
        word === 'when' && isSearched(part, at) && isTruthOfText(untilThen(part, at)),
    ) ||
    part.some(({ inside }) => computes(inside));
  const misuses = ({ name, args }: FunctionCall): boolean => {
    const [first = [], ...others] = splitAt(args, /^,$/);
    if (name === 'iif') return isTruthOfText(first);
    if (name.startsWith('substr')) return others.some(hasText);
    const isFunction = /^[a-z]/.test(name) && !KEYWORDS.test(name);
    return isFunction && !TEXT_FUNCTIONS.has(name) && !name.startsWith('json') && hasText(args);
  };
  return computes(pieces) || callsIn(pieces).some(misuses)
    ? `would read the text in ${column} as a number, and '12,50' as 12: convert ${column} to REAL or INTEGER first, and compute in a second CONVERT`
    : undefined;
}

/** Omits the arrows of JSON, whose tokens are those of a minus and a comparison. */
const operatorsOf = (term: readonly Piece[]): string[] =>
  term
    .map(({ word }) => word)
    .join(' ')
    .replace(/'(?:[^']|'')*'|- >(?: >)?/g, '')
    .split(' ');

/** Whether this WHEN has a condition, and not a value to compare. */
const isSearched = (part: readonly Piece[], when: number): boolean =>
  part[part.slice(0, when).findLastIndex(({ word }) => word === 'case') + 1]?.word === 'when';

const untilThen = (part: readonly Piece[], when: number): readonly Piece[] =>
  splitAt(part.slice(when + 1), /^then$/)[0] ?? [];

function splitAt(pieces: readonly Piece[], separator: RegExp): Piece[][] {
  const parts: Piece[][] = [[]];
  for (const piece of pieces)
    if (separator.test(piece.word)) parts.push([]);
    else parts.at(-1)?.push(piece);
  return parts;
}
