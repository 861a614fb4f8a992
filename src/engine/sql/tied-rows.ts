/**
 * Warns of a local query that selects some of the rows that its ORDER BY leaves tied. An index decides such ties, and a
 * device has other indexes than a replica (rule A43). Further sort keys would change the answers of released services.
 */

import { LIMITS } from '../../base/limits.js';
import { shortened } from '../../base/text/phrases.js';
import type { MergedTables } from '../merged/tables.js';
import {
  armsOf,
  compoundOf,
  type Relations,
  relationsOf,
  type Select,
  withCommonTables,
} from './equal-terms.js';
import { LISTING_FUNCTIONS } from './functions.js';
import { BEFORE_SET, selectIn } from './row-order.js';
import {
  aggregatesIn,
  callsOf,
  isExtreme,
  sortKeysOf,
  type Term,
  termsBy,
  windowIn,
} from './select-clauses.js';
import type { Caller } from './statement.js';
import { hasWord, piecesOf } from './syntax.js';

const TIES = 'rows may tie, so a device may select other rows than the cluster';

/** The window functions that distinguish rows with equal sort keys. */
const BY_POSITION = /^(?:row_number|ntile|lag|lead|(?:first|last|nth)_value)$/;

export function tieWarner(localQueries: readonly string[], merged: MergedTables) {
  const local = new Set(localQueries);
  const tables = relationsOf(merged);
  // The guard limits the number of a query's statements.
  const judged = new WeakMap<object, Set<string>>();
  return ({ db, title }: Caller, operation: string, sql: string, isFirstOnly: boolean): void => {
    if (db.onMistake === undefined || !local.has(operation)) return;
    const [known, use] = [judged.get(db.onMistake) ?? new Set<string>(), `${isFirstOnly} ${sql}`];
    if (known.has(use)) return;
    judged.set(db.onMistake, known.add(use));
    const remedy = remedyFor(piecesOf(sql), isFirstOnly, tables);
    if (remedy !== undefined)
      db.onMistake(
        `in ${title}, ${TIES}: ${remedy}; in SQL: ${shortened(sql, LIMITS.stringLength)}`,
      );
  };
}

/** Returns undefined if no tie can show in the statement or in its subqueries. */
function remedyFor(pieces: Term, isFirstOnly: boolean, outer: Relations): string | undefined {
  const [select, relations] = [selectIn(pieces), withCommonTables(pieces, outer)];
  const arms = armsOf(select, relations);
  const stored = arms.filter(({ isStored }) => isStored);
  const isCut = hasWord(select, 'limit') || (isFirstOnly && hasWord(select, 'order'));
  if (isCut && stored.length > 0 && !tiedRowsAreAlike(select, arms))
    return 'end ORDER BY with the key';
  if (stored.some(numbersTiedRows)) return "end the window's ORDER BY with the key";
  if (stored.some(picksRowOfGroup))
    return 'add each column beside an aggregate to GROUP BY, or select one row with ORDER BY and LIMIT';
  return pieces
    .map(({ inside }, at) => {
      const before = pieces[at - 1]?.word ?? '';
      if (before === 'exists' || inside.length === 0) return undefined;
      return remedyFor(inside, !BEFORE_SET.includes(before), relations);
    })
    .find((remedy) => remedy !== undefined);
}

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
