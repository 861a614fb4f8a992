/**
 * Makes a statement compare declared datetimes by their instant. The stored tables name no collation, because any SQLite must be
 * able to read them. So each use of such a column gets the collation in the statement's text, from where SQLite passes it on
 * through functions and subqueries. SQLite itself resolves the names, in trial compilations.
 */

import { assert, InvariantError } from '../../base/assert.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { datetimePartsIn } from './datetime-parts.js';
import { explain, functionOf, type Instruction } from './program.js';
import { BEFORE_SET } from './row-order.js';
import { quoted } from './schema.js';
import { clauseOf, COMPOUNDS, isColumn, split, type Term, termsBy } from './select-clauses.js';
import {
  commonTableAt,
  hasWord,
  nameOf,
  type Piece,
  piecesOf,
  prependCommonTables,
} from './syntax.js';

/** The collation that every connection has (`sqlite/instant-order.ts`). */
export const INSTANT = 'hearsay_instant';
export const BY_INSTANT = ` COLLATE ${INSTANT}`;

/** A table with at least one declared datetime. */
export interface DatetimeTable {
  readonly name: string;
  readonly columns: readonly string[];
  readonly datetimes: readonly string[];
  /** The datetimes inside its columns of objects and lists. */
  readonly parts: readonly string[];
}

/** Returns `sql` itself if it compares no datetime, or if SQLite rejects it. The names of its result columns stay. */
export function comparingInstants(
  db: Database,
  sql: string,
  params: readonly SqlValue[],
  all: readonly DatetimeTable[],
): string {
  const names = new Set(all.length === 0 ? [] : piecesIn(piecesOf(sql)).map(nameOf));
  const tables = all.filter(({ name }) => names.has(name.toLowerCase()));
  const programOf: ProgramOf = (text) => {
    try {
      return explain(db, text, params);
    } catch (error) {
      if (error instanceof InvariantError) return null;
      throw error;
    }
  };
  if (tables.length === 0 || programOf(sql) === null) return sql;
  const rewritten = new Rewrite(sql, tables, programOf).sql;
  return usesInstants(explain(db, rewritten, params)) ? rewritten : sql;
}

type ProgramOf = (sql: string) => readonly Instruction[] | null;

/** Replaces a range of the statement's text. */
type Edit = readonly [start: number, end: number, text: string];

const usesInstants = (program: readonly Instruction[] | null): boolean =>
  program?.some(({ p4 }) => p4?.includes(INSTANT)) === true;

/** Returns the statement and each group in it. */
const groupsIn = (pieces: Term): Term[] => [
  pieces,
  ...pieces.flatMap(({ word, inside }) => (word === '(' ? groupsIn(inside) : [])),
];

const piecesIn = (pieces: Term): Piece[] => groupsIn(pieces).flat();

const resultsIn = (group: Term): Term[] =>
  split(group, COMPOUNDS).flatMap((arm) =>
    split(
      clauseOf(arm, 'select').filter(({ word }, at) => at > 0 || !/^(?:distinct|all)$/.test(word)),
      [','],
    ),
  );

class Rewrite {
  readonly #sql: string;
  readonly #groups: readonly Term[];
  readonly #tables: readonly DatetimeTable[];
  readonly #programOf: ProgramOf;
  /** The names and subqueries that get the collation. */
  readonly #marked = new Set<Piece>();
  /** Without these edits, a common table could not take the place of a stored table. */
  readonly #forShadows: Edit[] = [];

