/** Proves that rows which are equal in some terms are equal in others. What it cannot prove counts as different. */

import { selectIn } from './row-order.js';
import {
  aggregatesIn,
  clauseOf,
  COMPOUNDS,
  conditionsIn,
  isColumn,
  JOINS,
  split,
  type Term,
  termsBy,
  textOf,
  upTo,
} from './select-clauses.js';
import { commonTableAt, hasWord, nameOf, type Piece } from './syntax.js';

/** A table, or the result of a SELECT. All names are in lower case. */
interface Relation {
  readonly columns: readonly string[];
  /** Whether rows come from a stored table, so that an index can decide their order. */
  readonly isStored: boolean;
  /** Takes for each column whether some rows are equal in it, and adds what follows. */
  follow(equal: readonly boolean[]): readonly boolean[];
}

export type Relations = ReadonlyMap<string, Relation>;

interface Source {
  readonly alias: string;
  readonly relation: Relation;
  /** The arguments of a table-valued function. */
  readonly args?: Term;
}

interface Result {
  readonly name: string;
  readonly term: Term;
}

const keyed = (
  columns: readonly string[],
  key: readonly string[],
  isStored: boolean,
): Relation => ({
  columns,
  isStored,
  follow: (equal) =>
    key.every((name) => equal[columns.indexOf(name)]) ? columns.map(() => true) : equal,
});

const keyless = (columns: readonly string[]): Relation => keyed(columns, columns, false);

const JSON_COLUMNS = ['key', 'value', 'type', 'atom', 'id', 'parent', 'fullkey', 'path'];

/** What the proof needs of the declared tables. */
export type KeyedTables = ReadonlyMap<
  string,
  {
    readonly name: string;
    readonly key: readonly Named[];
    readonly description: { readonly columns: readonly Named[] };
  }
>;

interface Named {
  readonly name: string;
}

export function relationsOf(merged: KeyedTables): Relations {
  const lower = (name: string): string => name.toLowerCase();
  return new Map(
    [...merged.values()].map((table) => {
      const key = table.key.map(({ name }) => lower(name));
      const all = table.description.columns.map(({ name }) => lower(name));
      return [lower(table.name), keyed(all, key, true)];
    }),
  );
}

export function withCommonTables(pieces: Term, outer: Relations): Relations {
  if (pieces[0]?.word !== 'with') return outer;
  const relations = new Map(outer);
  for (const [at, piece] of upTo(pieces, ['select', 'values']).entries()) {
    const body = commonTableAt(pieces, at)?.inside;
    if (body === undefined) continue;
    const listed = split(pieces[at + 1]?.inside ?? [], [',']).map(textOf);
    const columns = listed.length > 0 ? listed : relationOf(body, relations).columns;
    // A recursion reads its own rows.
    const inner = new Map(relations).set(nameOf(piece), keyless(columns));
    relations.set(nameOf(piece), { ...relationOf(body, inner), columns });
  }
  return relations;
}

/** Returns the parts of a compound SELECT, or the only part of a simple one. */
export const armsOf = (select: Term, relations: Relations): Select[] =>
  split(select, COMPOUNDS).map((arm) => new Select(arm, relations));

function relationOf(pieces: Term, outer: Relations): Relation {
  const select = selectIn(pieces);
  if (select.length === 0 || pieces[0]?.word === 'values')
    return keyless(split(pieces[1]?.inside ?? [], [',']).map((_, at) => `column${at + 1}`));
  const relation = compoundOf(armsOf(select, withCommonTables(pieces, outer)));
  return textOf(clauseOf(select, 'limit')) === '1'
    ? keyed(relation.columns, [], relation.isStored)
    : relation;
}

