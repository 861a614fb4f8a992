/** Reads one statement of a scope's `tables`. It refuses what a replica could not follow cheaply, or a device could not repeat (rule A40). */

import { InvariantError } from '../../../base/assert.js';
import { LIMITS } from '../../../base/limits.js';
import { alternatives } from '../../../base/text/phrases.js';
import type { Bound } from '../../sql/instants/bounds.js';
import { isParameter } from '../../sql/instants/expression.js';
import { COMPOUNDS, split, type Term } from '../../sql/select-clauses.js';
import { hasWord, nameOf, type Piece, piecesOf, TOKENS } from '../../sql/syntax.js';
import type { ColumnDescription } from '../description.js';
import type { MergedTable } from '../table.js';
import type { MergedTables } from '../tables.js';
import { allPiecesOf, hasSubquery, sidesOf } from './alternatives.js';
import { type FilterContext, filterOf, unqualified } from './filter.js';
import { type Equality, type Link, routedArgumentsOf, type Step } from './steps.js';

/** What the statements of a scope have declared so far. */
export interface Draft {
  readonly by: readonly string[];
  readonly steps: Step[];
  readonly links: Link[];
  /** By table: the columns that a device gets. */
  readonly columns: Map<string, readonly string[]>;
  /** By the index of each argument that a statement uses: whether it is text. Null if no column decides that. */
  readonly isText: Map<number, boolean | null>;
  /** The arguments that are compared with datetimes. */
  readonly bounds: Bound[];
}

interface Clauses {
  readonly table: MergedTable;
  readonly results: Term;
  readonly where: Term | null;
}

const FORM =
  'write SELECT columns FROM table WHERE …, with conditions on the row, and `column IN (SELECT column FROM earlierTable)`';
const FURTHER_CLAUSES = ['group', 'order', 'limit', ';', ...COMPOUNDS];

/** Matches an argument beside `=` or in a list, in the SQL of a filter. */
const EQUALS_ARGUMENT = /(?:(?<![<>!])=|\bis)\s*\?|\?\d+\s*(?:=|i[ns]\b)|\bin\s*\([^)]*\?/i;

/** Counts the conditions that the SQL of a step spells out. */
const sizeOf = ({ links }: Step): number =>
  links.flatMap(({ sources }) => sources).reduce((sum, source) => sum + sizeOf(source), 1);

const reachOf = ({ sources }: Link): number =>
  Math.min(...sources.flatMap(routedArgumentsOf).map(({ length }) => length));

/** Also true of JSON. */
const holdsText = ({ type }: ColumnDescription): boolean => type.endsWith('TEXT');

/** A key has one spelling of each instant, and a reference repeats that spelling. */
const equalsAsText = (table: MergedTable, { isDatetime, kind, name }: ColumnDescription): boolean =>
  !isDatetime ||
  kind === 'key' ||
  table.description.references.some(({ columns }) => columns.includes(name));

/** Its messages complete "the statement …". */
export class StatementFault extends InvariantError {}

export class StatementReader implements FilterContext {
  readonly sql: string;
  readonly #draft: Draft;
  readonly #tables: MergedTables;
  readonly #earlier: readonly Step[];

  constructor(sql: string, draft: Draft, tables: MergedTables) {
    this.sql = sql;
    this.#draft = draft;
    this.#tables = tables;
    this.#earlier = [...draft.steps];
  }

