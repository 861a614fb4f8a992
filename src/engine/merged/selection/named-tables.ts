/** Prepares a statement, so that common table expressions can take the place of the tables that it names. */

import { identifierOf } from '../../sql/instants/expression.js';
import { COMPOUNDS, JOINS, type Term } from '../../sql/select-clauses.js';
import { commonTableAt, type Edit, edited, type Piece, piecesOf } from '../../sql/syntax.js';
import { allPiecesOf } from './alternatives.js';

export interface Prepared {
  readonly sql: string;
  /** By the name that a common table expression must get, the table for which it stands. */
  readonly tables: ReadonlyMap<string, string>;
}

const AFTER_FROM = ['where', 'group', 'having', 'window', 'order', 'limit', ...COMPOUNDS];
/** After a table, these words are no alias. */
export const NO_ALIAS = ['on', 'using', 'indexed', 'not', ';', ...JOINS, ...AFTER_FROM];

const commonNamesIn = (pieces: Term): string[] =>
  pieces.filter((_, at) => commonTableAt(pieces, at) !== undefined).map(identifierOf);

/** Whatever this misses reads a stored table, which the guard then refuses. */
export function preparedFor(sql: string, names: readonly string[]): Prepared {
  const pieces = piecesOf(sql);
  const all = allPiecesOf(pieces);
  const words = new Set(all.map(identifierOf));
  const named = names.filter((table) => words.has(table.toLowerCase()));
  const outermost = commonNamesIn(pieces);
  const common = [...outermost, ...all.flatMap(({ inside }) => commonNamesIn(inside))];
  const tables = new Map(
    named
      .filter((table) => !outermost.includes(table.toLowerCase()))
      .map((table) => [table, table]),
  );
  const edits: Edit[] = [];

  /** `main.docs` would bypass a common table expression. */
  function dropSchema([schema, dot, name, next]: Term, place: 'source' | 'list' | 'other'): void {
    if (!schema || !name || identifierOf(schema) !== 'main' || dot?.word !== '.') return;
    const table = named.find((each) => each.toLowerCase() === identifierOf(name));
    const isColumn = next?.word === '.';
    if (table === undefined || (place === 'other' && !isColumn)) return;
    const own = !isColumn && common.includes(table.toLowerCase()) ? `hearsay_rows_${table}` : table;
    const needsAlias = own !== table && place === 'source' && NO_ALIAS.includes(next?.word ?? ';');
    if (!isColumn) tables.set(own, table);
    const text = ` "${own}"${needsAlias ? ` AS "${table}"` : ''}`;
    edits.push({ start: schema.start, end: name.end, text });
  }

  /** A common table expression has no index, and no result depends on one. */
  function dropHint([first, second, third]: Term): void {
    const last: Piece | undefined | false =
      (first?.word === 'not' && second?.word === 'indexed' && second) ||
      (first?.word === 'indexed' && second?.word === 'by' && third);
    if (first && last) edits.push({ start: first.start, end: last.end, text: '' });
  }

  function visit(group: Term, isSource: boolean): void {
    let isInFrom = isSource;
    let isInCondition = false;
    for (const [at, { word, inside }] of group.entries()) {
      const before = group[at - 1]?.word;
      if (word === 'select' || word === 'values' || AFTER_FROM.includes(word)) isInFrom = false;
      else if (before === 'from' && group[at - 2]?.word !== 'distinct') isInFrom = true;
      const beginsSource = isInFrom && [undefined, 'from', 'join', ','].includes(before);
      isInCondition = word === 'on' || (isInCondition && !beginsSource);
      const next = group.slice(at, at + 4);
      dropSchema(next, beginsSource ? 'source' : before === 'in' ? 'list' : 'other');
      if (isInFrom && !isInCondition) dropHint(next);
      visit(inside, beginsSource);
    }
  }

  if (named.length > 0) visit(pieces, false);
  return { sql: edited(sql, edits), tables };
}

const parametersIn = (sql: string): Piece[] =>
  allPiecesOf(piecesOf(sql)).filter(({ word }) => /^[?:@$#]/.test(word));

/** Returns the highest number among the parameters, or null unless each has a number. */
export function lastNumberIn(sql: string): number | null {
  const numbers = parametersIn(sql).map(({ word }) => Number(/^\?(\d+)$/.exec(word)?.[1]));
  return numbers.some(Number.isNaN)
    ? null
    : numbers.reduce((one, other) => Math.max(one, other), 0);
}

/** Raises the number of each numbered parameter. */
export const shifted = (sql: string, offset: number): string =>
  edited(
    sql,
    parametersIn(sql)
      .filter(({ word }) => /^\?\d/.test(word))
      .map(({ start, end, word }) => ({ start, end, text: `?${Number(word.slice(1)) + offset}` })),
  );
