/**
 * Warns of a local query that selects some of the rows that its ORDER BY leaves tied. An index decides such ties, and a
 * device has other indexes than a replica (rule A43). Further sort keys would change the answers of released services.
 */

import { LIMITS } from '../../base/limits.js';
import { shortened } from '../../base/phrases.js';
import type { Scope } from '../merged/scope.js';
import type { MergedTables } from '../merged/tables.js';
import { BEFORE_SET, selectIn } from './row-order.js';
import type { Caller } from './statement.js';
import { hasWord, nameOf, type Piece, piecesOf } from './syntax.js';

type Term = readonly Piece[];

/** A table in a FROM clause. All names are in lower case. */
interface Source {
  readonly alias: string;
  readonly key: readonly string[];
  readonly columns: readonly string[];
}

const TIES =
  'rows may tie, so a device may select other rows than the cluster: end ORDER BY with the key';

const CLAUSES = [
  'from',
  'where',
  'group',
  'having',
  'window',
  'order',
  'limit',
  'union',
  'except',
  'intersect',
];
const JOINS = [',', 'join', 'left', 'right', 'full', 'inner', 'outer', 'cross', 'natural'];

export function tieWarner(scopes: Iterable<Scope>, merged: MergedTables) {
  const local = new Set([...scopes].flatMap(({ queries }) => queries));
  // The guard limits the number of a query's statements.
  const judged = new WeakMap<object, Set<string>>();
  return ({ db, title }: Caller, operation: string, sql: string, isFirstOnly: boolean): void => {
    if (db.onMistake === undefined || !local.has(operation)) return;
    const [known, use] = [judged.get(db.onMistake) ?? new Set<string>(), `${isFirstOnly} ${sql}`];
    if (known.has(use)) return;
    judged.set(db.onMistake, known.add(use));
    if (cutsTies(piecesOf(sql), isFirstOnly, merged))
      db.onMistake(`in ${title}, ${TIES}; in SQL: ${shortened(sql, LIMITS.stringLength)}`);
  };
}

/** `whole` is the statement of which `pieces` are a part. */
function cutsTies(
  pieces: Term,
  isFirstOnly: boolean,
  merged: MergedTables,
  whole = pieces,
): boolean {
  const select = selectIn(pieces);
  const isCut = hasWord(select, 'limit') || (isFirstOnly && hasWord(select, 'order'));
  if (isCut && mayTie(select, sourcesOf(select, whole, merged))) return true;
  return pieces.some(({ inside }, at) => {
    const before = pieces[at - 1]?.word ?? '';
    return before !== 'exists' && cutsTies(inside, !BEFORE_SET.includes(before), merged, whole);
  });
}

/** Whether two rows with equal sort keys can have different results. */
function mayTie(select: Term, sources: readonly Source[]): boolean {
  const results = split(clauseOf(select, 'select'), [',', 'distinct']);
  const termsOf = (clause: string): Term[] =>
    split(clauseOf(select, clause).slice(1), [',']).map((term) => {
      const sorted = upTo(term, ['asc', 'desc', 'nulls']);
      const name = textOf(sorted);
      const result =
        results[Number(name) - 1] ??
        results.find((each) => each.at(-2)?.word === 'as' && nameOf(each.at(-1)) === name);
      return upTo(result ?? sorted, ['as']);
    });
  const equal = new EqualTerms(sources);
  for (const term of termsOf('order')) equal.add(term);
  equal.follow(
    conditionsIn(clauseOf(select, 'from')).concat(conditionsIn(clauseOf(select, 'where'))),
  );
  if (hasWord(select, 'group')) return !termsOf('group').every((term) => equal.has(term));
  return !results.every((result) => equal.has(upTo(result, ['as'])));
}

/** The columns and expressions that are equal in all tied rows. */
class EqualTerms {
  readonly #sources: readonly Source[];
  readonly #known = new Set<string>();

  constructor(sources: readonly Source[]) {
    this.#sources = sources;
  }