  constructor(sql: string, tables: readonly DatetimeTable[], programOf: ProgramOf) {
    this.#sql = sql;
    this.#groups = groupsIn(piecesOf(sql));
    this.#programOf = programOf;
    const ownNames = this.#groups.flatMap((group) =>
      group.filter((_, at) => commonTableAt(group, at)).map(nameOf),
    );
    const topNames = this.#groups[0]?.filter((_, at, top) => commonTableAt(top, at)).map(nameOf);
    this.#tables = tables.filter(({ name }) => !topNames?.includes(name.toLowerCase()));
    for (const group of this.#groups) {
      for (const [at, piece] of group.entries()) {
        const last = group[at + 2];
        if (last === undefined) break;
        const name = nameOf(last);
        if (piece.word === 'indexed' && name.startsWith('hearsay_'))
          this.#forShadows.push([piece.start, last.end, '']);
        if (nameOf(piece) !== 'main' || group[at + 1]?.word !== '.') continue;
        if (!tables.some((table) => table.name.toLowerCase() === name)) continue;
        assert(
          !ownNames.includes(name),
          `a common table hides ${name}, which has a datetime: give the common table another name; in SQL: ${sql}`,
        );
        this.#forShadows.push([piece.start, last.start, '']);
      }
    }
    const parts = this.#tables.flatMap((table) => table.parts);
    for (const piece of datetimePartsIn(this.#groups, parts))
      if (this.#compilesWith([piece.end, piece.end, `${BY_INSTANT} `])) this.#marked.add(piece);
    // The result of a subquery may become a datetime only through a later mark.
    for (let size = -1; size !== this.#marked.size;) {
      size = this.#marked.size;
      this.#markDatetimes();
    }
  }

  get sql(): string {
    const edits = [...this.#marks(), ...this.#aliases()];
    const shadowed = this.#comparesUnnamed()
      ? this.#tables.filter((table) => usesInstants(this.#programOf(this.#textWith([], [table]))))
      : [];
    return this.#textWith(edits, shadowed);
  }

  /** Whether the statement may compare a column without naming it in an expression. */
  #comparesUnnamed(): boolean {
    const hasAny = (words: readonly string[]): boolean =>
      this.#groups.some((group) => words.some((word) => hasWord(group, word)));
    const hasStar = this.#groups.flatMap(resultsIn).some((term) => term.at(-1)?.word === '*');
    const hasPosition = this.#groups
      .flatMap((group) => [...termsBy(group, 'order'), ...termsBy(group, 'group')])
      .some(([first]) => /^\d/.test(first?.word ?? ''));
    return (
      hasAny(['using', 'natural']) ||
      (hasStar && (hasPosition || hasAny(['distinct', ...COMPOUNDS])))
    );
  }

  #markDatetimes(): void {
    const names = this.#possibleNames();
    for (const group of this.#groups) {
      for (const [at, piece] of group.entries()) {
        if (this.#marked.has(piece)) continue;
        const isDatetime =
          piece.word === '('
            ? this.#isDatetimeSubquery(piece, group[at - 1]?.word ?? '')
            : names.has(nameOf(piece)) && this.#isDatetimeName(group, at);
        if (isDatetime) this.#marked.add(piece);
      }
    }
  }

  /** Returns the declared names, and those that the statement may have given to a datetime. */
  #possibleNames(): Set<string> {
    const declared = this.#tables.flatMap(({ datetimes }) => datetimes);
    const aliases = this.#groups
      .flatMap(resultsIn)
      .filter((term) => this.#hasMark(term))
      .map((term) => nameOf(term.at(-1)));
    const listed = this.#groups.flatMap((group) =>
      group.flatMap((_, at) => (commonTableAt(group, at) && group[at + 1]?.inside) || []),
    );
    return new Set([
      ...declared.map((name) => name.toLowerCase()),
      ...aliases,
      ...listed.map(nameOf),
    ]);
  }

  #hasMark(term: Term): boolean {
    return piecesIn(term).some((piece) => this.#marked.has(piece));
  }

  /** A program shows the collation of each call of `nullif`. `ifnull` takes the place of the statement's own calls. */
  #isDatetimeName(group: Term, at: number): boolean {
    if (group[at - 1]?.word === 'as' || /^[.(]$/.test(group[at + 1]?.word ?? '')) return false;
    let first = at;
    while (group[first - 1]?.word === '.') first -= 2;
    const [{ start }, { end }] = [group[first] as Piece, group[at] as Piece];
    const ownCalls = this.#groups.flatMap((each) =>
      each.filter(({ word }, index) => word === 'nullif' && each[index + 1]?.word === '('),
    );
    const edits: Edit[] = [
      [start, start, ' nullif('],
      [end, end, ', 0)'],
      ...ownCalls.map((call): Edit => [call.start, call.end, 'ifnull']),
      ...this.#marks(),
    ];
    // SQLite compiles nothing for a column that an outer statement ignores, and then no mark is needed.
    return (this.#programOf(this.#textWith(edits, this.#tables)) ?? []).some(
      (step, index, program) =>
        functionOf(step) === 'nullif' && usesInstants(program.slice(index - 1, index)),
    );
  }

