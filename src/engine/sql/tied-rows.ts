/**
 * Keeps indexes from deciding the ties of a local query, because a device has other indexes than a replica (rule A43). Further
 * sort keys decide the ties of a SELECT. They cannot decide those of a window or a group, so such a statement fails.
 */

import type { Database, SqlValue } from '../../platform/ports/database.js';
import { INSTANT } from './instants/names.js';
import {
  armsOf,
  compoundOf,
  type KeyedTables,
  type Relations,
  relationsOf,
  type Select,
  withCommonTables,
} from './equal-terms.js';
import { LISTING_FUNCTIONS } from './functions.js';
import { BEFORE_SET, RowOrder, selectIn } from './row-order.js';
import {
  aggregatesIn,
  callsOf,
  isExtreme,
  sortKeysOf,
  type Term,
  termsBy,
  windowIn,
} from './select-clauses.js';
import { hasWord, piecesOf } from './syntax.js';

const TIES = 'rows may tie, so a device may select other rows than the cluster';

/** The window functions that distinguish rows with equal sort keys. */
const BY_POSITION = /^(?:row_number|ntile|lag|lead|(?:first|last|nth)_value)$/;

/** A SELECT of a statement, and the word before its parentheses. That word is empty for the statement's own SELECT. */
interface Nested {
  readonly select: Term;
  readonly before: string;
  readonly arms: readonly Select[];
}

export class LocalQueries {
  readonly #names: ReadonlySet<string>;
  readonly #tables: Relations;

  constructor(names: ReadonlySet<string>, tables: KeyedTables) {
    this.#names = names;
    this.#tables = relationsOf(tables);
  }

  /** Returns the same queries, for tables with other columns. */
  on(tables: KeyedTables): LocalQueries {
    return new LocalQueries(this.#names, tables);
  }

  has(operation: string): boolean {
    return this.#names.has(operation);
  }

  /** Returns undefined if no tie of a window or a group can show. */
  mistakeIn(sql: string): string | undefined {
    const stored = selectsIn(piecesOf(sql), '', this.#tables)
      .flatMap(({ arms }) => arms)
      .filter(({ isStored }) => isStored);
    if (stored.some(numbersTiedRows)) return `${TIES}: end the window's ORDER BY with the key`;
    if (!stored.some(picksRowOfGroup)) return undefined;
    return `${TIES}: add each column beside an aggregate to GROUP BY, or select one row with ORDER BY and LIMIT`;
  }

  /** Further keys can keep SQLite from sorting by an index, so only a SELECT whose ties can show gets them. */
  ordered(db: Database, sql: string, params: readonly SqlValue[], isFirstOnly: boolean): string {
    const pieces = piecesOf(sql);
    const tied = selectsIn(withoutInstants(pieces), '', this.#tables).flatMap(
      ({ select, before, arms }) => {
        const isOneRow = before === '' ? isFirstOnly : !BEFORE_SET.includes(before);
        const showsOrder = isOneRow || hasWord(select, 'order') || hasWord(select, 'limit');
        return showsOrder && !tiedRowsAreAlike(select, arms) ? (select[0]?.start ?? []) : [];
      },
    );
    if (tied.length === 0) return sql;
    return new RowOrder(db, sql, pieces, params, this.#tables.keys(), new Set(tied)).orderedSql;
  }
}

function selectsIn(pieces: Term, before: string, outer: Relations): Nested[] {
  if (before === 'exists' || pieces.length === 0) return [];
  const [select, relations] = [selectIn(pieces), withCommonTables(pieces, outer)];
  return [
    ...(select.length === 0 ? [] : [{ select, before, arms: armsOf(select, relations) }]),
    ...pieces.flatMap(({ inside }, at) =>
      selectsIn(inside, pieces[at - 1]?.word ?? '(', relations),
    ),
  ];
}

/** Two spellings of one instant count as alike. */
const withoutInstants = (pieces: Term): Term =>
  pieces
    .filter(({ word }, at) => word !== INSTANT && pieces[at + 1]?.word !== INSTANT)
    .map((piece) => ({ ...piece, inside: withoutInstants(piece.inside) }));

function tiedRowsAreAlike(select: Term, arms: readonly Select[]): boolean {
  const [first, second] = arms;
  if (first !== undefined && second === undefined)
    return first.equalResults(first.termsBy('order')).every(Boolean);
  const sorted = termsBy(select, 'order').map((key) =>
    arms.map((arm) => arm.positionOf(key)).find((at) => at >= 0),
  );
  const compound = compoundOf(arms);
  return compound.follow(compound.columns.map((_, at) => sorted.includes(at))).every(Boolean);
}

function numbersTiedRows(select: Select): boolean {
  return callsOf(select.pieces).some(({ name, window }) => {
    if (window === undefined) return false;
    const definition = windowIn(select.pieces, window);
    const seesOrder =
      BY_POSITION.test(name) || LISTING_FUNCTIONS.has(name) || hasWord(definition, 'rows');
    return seesOrder && !select.equalResults(sortKeysOf(definition)).every(Boolean);
  });
}

/** A column beside an aggregate comes from any row of the group. Beside a single `min` or `max`, that row has the extreme. */
function picksRowOfGroup(select: Select): boolean {
  const terms = select.results.map(({ term }) => term);
  const aggregates = terms.flatMap(aggregatesIn);
  if (aggregates.length === 0 && !hasWord(select.pieces, 'group')) return false;
  const extremes = aggregates.filter(isExtreme).map(({ args }) => args);
  const equal = select.equalTerms([
    ...select.termsBy('group'),
    ...(extremes.length === 1 ? extremes : []),
  ]);
  return terms.some((term) => aggregatesIn(term).length === 0 && !equal.has(term));
}
