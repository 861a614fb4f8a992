/** Reads a statement that SQLite has accepted, resolves its names as SQLite does, and reports its sorts to the rewrite. */

import { quoted } from '../schema.js';
import { clauseOf, COMPOUNDS, split, type Term, termsBy, textOf, upTo } from '../select-clauses.js';
import { commonTableAt, type Piece } from '../syntax.js';
import {
  Expression,
  identifierOf,
  isQuery,
  type Scope,
  sortWindow,
  type Traits,
  valueOf,
} from './expression.js';
import type { Range, Rewrite } from './rewrite.js';
import { Sources, type Tables } from './sources.js';
import { type Column, unionOf, type Value } from './values.js';

/** What a query gets from the statement around it. */
export interface Outer extends Pick<Scope, 'rewrite' | 'parameterOf' | 'resolve'> {
  readonly tables: Tables;
}

interface Result {
  readonly name: string;
  readonly value: Value;
  /** Absent for a column of `*` or VALUES. */
  readonly term?: Term;
  readonly hasAlias?: boolean;
}

/** Returns the statement's columns. Those of a statement that writes do not matter. */
export function readStatement(pieces: Term, around: Outer): Column[] {
  const [body, outer] = withCommonTables(upTo(pieces, [';']), around);
  if (isQuery(body)) return readCompound(body, outer);
  new Select(outer).readWrite(body);
  return [];
}

/** Returns the statement after its WITH clause. A common table may name a later one, so each is read at its first use. */
function withCommonTables(pieces: Term, around: Outer): [Term, Outer] {
  if (pieces[0]?.word !== 'with') return [pieces, around];
  const common = new Map<string, () => readonly Column[]>();
  const outer: Outer = {
    ...around,
    tables: (name, isStored) =>
      (isStored ? undefined : common.get(name)?.()) ?? around.tables(name, isStored),
  };
  let at = pieces[1]?.word === 'recursive' ? 1 : 0;
  do {
    const body = commonTableAt(pieces, ++at) as Piece;
    const name = identifierOf(pieces[at] as Piece);
    const listed = split(pieces[at + 1]?.inside ?? [], [',']).map(([piece]) => piece as Piece);
    // A trial's edits are dropped, so its result must not spare the real reading.
    const known = new Map<boolean, readonly Column[]>();
    common.set(name, () => {
      const { isTrying } = outer.rewrite;
      const columns = known.get(isTrying) ?? readCommonTable(name, listed, body.inside, outer);
      known.set(isTrying, columns);
      return columns;
    });
    at = pieces.indexOf(body) + 1;
  } while (pieces[at]?.word === ',');
  return [pieces.slice(at), outer];
}

function readCommonTable(name: string, listed: Term, body: Term, outer: Outer): Column[] {
  const { rewrite } = outer;
  const read = (query: Term, own: () => readonly Column[]): Column[] => {
    const tables: Tables = (table, isStored) =>
      table === name && !isStored ? own() : outer.tables(table, isStored);
    return readStatement(query, { ...outer, tables }).map((column, at) => ({
      name: listed[at] ? unquoted(rewrite.textOf(listed[at])) : column.name,
      type: column.type,
    }));
  };
  // A recursion reads its own rows. Its first SELECT gives a guess of their types, and a trial with that guess gives the types.
  const own = (): Column[] =>
    rewrite.tried(() => read(body, () => read(upTo(body, COMPOUNDS), () => [])));
  return read(body, own);
}

function readCompound(body: Term, outer: Outer): Column[] {
  const { rewrite } = outer;
  const selects = split(body, COMPOUNDS).map((arm) => {
    const select = new Select(outer);
    select.read(arm[0]?.word === 'all' ? arm.slice(1) : arm);
    return select;
  });
  const rows = selects.flatMap((select) => select.rows);
  const [first = []] = rows;
  const valuesAt = (at: number): Value[] => rows.flatMap((row) => row[at]?.value ?? []);
  const dropsEqualRows = body.some(
    ({ word }, at) => COMPOUNDS.includes(word) && body[at + 1]?.word !== 'all',
  );
  for (const at of first.keys()) {
    const values = valuesAt(at);
    // The mark inside a result that is no datetime must not become the column's collation.
    if (dropsEqualRows || values.every(({ type }) => type.datetime === null)) rewrite.sort(values);
  }
  for (const key of termsBy(body, 'order')) {
    if (selects.length === 1) selects[0]?.sortBy(key, true);
    else sortCompound(key, rows, rewrite);
  }
  for (const limit of split(clauseOf(body, 'limit'), [',', 'offset']))
    valueOf(limit, new Select(outer));
  for (const select of selects) select.keepNames();
  const names = distinctNames(first);
  return first.map(({ value }, at) => ({
    name: names[at] as string,
    type: {
      ...unionOf(valuesAt(at).map(({ type }) => type)),
      implicitCollation: value.explicitCollation ?? value.type.implicitCollation ?? 'BINARY',
    },
  }));
}