  /** SQLite does not pass a collation out of a subquery that stands for one value. */
  #isDatetimeSubquery({ inside, end }: Piece, before: string): boolean {
    const [result] = resultsIn(inside);
    if (result === undefined || before === 'exists' || BEFORE_SET.includes(before)) return false;
    return this.#hasMark(result) && this.#compilesWith([end, end, BY_INSTANT]);
  }

  #compilesWith(edit: Edit): boolean {
    return this.#programOf(this.#textWith([edit], [])) !== null;
  }

  #marks(): Edit[] {
    const opposites = this.#groups.flatMap(oppositesIn);
    return Array.from(this.#marked, (piece) => {
      // SQLite searches an index for `(at, id) < (?, ?)` only if the left side has plain columns.
      const { end } = opposites.find(([own]) => own === piece)?.[1] ?? piece;
      return [end, end, `${BY_INSTANT} `];
    });
  }

  /** SQLite names a result without an alias by its text, which a mark changes. */
  #aliases(): Edit[] {
    const declared = this.#tables.flatMap(({ datetimes }) => datetimes);
    return this.#groups.flatMap(resultsIn).flatMap((term): Edit[] => {
      const [{ start }, { end }] = [term[0] as Piece, term.at(-1) as Piece];
      if (!this.#hasMark(term) || term.at(-2)?.word === 'as') return [];
      if (!this.#compilesWith([end, end, ' AS x '])) return [];
      let bare = term;
      while (bare.length === 1 && bare[0]?.word === '(') bare = bare[0].inside;
      const last = bare.at(-1) as Piece;
      const name = isColumn(bare)
        ? (declared.find((each) => each.toLowerCase() === nameOf(last)) ??
          this.#sql.slice(last.start, last.end).replace(/^["`[]|["`\]]$/g, ''))
        : this.#sql.slice(start, end);
      return [[end, end, ` AS ${quoted(name)} `]];
    });
  }

  /** Edits at one position keep their order. A common table with the collation takes the place of each shadowed table. */
  #textWith(edits: readonly Edit[], shadowed: readonly DatetimeTable[]): string {
    const all = shadowed.length === 0 ? edits : [...edits, ...this.#forShadows];
    let [text, at] = ['', 0];
    for (const [start, end, replacement] of all.toSorted(([one], [other]) => one - other)) {
      text += this.#sql.slice(at, start) + replacement;
      at = end;
    }
    return prependCommonTables(text + this.#sql.slice(at), shadowed.map(shadowOf));
  }
}

function shadowOf({ name, columns, datetimes }: DatetimeTable): string {
  const results = columns.map((column) =>
    datetimes.includes(column) ? `"${column}"${BY_INSTANT} AS "${column}"` : `"${column}"`,
  );
  return `"${name}" AS NOT MATERIALIZED (SELECT ${results.join(', ')} FROM main."${name}")`;
}

/** For each comparison such as `(a, b) < (?, ?)`, pairs the columns on the left with the parameters on the right. */
function oppositesIn(group: Term): (readonly [Piece | undefined, Piece])[] {
  return group.flatMap((left, at) => {
    const right = group[group[at + 2]?.word === '=' ? at + 3 : at + 2];
    if (!/^[<>]$/.test(group[at + 1]?.word ?? '') || right === undefined) return [];
    const [columns, values] = [split(left.inside, [',']), split(right.inside, [','])];
    if (columns.length < 2 || hasWord([...left.inside, ...right.inside], 'select')) return [];
    return columns.flatMap((column, index) => {
      const [value, more] = values[index] ?? [];
      return isColumn(column) && value && !more ? [[column.at(-1), value] as const] : [];
    });
  });
}
