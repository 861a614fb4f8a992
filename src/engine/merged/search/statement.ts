/**
 * Turns `search(table, words)` into plain SQL, which ranks every row of the table (rule A52). The guard, scopes, watches and
 * devices see only that SQL, so no result depends on an index.
 */

import { assert } from '../../../base/assert.js';
import { HearsayError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import { show } from '../../../base/text/phrases.js';
import type { SqlValue } from '../../../platform/ports/database.js';
import { numbersOf } from '../../sql/datetimes.js';
import { identifierOf, isParameter } from '../../sql/instants/expression.js';
import { misnumberedParameterIn } from '../../sql/mistakes.js';
import { commonTableAt, type Edit, edited, type Piece, piecesOf } from '../../sql/syntax.js';
import { allPiecesOf } from '../selection/alternatives.js';
import { NO_ALIAS } from '../selection/named-tables.js';
import type { MergedTable } from '../table.js';
import { RANK_FUNCTION, SEARCH_RANK, SEARCHED } from './names.js';

export interface PlainSearches {
  readonly sql: string;
  /** The numbers of the parameters that have typed words. */
  readonly typedAt: readonly number[];
}

interface SearchCall {
  readonly start: number;
  readonly args: Piece;
  readonly hasAlias: boolean;
}

function searchCallsIn(pieces: readonly Piece[]): SearchCall[] {
  return pieces.flatMap(({ word, start, inside }, at) => {
    const args = pieces[at + 1];
    const isSource = [undefined, 'from', 'join', ','].includes(pieces[at - 1]?.word);
    if (word !== 'search' || args?.word !== '(' || !isSource || commonTableAt(pieces, at))
      return searchCallsIn(inside);
    return { start, args, hasAlias: !NO_ALIAS.includes(pieces[at + 2]?.word ?? ';') };
  });
}

/** Throws InvariantError unless one of the tables has this name, and declares `search`. */
export function searchedTable(tables: Iterable<MergedTable>, name: string): MergedTable {
  const table = [...tables].find((each) => each.name.toLowerCase() === name.toLowerCase());
  assert(table !== undefined, `there is no declared table ${show(name)} to search`);
  assert(
    table.description.search !== undefined,
    `the table ${table.name} declares no search: add \`search\` with its text columns, as in search: ['title']`,
  );
  return table;
}

/** Of two tables with one name, the first counts. It may have only the columns of a scope. Throws InvariantError. */
export function withPlainSearches(sql: string, tables: readonly MergedTable[]): PlainSearches {
  const pieces = /search/i.test(sql) ? piecesOf(sql) : [];
  const calls = searchCallsIn(pieces);
  if (calls.length === 0) return { sql, typedAt: [] };
  const [misnumbered] = misnumberedParameterIn(sql);
  assert(misnumbered === undefined, `${misnumbered}; in SQL: ${sql}`);
  const all = allPiecesOf(pieces);
  const common = [pieces, ...all.map(({ inside }) => inside)].flatMap((group) =>
    group.filter((_, at) => commonTableAt(group, at)).map(identifierOf),
  );
  // The words appear twice, so every parameter gets its number.
  const numbers = numbersOf(all.filter(isParameter), sql);
  const typedAt: number[] = [];
  const edits = calls.map(({ start, args, hasAlias }): Edit => {
    const [name, comma, words, more] = args.inside;
    const number = words && numbers.get(words);
    assert(
      name && comma?.word === ',' && words && !more && (number || words.word.startsWith("'")),
      `search takes a table and one parameter: write FROM search(TABLE, ?); in SQL: ${sql}`,
    );
    const table = searchedTable(tables, identifierOf(name));
    assert(
      !common.includes(table.name.toLowerCase()),
      `a WITH clause hides the searched table ${table.name}: choose another name there; in SQL: ${sql}`,
    );
    numbers.delete(words);
    if (number) typedAt.push(number);
    const select = selectOf(table, number ? `?${number}` : sql.slice(words.start, words.end));
    return { start, end: args.end, text: `(${select})${hasAlias ? '' : ` AS "${table.name}"`}` };
  });
  for (const [{ start, end }, number] of numbers) edits.push({ start, end, text: `?${number}` });
  return { sql: edited(sql, edits), typedAt };
}

function selectOf({ name, description }: MergedTable, words: string): string {
  const columns = description.columns.map((column) => column.name);
  const texts = (description.search ?? []).map((column) =>
    columns.includes(column) ? `"${column}"` : 'NULL',
  );
  assert(
    texts.some((text) => text !== 'NULL'),
    `the scope leaves out all searched columns of ${name}: select one of them in the scope`,
  );
  const rank = `${RANK_FUNCTION}(${words}, ${texts.join(', ')})`;
  const results = [...columns.map((column) => `"${column}"`), `${rank} AS ${SEARCH_RANK}`];
  return `SELECT ${results.join(', ')} FROM "${name}" AS ${SEARCHED} WHERE ${rank} IS NOT NULL`;
}

/** Throws unless a search can take this value as its words. */
export function expectTypedWords(value: SqlValue | undefined): void {
  assert(typeof value === 'string', `a search takes its words as one text, not ${show(value)}`);
  if (value.length > LIMITS.searchLength)
    throw new HearsayError(
      'TOO_LARGE',
      `the search has ${value.length} characters: shorten it to ${LIMITS.searchLength}`,
    );
}