/** A sort key of a compound repeats a result, whose text the rewrite may change. So the result's position replaces the key. */
function sortCompound(key: Term, rows: readonly (readonly Result[])[], rewrite: Rewrite): void {
  const bare = key.at(-2)?.word === 'collate' ? key.slice(0, -2) : key;
  const at = rows.map((row) => positionIn(row, bare, true)).find((position) => position >= 0);
  if (at === undefined) return;
  const values = rows.flatMap((row) => row[at]?.value ?? []);
  if (!values.some(({ type, hasMark }) => type.datetime !== null || hasMark)) return;
  const range = rangeOf(bare);
  rewrite.replace(range, ` ${at + 1} `);
  const enclose = (before: string, after: string): void =>
    void rewrite.enclose(range, before, after);
  if (bare === key) rewrite.sort(values, [{ type: (values[0] as Value).type, enclose }]);
}

/** Returns the position of the result that a sort key names, or -1. `inCompound`: the key may also repeat the result. */
function positionIn(results: readonly Result[], key: Term, inCompound = false): number {
  const [first, second] = key as [Piece, Piece?];
  if (first.word === '(' && !second && !isQuery(first.inside))
    return positionIn(results, first.inside, inCompound);
  if (/^\d+$/.test(first.word) && !second) return Number(first.word) - 1;
  const isNamed = ({ name }: Result): boolean =>
    name.toLowerCase() === identifierOf(key.at(-1) as Piece);
  const aliased = second ? -1 : results.findIndex((result) => result.hasAlias && isNamed(result));
  if (aliased >= 0 || !inCompound) return aliased;
  const repeated = results.findIndex(({ term = [] }) => textOf(term) === textOf(key));
  if (repeated >= 0 || (second && second.word !== '.')) return repeated;
  const column = identifierOf(key.at(-1) as Piece);
  return results.findIndex(({ value }) => value.columnName?.toLowerCase() === column);
}

/** SQLite numbers the repeated names of a subquery. */
function distinctNames(results: readonly Result[]): string[] {
  const counts = new Map<string, number>();
  return results.map(({ name }) => {
    const count = counts.get(name.toLowerCase()) ?? 0;
    counts.set(name.toLowerCase(), count + 1);
    return count === 0 ? name : `${name}:${count}`;
  });
}

const rangeOf = (term: Term): Range => ({
  start: (term[0] as Piece).start,
  end: (term.at(-1) as Piece).end,
});