  add(term: Term): void {
    const isColumn = term.length === 1 || (term.length === 3 && term[1]?.word === '.');
    const names = isColumn && term[0]?.word !== '(' ? this.#columnsIn(term) : [textOf(term)];
    for (const name of names) this.#known.add(name);
  }

  has(term: Term): boolean {
    return (
      this.#known.has(textOf(term)) || this.#columnsIn(term).every((name) => this.#known.has(name))
    );
  }

  /** Adds all that follows from equalities among the conditions, and from whole keys. */
  follow(conditions: readonly Term[]): void {
    const known = this.#known;
    const equalities = conditions
      .map((each) => split(each, ['=']))
      .filter(({ length }) => length === 2);
    for (let size = -1; size !== known.size; ) {
      size = known.size;
      for (const sides of equalities)
        if (sides.some((side) => this.has(side))) for (const side of sides) this.add(side);
      for (const { alias, key, columns } of this.#sources) {
        if (key.every((name) => known.has(`${alias}.${name}`)))
          for (const name of columns) known.add(`${alias}.${name}`);
      }
    }
  }

  #columnsIn(term: Term): string[] {
    return term.flatMap((piece, at) => {
      const name = nameOf(piece);
      if (piece.word === '(')
        return textOf(piece.inside) === '*' ? [] : this.#columnsIn(piece.inside);
      if (['.', '('].includes(term[at + 1]?.word ?? '')) return [];
      const owner = term[at - 1]?.word === '.' ? nameOf(term[at - 2]) : null;
      const isAll = name === '*' && at === term.length - 1;
      return this.#sources
        .filter(({ alias }) => owner === null || owner === alias)
        .flatMap(({ alias, columns }) =>
          columns.filter((each) => isAll || each === name).map((each) => `${alias}.${each}`),
        );
    });
  }
}

/** A subquery or common table has no declared key. It stands for the statement's first table, with its last key column. */
function sourcesOf(select: Term, whole: Term, merged: MergedTables): Source[] {
  const tableOf = (word: string) =>
    [...merged.values()].find(({ name }) => name.toLowerCase() === word);
  const lower = (name: string): string => name.toLowerCase();
  return split(clauseOf(select, 'from'), JOINS).flatMap((joined) => {
    const named = upTo(joined, ['on', 'using', 'indexed', 'not']);
    const own = tableOf(nameOf(named[0]));
    const table = own ?? textOf(whole).split(' ').map(tableOf).find(Boolean);
    const isFunction = named[1]?.word === '(';
    if (table === undefined || isFunction) return [];
    const key = table.key.map(({ name }) => lower(name));
    const columns = [...key, ...table.columns.map(({ name }) => name), ...table.counters].map(
      lower,
    );
    return [{ alias: nameOf(named.at(-1)), key: own ? key : key.slice(-1), columns }];
  });
}

/** Returns the conditions that each row meets, without those that compare by `<`, `>` or `!=`. */
const conditionsIn = (clause: Term): Term[] =>
  split(clause, [...JOINS, 'on'])
    .filter((part) => !hasWord(part, 'or') && !hasWord(part, 'select'))
    .flatMap((part) => split(part, ['and']))
    .flatMap((term) => (term.length === 1 ? conditionsIn(term[0]?.inside ?? []) : [term]))
    .filter((term) => upTo(term, ['<', '>', '!', 'not']).length === term.length);

function clauseOf(select: Term, keyword: string): Term {
  const start = select.findIndex(({ word }) => word === keyword);
  return start < 0 ? [] : upTo(select.slice(start + 1), CLAUSES);
}

function upTo(term: Term, words: readonly string[]): Term {
  const end = term.findIndex(({ word }) => words.includes(word));
  return end < 0 ? term : term.slice(0, end);
}

function split(term: Term, separators: readonly string[]): Term[] {
  const parts: Piece[][] = [[]];
  for (const piece of term) {
    if (separators.includes(piece.word)) parts.push([]);
    else parts.at(-1)?.push(piece);
  }
  return parts.filter(({ length }) => length > 0);
}

const textOf = (term: Term): string =>
  term
    .map((piece) => (piece.word === '(' ? `( ${textOf(piece.inside)} )` : nameOf(piece)))
    .join(' ');
