/** Reads a FROM clause, and finds the columns of its tables, subqueries and table functions. */

import { quoted } from '../schema.js';
import { split, type Term, upTo } from '../select-clauses.js';
import { hasWord, type Piece } from '../syntax.js';
import { identifierOf, isQuery, type Scope, valueOf } from './expression.js';
import type { Edit } from './rewrite.js';
import { ANY_PART, type Column, PLAIN, shapeAt, typeOfShape, type Value } from './values.js';

/** Returns the columns of a stored or common table. `isStored`: the statement names the database too. */
export type Tables = (name: string, isStored: boolean) => readonly Column[];

/** A column of a source. It has no place in the text, so an addition to it needs a subquery around the source. */
export type SourceColumn = Value & { readonly columnName: string };

interface OuterSources extends Pick<Scope, 'columnsOfQuery'> {
  readonly tables: Tables;
}

interface Source {
  readonly aliases: string[];
  readonly columns: readonly SourceColumn[];
}

const JOIN_WORDS = ['natural', 'left', 'right', 'full', 'inner', 'outer', 'cross'];
const AFTER_ALIAS = ['indexed', 'not', ...JOIN_WORDS];
const JSON_COLUMNS = ['key', 'value', 'type', 'atom', 'id', 'parent', 'fullkey', 'path'];

const named = (name: string) => (column: SourceColumn) => column.columnName.toLowerCase() === name;

export class Sources {
  /** The expressions after ON. They may name any source, so the caller reads them last. */
  readonly conditions: Term[] = [];
  readonly #sources: Source[] = [];
  /** The columns that USING or NATURAL has merged into an earlier one. */
  readonly #merged = new Set<SourceColumn>();
  readonly #scope: Scope;
  readonly #outer: OuterSources;

  /** `scope` is that of the SELECT. A subquery in FROM does not see that scope, so `outer` reads it. */
  constructor(scope: Scope, outer: OuterSources) {
    this.#scope = scope;
    this.#outer = outer;
  }

  /** Returns the columns of `*`, or of `table.*`. */
  columnsOf(table: string | null): SourceColumn[] {
    return this.#sources
      .filter(({ aliases }) => table === null || aliases.includes(table))
      .flatMap(({ columns }) => columns)
      .filter((column) => table !== null || !this.#merged.has(column));
  }

  find(name: string, table: string | null): SourceColumn | undefined {
    return this.columnsOf(table).find(named(name));
  }

  add(from: Term): void {
    const first = this.#sources.length;
    let isNatural = false;
    for (const joined of split(from, [',', 'join'])) {
      const source = upTo(joined, ['on', 'using']);
      const [keyword, ...constraint] = joined.slice(source.length);
      const count = this.#sources.length;
      this.#addSource(source);
      const columnsIn = (start: number, end?: number): SourceColumn[] =>
        this.#sources.slice(start, end).flatMap(({ columns }) => columns);
      if (keyword?.word === 'on') this.conditions.push(constraint);
      const listed =
        keyword?.word === 'using' ? (constraint[0]?.inside.map(identifierOf) ?? []) : [];
      for (const right of columnsIn(count)) {
        const name = right.columnName.toLowerCase();
        const left =
          (isNatural || listed.includes(name)) && columnsIn(first, count).find(named(name));
        if (!left) continue;
        this.#merged.add(right);
        this.#scope.rewrite.sort([left, right], [left]);
      }
      isNatural = hasWord(joined.slice(1), 'natural');
    }
  }

  #addSource(term: Term): void {
    const isQualified = term[1]?.word === '.';
    const [head, ...tail] = term.slice(isQualified ? 2 : 0) as [Piece, ...Piece[]];
    const args = tail[0]?.word === '(' ? tail.shift()?.inside : undefined;
    const alias = tail[0]?.word === 'as' ? tail[1] : upTo(tail, AFTER_ALIAS)[0];
    const name = identifierOf(alias ?? head);
    if (head.word === '(' && !isQuery(head.inside)) {
      const count = this.#sources.length;
      this.add(head.inside);
      for (const { aliases } of this.#sources.slice(count)) aliases.push(name);
      return;
    }
    const columns =
      head.word === '('
        ? this.#outer.columnsOfQuery(head.inside)
        : args === undefined
          ? this.#outer.tables(identifierOf(head), isQualified)
          : this.#columnsOfWalk(identifierOf(head), args);
    const last = term.findLast(
      (piece) => piece === alias || piece === head || !JOIN_WORDS.includes(piece.word),
    );
    const range = { start: (term[0] as Piece).start, end: (last as Piece).end };
    const results = columns.map((column) => quoted(column.name));
    let edit: Edit | undefined;
    const enclose = (at: number, before: string, after: string): void => {
      // The arguments of a table function may name other sources, which a subquery could not see.
      if (args !== undefined) return;
      results[at] = `${before}${results[at]}${after}`;
      edit ??= this.#scope.rewrite.enclose(range, '', name === '(' ? ')' : `) AS ${quoted(name)} `);
      const list = columns.map((column, index) => `${results[index]} AS ${quoted(column.name)}`);
      edit.before = ` (SELECT ${list.join(', ')} FROM `;
    };
    this.#sources.push({
      aliases: [name],
      columns: columns.map(({ name: columnName, type }, at) => ({
        columnName,
        type,
        enclose: (before, after) => enclose(at, before, after),
      })),
    });
  }

  /** Returns the columns of `json_each` or `json_tree`. */
  #columnsOfWalk(name: string, args: Term): Column[] {
    const [json, path] = split(args, [',']).map((term) => valueOf(term, this.#scope));
    const whole = json?.type.json ?? null;
    const root = path === undefined ? whole : shapeAt(whole, path);
    const type = typeOfShape(name.endsWith('each') ? root?.partAt(null) : root && ANY_PART);
    return JSON_COLUMNS.map((column) => ({
      name: column,
      type: column === 'value' || column === 'atom' ? type : PLAIN,
    }));
  }
}