export const unquoted = (name: string): string => (/^["'`[]/.test(name) ? name.slice(1, -1) : name);

/** A SELECT without UNION, EXCEPT or INTERSECT, and the scope of its expressions. */
class Select implements Scope {
  readonly rewrite: Rewrite;
  readonly parameterOf: Scope['parameterOf'];
  /** The results of a SELECT, or each row of VALUES. */
  rows: readonly (readonly Result[])[] = [];
  readonly #outer: Outer;
  readonly #sources: Sources;
  /** The results inside which the rewrite has added text. */
  readonly #changed = new Set<Value>();

  constructor(outer: Outer) {
    this.rewrite = outer.rewrite;
    this.parameterOf = outer.parameterOf;
    this.#outer = outer;
    this.#sources = this.#newSources();
  }

  resolve(name: string, table: string | null): Traits | undefined {
    const column = this.#sources.find(name, table);
    if (column !== undefined) return { type: column.type, columnName: column.columnName };
    const aliased = this.rows[0]?.find(
      (result) => result.hasAlias && result.name.toLowerCase() === name,
    );
    return aliased && table === null ? traitsOf(aliased) : this.#outer.resolve(name, table);
  }

  columnsOfQuery(query: Term): readonly Column[] {
    return readStatement(query, {
      ...this.#outer,
      resolve: (name, table) => this.resolve(name, table),
    });
  }

  columnsOfTable(table: Term): readonly Column[] {
    const sources = this.#newSources();
    sources.add(table);
    return sources.columnsOf(null).map(({ columnName, type }) => ({ name: columnName, type }));
  }

  read(select: Term): void {
    if (select[0]?.word === 'values') {
      this.rows = select
        .filter(({ word }) => word === '(')
        .map(({ inside }) =>
          split(inside, [',']).map((term, at) => ({
            name: `column${at + 1}`,
            value: valueOf(term, this),
          })),
        );
      return;
    }
    this.#sources.add(clauseOf(select, 'from'));
    const quantifier = /^(?:distinct|all)$/.exec(select[1]?.word ?? '')?.[0];
    const terms = split(clauseOf(select, 'select').slice(quantifier ? 1 : 0), [',']);
    const results = terms.flatMap((term) => this.#resultsOf(term));
    this.rows = [results];
    this.#readConditions(select);
    for (const key of termsBy(select, 'group')) this.sortBy(key, false);
    for (const window of split(clauseOf(select, 'window'), [',']))
      sortWindow(window.at(-1)?.inside ?? [], this);
    if (quantifier === 'distinct') for (const { value } of results) this.rewrite.sort([value]);
  }

  /** Reads an INSERT, UPDATE or DELETE of `seed`. Its own table declares no datetime. */
  readWrite(statement: Term): void {
    const end = statement.findIndex(
      ({ word }, at) =>
        word === 'returning' || (word === 'on' && statement[at + 1]?.word === 'conflict'),
    );
    const main = end < 0 ? statement : statement.slice(0, end);
    const query = main.findIndex((piece) => isQuery([piece]));
    if (query >= 0 && main[query - 1]?.word !== 'default')
      readStatement(main.slice(query), this.#outer);
    else if (/^(?:update|delete)$/.test(main[0]?.word ?? '')) {
      if (main[0]?.word === 'update')
        this.#sources.add(upTo(main.slice(main[1]?.word === 'or' ? 3 : 1), ['set']));
      this.#sources.add(clauseOf(main, 'from'));
      for (const assignment of split(clauseOf(main, 'set'), [',']))
        valueOf(assignment.slice(2), this);
      this.#readConditions(main);
    }
    this.#readSubqueries(statement.slice(main.length));
  }

  /** In ORDER BY an alias comes before a column of the same name, and in GROUP BY after it. */
  sortBy(key: Term, prefersAlias: boolean): void {
    const value = valueOf(key, this);
    const [results = []] = this.rows;
    const result = prefersAlias || value.constants ? results[positionIn(results, key)] : undefined;
    this.rewrite.sort([result ? { ...traitsOf(result), enclose: value.enclose } : value]);
  }

  /** SQLite names a result without an alias by its text. */
  keepNames(): void {
    for (const { name, value, term, hasAlias } of this.rows[0] ?? [])
      if (term && !hasAlias && (value.hasMark || this.#changed.has(value)))
        value.enclose('', ` AS ${quoted(name)} `);
  }

  #newSources(): Sources {
    const outer = this.#outer;
    return new Sources(this, {
      tables: outer.tables,
      columnsOfQuery: (query) => readStatement(query, outer),
    });
  }

  #resultsOf(term: Term): Result[] {
    if (term.at(-1)?.word === '*') {
      const table = term.at(-3);
      return this.#sources
        .columnsOf(table ? identifierOf(table) : null)
        .map((value) => ({ name: value.columnName, value, hasAlias: true }));
    }
    const edits = this.rewrite.edits.length;
    const expression = new Expression(term, this);
    const value = expression.read();
    if (this.rewrite.edits.length > edits) this.#changed.add(value);
    const { rest } = expression;
    const alias = rest.at(-1);
    const name = alias
      ? unquoted(this.rewrite.textOf(alias))
      : (value.columnName ?? this.rewrite.textOf(rangeOf(term)));
    return [
      {
        name,
        value,
        term: term.slice(0, term.length - rest.length),
        hasAlias: alias !== undefined,
      },
    ];
  }

  #readConditions(statement: Term): void {
    const conditions = [
      ...this.#sources.conditions,
      clauseOf(statement, 'where'),
      clauseOf(statement, 'having'),
    ];
    for (const condition of conditions) if (condition.length > 0) valueOf(condition, this);
  }

  #readSubqueries(pieces: Term): void {
    for (const { inside } of pieces) {
      if (isQuery(inside)) this.columnsOfQuery(inside);
      else this.#readSubqueries(inside);
    }
  }
}

/** Describes a name or position that stands for a result. */
const traitsOf = ({
  value: { type, hasMark = false, explicitCollation, isCollated = false },
}: Result): Traits => ({
  type,
  hasMark,
  explicitCollation,
  isCollated,
});
