/** Translates the CHECK constraints that compare one column with constants into refinements of that column. */

import { nameOf, type Piece } from '../../engine/sql/index.js';
import type { OldCheck } from './old-schema.js';
import type { PlannedColumn } from './planned-columns.js';

const OPERATORS: Readonly<Record<string, string>> = {
  '<': '<',
  '<=': '<=',
  '>': '>',
  '>=': '>=',
  '=': '===',
  '==': '===',
  '<>': '!==',
  '!=': '!==',
};

const NUMBER = String.raw`-?\d+(?:\.\d+)?`;
const TEXT = String.raw`'(?:[^']|'')*'`;

export interface Refinement {
  readonly column: PlannedColumn;
  /** A condition on `value`, as source code. */
  readonly condition: string;
}

/** Returns null unless every term of the check has a translation. `sql` is the statement that has the check. */
export function refinementsOf(
  { condition }: OldCheck,
  sql: string,
  columns: readonly PlannedColumn[],
): Refinement[] | null {
  const terms = termsOf(condition).map((term) => translated(term, sql, columns));
  return terms.every((term) => term !== null) ? terms.flat() : null;
}

/** Splits at AND. The AND of a BETWEEN stays, and OR has no translation. */
function termsOf(pieces: readonly Piece[]): (readonly Piece[])[] {
  const [only] = pieces;
  if (pieces.length === 1 && only?.word === '(') return termsOf(only.inside);
  const at = pieces.findIndex(
    ({ word }, index) =>
      word === 'and' &&
      pieces.slice(0, index).findLast((each) => ['and', 'between'].includes(each.word))?.word !==
        'between',
  );
  return at < 0 ? [pieces] : [...termsOf(pieces.slice(0, at)), ...termsOf(pieces.slice(at + 1))];
}

function translated(
  term: readonly Piece[],
  sql: string,
  columns: readonly PlannedColumn[],
): Refinement[] | null {
  if (term.length === 1 && term[0]?.word === '1') return [];
  const isLength = term[0]?.word === 'length' && term[1]?.inside.length === 1;
  const name = nameOf(isLength ? term[1]?.inside[0] : term[0]);
  const column = columns.find(
    ({ old }) => old?.name.toLowerCase() === name && old.collation === null,
  );
  if (column === undefined || column.type === 'base64' || (isLength && column.type !== 'string'))
    return null;
  const isText = column.type === 'string' && !isLength;
  const value = isLength
    ? '[...value].length'
    : column.type === 'boolean'
      ? 'Number(value)'
      : 'value';
  const rest = sql.slice(term[isLength ? 1 : 0]?.end, term.at(-1)?.end).trim();
  const constant = isText ? TEXT : NUMBER;
  const operand = String.raw`\(?\s*(${constant})\s*\)?`;
  const matched = (form: string): string[] =>
    new RegExp(`^${form}$`, 'i').exec(rest)?.slice(1) ?? [];
  const codeOf = (literal = ''): string =>
    JSON.stringify(isText ? literal.slice(1, -1).replaceAll("''", "'") : Number(literal));

  const [sign = '', other] = matched(String.raw`([<>=!]+)\s*${operand}`);
  const operator = OPERATORS[sign];
  // JavaScript orders text unlike SQLite.
  if (operator !== undefined && (!isText || operator.length === 3))
    return [{ column, condition: `${value} ${operator} ${codeOf(other)}` }];
  const [least, most] = isText ? [] : matched(String.raw`between\s*${operand}\s*and\s*${operand}`);
  if (least !== undefined)
    return [{ column, condition: `${value} >= ${codeOf(least)} && ${value} <= ${codeOf(most)}` }];
  const [list] = matched(String.raw`in\s*\(\s*(${constant}(?:\s*,\s*${constant})*)\s*\)`);
  const choices = list?.match(new RegExp(constant, 'g'))?.map(codeOf);
  return choices === undefined
    ? null
    : [{ column, condition: `[${choices.join(', ')}].includes(${value})` }];
}