export function compoundOf(arms: readonly Select[]): Relation {
  /** Rows that are equal in a column with another constant in each arm come from one arm. */
  const namesArm = (at: number): boolean => {
    const texts = arms.map(({ results }) => textOf(results[at]?.term ?? []));
    return (
      texts.every((text) => /^(?:'[^']*'|\d+)$/.test(text)) && new Set(texts).size === arms.length
    );
  };
  // Without this, the work would grow exponentially with the depth of subqueries.
  const followed = new Map<string, readonly boolean[]>();
  return {
    columns: arms[0]?.results.map(({ name }) => name) ?? [],
    isStored: arms.some(({ isStored }) => isStored),
    follow(equal) {
      if (arms.length > 1 && !equal.some((isEqual, at) => isEqual && namesArm(at))) return equal;
      const known = followed.get(equal.join());
      if (known !== undefined) return known;
      const byArm = arms.map((arm) =>
        arm.equalResults(arm.results.filter((_, at) => equal[at]).map(({ term }) => term)),
      );
      const result = equal.map((_, at) => byArm.every((each) => each[at]));
      followed.set(equal.join(), result);
      return result;
    },
  };
}

/** A SELECT without UNION, EXCEPT or INTERSECT. */
export class Select {
  readonly pieces: Term;
  readonly results: readonly Result[];
  readonly #sources: readonly Source[];

  constructor(pieces: Term, relations: Relations) {
    this.pieces = pieces;
    this.#sources = sourcesIn(clauseOf(pieces, 'from'), relations);
    this.results = split(clauseOf(pieces, 'select'), [',', 'distinct', 'all']).flatMap((term) =>
      this.#resultsOf(term),
    );
  }

  get isStored(): boolean {
    return this.#sources.some(({ relation }) => relation.isStored);
  }

  /** Returns the terms after GROUP BY or ORDER BY, with the results for which names and numbers stand. */
  termsBy(keyword: string): Term[] {
    return termsBy(this.pieces, keyword).map(
      (term) => this.results[this.positionOf(term)]?.term ?? term,
    );
  }

  /** Returns the position of the result that a sort key names, or -1. */
  positionOf(key: Term): number {
    const text = textOf(key);
    if (/^\d+$/.test(text)) return Number(text) - 1;
    const named = this.results.findIndex(({ name }) => name === text);
    return named >= 0 ? named : this.results.findIndex(({ term }) => textOf(term) === text);
  }

  /** Returns for each result whether it is equal in all rows that are equal in `terms`. */
  equalResults(terms: readonly Term[]): boolean[] {
    const equal = this.equalTerms(terms);
    const isGrouped =
      hasWord(this.pieces, 'group') ||
      this.results.some(({ term }) => aggregatesIn(term).length > 0);
    const isOneRow = isGrouped && this.termsBy('group').every((term) => equal.has(term));
    return this.results.map(({ term }) => isOneRow || equal.has(term));
  }

  equalTerms(terms: readonly Term[]): EqualTerms {
    const conditions = ['from', 'where'].flatMap((name) =>
      conditionsIn(clauseOf(this.pieces, name)),
    );
    return new EqualTerms(this.#sources, terms, conditions);
  }

  #resultsOf(term: Term): Result[] {
    const [last, before] = [term.at(-1), term.at(-2)?.word];
    if (last?.word === '*') {
      const pieceOf = (word: string): Piece => ({ ...last, word });
      return this.#sources
        .filter(({ alias }) => before === undefined || alias === nameOf(term[0]))
        .flatMap(({ alias, relation }) =>
          relation.columns.map((name) => ({ name, term: [alias, '.', name].map(pieceOf) })),
        );
    }
    if (isColumn(term)) return [{ name: nameOf(last), term }];
    if (before === 'as') return [{ name: nameOf(last), term: term.slice(0, -2) }];
    const unnamed = term.slice(0, -1);
    const endsOperand =
      before === '(' || (isColumn(unnamed) && !/^(?:not|[-+~])$/.test(before ?? ''));
    const hasAlias =
      endsOperand && last?.word !== '(' && !/^(?:end|isnull|notnull)$/.test(last?.word ?? '');
    return [hasAlias ? { name: nameOf(last), term: unnamed } : { name: textOf(term), term }];
  }
}

function sourcesIn(from: Term, relations: Relations): Source[] {
  return split(from, JOINS).flatMap((joined): Source[] => {
    const named = upTo(joined, ['on', 'using', 'indexed', 'not']);
    const [first, second, third] = named;
    const [last, inside] = [named.findLast(({ word }) => word !== '('), first?.inside ?? []];
    const alias = last === undefined ? `(${first?.start})` : nameOf(last);
    if (first?.word === '(') {
      const isJoin = !hasWord(inside, 'select') && !hasWord(inside, 'values');
      return isJoin
        ? sourcesIn(inside, relations)
        : [{ alias, relation: relationOf(inside, relations) }];
    }
    if (second?.word === '(') {
      const key = nameOf(first).endsWith('each') ? 'key' : 'fullkey';
      return [{ alias, relation: keyed(JSON_COLUMNS, [key], false), args: second.inside }];
    }
    const relation = relations.get(nameOf(second?.word === '.' ? third : first));
    return relation === undefined ? [] : [{ alias, relation }];
  });
}

/** The columns and expressions that are equal in all tied rows. */
class EqualTerms {
  readonly #sources: readonly Source[];
  readonly #known = new Set<string>();

  /** Adds all that follows from equalities among the conditions, and from the sources' keys. */
  constructor(sources: readonly Source[], terms: readonly Term[], conditions: readonly Term[]) {
    this.#sources = sources;
    for (const term of terms) this.#add(term);
    const equalities = conditions
      .map((each) => split(each, ['=']))
      .filter(({ length }) => length === 2);
    for (let size = -1; size !== this.#known.size;) {
      size = this.#known.size;
      for (const sides of equalities)
        if (sides.some((side) => this.has(side))) for (const side of sides) this.#add(side);
      for (const source of sources) this.#follow(source);
    }
  }

  has(term: Term): boolean {
    if (this.#known.has(textOf(term))) return true;
    return (
      aggregatesIn(term).length === 0 &&
      this.#columnsIn(term).every((name) => this.#known.has(name))
    );
  }

  #add(term: Term): void {
    for (const name of isColumn(term) ? this.#columnsIn(term) : [textOf(term)])
      this.#known.add(name);
  }

  #follow({ alias, relation, args = [] }: Source): void {
    if (!this.has(args)) return;
    const names = relation.columns.map((name) => `${alias}.${name}`);
    const equal = relation.follow(names.map((name) => this.#known.has(name)));
    for (const [at, name] of names.entries()) if (equal[at]) this.#known.add(name);
  }

  #columnsIn(term: Term): string[] {
    return term.flatMap((piece, at) => {
      if (piece.word === '(') return this.#columnsIn(piece.inside);
      if (['.', '('].includes(term[at + 1]?.word ?? '')) return [];
      const [name, owner] = [
        nameOf(piece),
        term[at - 1]?.word === '.' ? nameOf(term[at - 2]) : null,
      ];
      return this.#sources
        .filter(
          ({ alias, relation }) => (owner ?? alias) === alias && relation.columns.includes(name),
        )
        .map(({ alias }) => `${alias}.${name}`);
    });
  }
}