  /** Adds the statement to the draft. */
  read(): void {
    const { table, results, where } = this.#clausesOf(this.#pieces());
    this.#select(table, results);
    const isOpened = (inside: Term): boolean =>
      hasSubquery(inside) || allPiecesOf(inside).some(isParameter);
    const { steps } = this.#draft;
    for (const terms of where === null ? [[]] : sidesOf(where, isOpened)) {
      steps.push(this.#stepOf(table, terms));
      if (steps.reduce((sum, step) => sum + sizeOf(step), 0) > LIMITS.scopeConditions)
        this.fail(
          `gives the scope over ${LIMITS.scopeConditions} alternatives, counting those of each subquery: divide the scope`,
        );
    }
  }

  fail(fault: string): never {
    throw new StatementFault(fault);
  }

  argumentAt(piece: Piece): number {
    if (!isParameter(piece)) return -1;
    const { by, isText } = this.#draft;
    const text = this.sql.slice(piece.start, piece.end);
    const names = by.map((name) => `:${name}`);
    const at = names.indexOf(text);
    if (at < 0) this.fail(`has ${text}, but \`by\` gives ${names.join(', ') || 'no argument'}`);
    if (!isText.has(at)) isText.set(at, null);
    return at;
  }

  /** The presence of a row would reveal an omitted value, and a device could not judge its own edits. */
  selectedColumn(table: MergedTable, name: string): ColumnDescription {
    const column = this.#columnNamed(table, name);
    if (this.#draft.columns.get(table.name)?.includes(column.name) !== true)
      this.fail(
        `has a condition on ${table.name}.${column.name}, so the scope must select that column`,
      );
    return column;
  }

  onCompared(argument: number, column: ColumnDescription): void {
    const isText = holdsText(column);
    const { by, isText: known } = this.#draft;
    if (known.get(argument) === !isText)
      this.fail(
        `compares :${by[argument]} with both text and numbers: its columns must have the same types`,
      );
    known.set(argument, isText);
  }

  onBound(bound: Bound): void {
    this.#draft.bounds.push(bound);
  }

  /** The pieces would omit all that follows an open parenthesis. */
  #pieces(): Term {
    const tokens: readonly string[] = this.sql.match(TOKENS) ?? [];
    const pieces = piecesOf(this.sql);
    const countOf = (sign: string): number => tokens.filter((token) => token === sign).length;
    if (countOf('(') !== countOf(')') || hasWord(pieces, ')'))
      this.fail('has unbalanced parentheses');
    return pieces.at(-1)?.word === ';' ? pieces.slice(0, -1) : pieces;
  }

  #clausesOf(pieces: Term): Clauses {
    const from = pieces.findIndex(({ word }) => word === 'from');
    const [name, next, ...where] = pieces.slice(from + 1);
    if (pieces[0]?.word !== 'select' || from < 2 || name === undefined)
      this.fail(`is no SELECT from a table: ${FORM}`);
    const further = [next, ...where].find((piece) => FURTHER_CLAUSES.includes(piece?.word ?? ''));
    if (further !== undefined) this.fail(`has ${further.word.toUpperCase()}: ${FORM}`);
    if (next !== undefined && next.word !== 'where') this.fail(`has a join or an alias: ${FORM}`);
    const table = [...this.#tables.values()].find(
      (each) => each.name.toLowerCase() === nameOf(name),
    );
    if (table === undefined)
      this.fail(
        `reads ${nameOf(name)}, which is no merged table; ${alternatives(nameOf(name), [...this.#tables.keys()])}`,
      );
    // The key keeps the rows apart, and a subquery is a set anyway.
    const results = pieces.slice(pieces[1]?.word === 'distinct' ? 2 : 1, from);
    return { table, results: unqualified(results, table.name), where: next ? where : null };
  }

  #select(table: MergedTable, results: Term): void {
    const all = table.description.columns.map(({ name }) => name);
    const isAll = results.length === 1 && results[0]?.word === '*';
    const listed = isAll
      ? all
      : this.#namesIn(results).map((name) => this.#columnNamed(table, name).name);
    const columns = all.filter((name) => listed.includes(name));
    const lacking = table.key.find(({ name }) => !columns.includes(name));
    if (lacking !== undefined) this.fail(`must select the key column ${lacking.name}`);
    if (String(this.#draft.columns.get(table.name) ?? columns) !== String(columns))
      this.fail(
        `selects other columns of ${table.name} than an earlier statement: select the same columns, or use two scopes`,
      );
    this.#draft.columns.set(table.name, columns);
  }

  #namesIn(list: Term): string[] {
    return split(list, [',']).map(([piece, more]) =>
      more === undefined
        ? nameOf(piece)
        : this.fail(`has an expression in a list of columns: ${FORM}`),
    );
  }

  #columnNamed({ description }: MergedTable, name: string): ColumnDescription {
    const { columns } = description;
    const choice = (): string =>
      alternatives(
        name,
        columns.map((column) => column.name),
      );
    return (
      columns.find((column) => column.name.toLowerCase() === name.toLowerCase()) ??
      this.fail(`has ${name}, which is no column of ${description.name}; ${choice()}`)
    );
  }

  #stepOf(table: MergedTable, terms: readonly Term[]): Step {
    const equalities: Equality[] = [];
    const links: Link[] = [];
    const others: Term[] = [];
    for (const term of terms) {
      const bare = unqualified(term, table.name);
      const equality = this.#equalityIn(table, bare);
      if (equality !== null) equalities.push(equality);
      else if (hasSubquery(bare)) links.push(this.#linkOf(table, bare));
      else others.push(term);
    }
    const filter = filterOf(this, table, others);
    if (equalities.length + links.length === 0 && EQUALS_ARGUMENT.test(filter.sql))
      this.fail(
        'would read all rows for each device: write `column = :argument` with a plain column, also on each side of an OR',
      );
    links.sort((one, other) => reachOf(other) - reachOf(one));
    return { table: table.name, equalities, filter, links };
  }

  #equalityIn(table: MergedTable, term: Term): Equality | null {
    const [first, last] = [term[0], term.at(-1)];
    const operator = term.slice(1, -1).map(({ word }) => word);
    if (first === undefined || last === undefined || !/^==?$/.test(operator.join(''))) return null;
    const [parameter, name] = isParameter(first) ? [first, last] : [last, first];
    if (!isParameter(parameter) || !/^["`[a-z_]/.test(name.word)) return null;
    const column = this.selectedColumn(table, nameOf(name));
    if (!equalsAsText(table, column)) return null;
    const argument = this.argumentAt(parameter);
    this.onCompared(argument, column);
    return { column: column.name, argument };
  }

  #linkOf(own: MergedTable, term: Term): Link {
    const [left, operator, right] = term;
    if (hasWord(term, 'not'))
      this.fail(
        "has NOT before a subquery: select those rows too, and exclude them in the scope's queries; to keep them off the device, mark them in a column",
      );
    if (left === undefined || term.length > 3 || operator?.word !== 'in' || !right?.inside.length)
      this.fail(`has a subquery of another form: ${FORM}`);
    const { table, results, where } = this.#clausesOf(right.inside);
    const sources = this.#earlier.filter((step) => step.table === table.name);
    if (sources.length === 0 || hasSubquery(where ?? []))
      this.fail(
        `has a subquery on ${table.name}, which reads only the scope's rows: select those rows in an earlier statement of their own`,
      );
    const listed = left.word === '(' ? unqualified(left.inside, own.name) : [left];
    const [columns, theirs] = [this.#linked(own, listed), this.#linked(table, results)];
    const namesOf = (all: readonly ColumnDescription[]): string[] => all.map(({ name }) => name);
    const typesOf = (all: readonly ColumnDescription[]): string => all.map(holdsText).join();
    if (typesOf(columns) !== typesOf(theirs))
      this.fail(
        `compares ${namesOf(columns).join(', ')} with ${namesOf(theirs).join(', ')} of ${table.name}, which differ in type or number`,
      );
    const link = {
      id: this.#draft.links.length,
      columns: namesOf(columns),
      table: table.name,
      theirs: namesOf(theirs),
      filter: filterOf(this, table, where === null ? [] : [where]),
      sources,
    };
    this.#draft.links.push(link);
    return link;
  }

  #linked(table: MergedTable, list: Term): ColumnDescription[] {
    return this.#namesIn(list).map((name) => {
      const column = this.selectedColumn(table, name);
      if (equalsAsText(table, column)) return column;
      return this.fail(
        `links rows by the datetime ${table.name}.${column.name}, which has several spellings: link them by a key`,
      );
    });
  }
}
