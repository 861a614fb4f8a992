/** Reads an expression that SQLite has accepted (https://sqlite.org/lang_expr.html), and reports its comparisons to the rewrite. */

import { assert } from '../../../base/assert.js';
import { datetimeFrom } from '../../../base/text/datetime.js';
import { sortKeysOf, split, type Term, termsBy, upTo } from '../select-clauses.js';
import { nameOf, type Piece } from '../syntax.js';
import { resultOfCall } from './calls.js';
import type { Edit, Range, Rewrite } from './rewrite.js';
import { type Column, PLAIN, shapeAt, typeOfShape, unionOf, type Value } from './values.js';

export type Traits = Omit<Value, 'enclose'>;

/** The surroundings of an expression. */
export interface Scope {
  readonly rewrite: Rewrite;
  parameterOf(piece: Piece): number;
  /** Finds a column, or the alias of a result. */
  resolve(name: string, table: string | null): Traits | undefined;
  columnsOfQuery(query: Term): readonly Column[];
  columnsOfTable(table: Term): readonly Column[];
}

/** The binary operators, from the weakest. NOT before an operand has the empty level. */
const LEVELS = [
  'or',
  'and',
  '',
  '= == != <> is in between like glob match regexp isnull notnull not',
  '< <= > >=',
  'escape',
  '& | << >>',
  '+ -',
  '* / %',
  '|| -> ->>',
  'collate',
];
const LEVEL_OF = new Map(
  LEVELS.flatMap((words, level) => words.split(' ').map((word) => [word, level] as const)),
);
const NEGATION = LEVELS.indexOf('');
const EQUALITY = NEGATION + 1;

export const isQuery = ([first]: Term): boolean =>
  /^(?:select|with|values)$/.test(first?.word ?? '');

export const isParameter = ({ word }: Piece): boolean => /^[?:@$#]/.test(word);

/** Reads the expression at the start of `term`. */
export const valueOf = (term: Term, scope: Scope): Value => new Expression(term, scope).read();

export function sortWindow(definition: Term, scope: Scope): void {
  for (const key of sortKeysOf(definition)) scope.rewrite.sort([valueOf(key, scope)]);
}

export class Expression {
  readonly #pieces: Term;
  readonly #scope: Scope;
  readonly #rewrite: Rewrite;
  #at = 0;

  constructor(pieces: Term, scope: Scope) {
    this.#pieces = pieces;
    this.#scope = scope;
    this.#rewrite = scope.rewrite;
  }

  /** The pieces after the expression, such as an alias. */
  get rest(): Term {
    return this.#pieces.slice(this.#at);
  }

  /** Reads as far as the operators have at least this level. */
  read(least = 0): Value {
    const from = this.#at;
    let left = this.#operand();
    for (;;) {
      const [operator, length] = this.#nextOperator();
      const level = LEVEL_OF.get(operator) ?? -1;
      if (operator === '' || level < least) return left;
      this.#at += length;
      const traits = this.#applied(operator, level, left);
      left = this.#value(from, { ...traits, needsParentheses: true });
    }
  }

  /** Each sign is a piece, so an operator may have three. */
  #nextOperator(): [operator: string, length: number] {
    for (const length of [3, 2]) {
      const signs = this.#pieces.slice(this.#at, this.#at + length);
      const operator = signs.map(({ word }) => word).join('');
      const isJoined = signs.length === length && signs[0]?.end === signs[1]?.start;
      if (isJoined && LEVEL_OF.has(operator)) return [operator, length];
    }
    return [this.#pieces[this.#at]?.word ?? '', 1];
  }

  #applied(operator: string, level: number, left: Value): Traits {
    switch (operator) {
      case 'collate': {
        const explicitCollation = this.#rewrite.textOf(this.#next());
        return { type: PLAIN, explicitCollation, isCollated: true };
      }
      case 'not':
        return this.#applied(this.#next().word, level, left);
      case 'null':
      case 'isnull':
      case 'notnull':
        return computedFrom([left]);
      case 'in':
        return this.#membership(left);
      case 'between': {
        const low = this.read(EQUALITY);
        this.#skip('and');
        return this.#comparison([left, low, this.read(EQUALITY + 1)]);
      }
      case 'is':
        for (const word of ['not', 'distinct', 'from']) this.#skip(word);
    }
    const right = this.read(level + 1);
    if (/^(?:[<>]=?)$/.test(operator)) return this.#comparison([left, right], 'range');
    if (/^(?:is|==?|!=|<>)$/.test(operator)) return this.#comparison([left, right]);
    if (!operator.startsWith('->')) return computedFrom([left, right]);
    const json = shapeAt(left.type.json, right);
    const type = operator === '->>' ? typeOfShape(json) : { ...PLAIN, json };
    return { ...computedFrom([left, right]), type };
  }

  #comparison(operands: readonly Value[], kind?: 'range' | 'membership'): Traits {
    const [left, ...others] = operands as [Value, ...Value[]];
    if (left.row === undefined) this.#rewrite.compare(operands);
    for (const [at, first] of left.row?.entries() ?? []) {
      const opposites = others.map((other) => other.row?.[at] ?? other);
      // Except with IN, SQLite ignores the collations of a subquery that stands for a row.
      const isLeftUnfit = left.isSubqueryRow === true && kind !== 'membership';
      const isRightUnfit = others.some(({ isSubqueryRow }) => isSubqueryRow);
      assert(
        !(isLeftUnfit && isRightUnfit && [first, ...opposites].some(({ type }) => type.datetime)),
        `two subqueries with a datetime are compared as rows: compare each column by itself, in SQL: ${this.#rewrite.written}`,
      );
      // SQLite searches an index for `(at, id) < (?, ?)` only if the left side has plain columns.
      const staysPlain = kind === 'range' && first.columnName !== undefined && !isRightUnfit;
      this.#rewrite.compare([first, ...opposites], isLeftUnfit || staysPlain ? opposites : [first]);
    }
    return computedFrom(operands.flatMap((operand) => operand.row ?? operand));
  }

  #membership(left: Value): Traits {
    const from = this.#at;
    const { word, inside } = this.#next();
    if (word === '(' && !isQuery(inside))
      return this.#comparison([left, ...this.#list(inside)], 'membership');
    if (this.#skip('.')) this.#next();
    if (word !== '(') this.#skip('(');
    const row =
      word === '('
        ? this.#fieldsOf(from, this.#scope.columnsOfQuery(inside))
        : this.#fieldsOf(from, this.#scope.columnsOfTable(this.#pieces.slice(from, this.#at)));
    const right = left.row ? this.#value(from, { type: PLAIN, row }) : (row[0] as Value);
    return this.#comparison([left, right], 'membership');
  }

  /** Returns the columns of the subquery or table that begins at `from`. An addition to one of them needs an outer SELECT. */
  #fieldsOf(from: number, columns: readonly Column[]): Value[] {
    const range = this.#rangeFrom(from);
    const [open, close] = this.#pieces[from]?.word === '(' ? ['', ''] : ['(SELECT * FROM ', ')'];
    const table = `hearsay_rows_${range.start}`;
    const results = columns.map((_, at) => `field${at}`);
    const before = ` (WITH ${table}(${results.join(', ')}) AS ${open}`;
    let edit: Edit | undefined;
    return columns.map(({ type }, at) => ({
      type,
      enclose: (prefix, suffix) => {
        results[at] = `${prefix}${results[at]}${suffix}`;
        edit ??= this.#rewrite.enclose(range, before, '');
        edit.after = `${close} SELECT ${results.join(', ')} FROM ${table})`;
      },
    }));
  }

  #operand(): Value {
    const from = this.#at;
    return this.#value(from, this.#traitsOf(this.#next()));
  }

  #traitsOf(piece: Piece): Traits {
    const { word } = piece;
    switch (word) {
      case 'not':
        return { ...computedFrom([this.read(NEGATION)]), needsParentheses: true };
      case '-':
      case '~':
        return computedFrom([this.#operand()]);
      case '+':
        return { ...this.#operand(), columnName: undefined };
      case 'null':
        return { type: { ...PLAIN, isStoredSpelling: true }, isNull: true };
      case 'exists':
        this.#scope.columnsOfQuery(this.#next().inside);
        return { type: PLAIN };
      case 'case':
        return this.#choice();
      case '(':
        return this.#group(piece);
    }
    const following = this.#pieces[this.#at];
    if (isParameter(piece))
      return { type: PLAIN, constants: [{ parameter: this.#scope.parameterOf(piece) }] };
    if (/^[\d.]/.test(word)) return this.#number();
    if (following?.word === '(') return this.#call(nameOf(piece));
    if (word.startsWith("'") && following?.word !== '.') return this.#text(piece);
    const isBlob = word === 'x' && following?.word[0] === "'" && following.start === piece.end;
    if (!isBlob) return this.#column(piece);
    this.#next();
    return { type: PLAIN };
  }

  #number(): Traits {
    const from = this.#at - 1;
    const continues = (piece: Piece | undefined): boolean =>
      piece?.start === this.#pieces[this.#at - 1]?.end && /^[\d.e]/.test(piece?.word ?? '');
    while (continues(this.#pieces[this.#at])) this.#at++;
    const literal = Number(this.#rewrite.textOf(this.#rangeFrom(from)).replaceAll('_', ''));
    return { type: PLAIN, constants: [{ literal }] };
  }

  #text(piece: Piece): Traits {
    const literal = this.#rewrite.textOf(piece).slice(1, -1).replaceAll("''", "'");
    const isStoredSpelling = literal === '' || datetimeFrom(literal) === literal;
    return { type: { ...PLAIN, isStoredSpelling }, constants: [{ literal }] };
  }

  #column(first: Piece): Traits {
    const names = [first];
    while (this.#skip('.')) names.push(this.#next());
    const [name = '', table = null] = names.map(identifierOf).toReversed();
    // `at IS TRUE` compares nothing.
    return (
      this.#scope.resolve(name, table) ?? { type: PLAIN, isNull: /^(?:true|false)$/.test(name) }
    );
  }

  #group({ inside }: Piece): Traits {
    if (isQuery(inside)) {
      const columns = this.#scope.columnsOfQuery(inside);
      if (columns.length > 1)
        return { type: PLAIN, row: this.#fieldsOf(this.#at - 1, columns), isSubqueryRow: true };
      return { type: unionOf(columns.map(({ type }) => type)) };
    }
    const row = this.#list(inside);
    return row.length === 1
      ? { ...(row[0] as Value), needsParentheses: false }
      : { type: PLAIN, row };
  }

  #choice(): Traits {
    const subject = this.#pieces[this.#at]?.word === 'when' ? [] : [this.read()];
    const conditions: Value[] = [];
    const results: Value[] = [];
    while (this.#skip('when')) {
      conditions.push(this.read());
      this.#skip('then');
      results.push(this.read());
    }
    if (this.#skip('else')) results.push(this.read());
    this.#skip('end');
    if (subject.length > 0) this.#comparison([...subject, ...conditions]);
    const inOrder = results.flatMap((result, at) => [...conditions.slice(at, at + 1), result]);
    return {
      ...computedFrom([...subject, ...inOrder]),
      type: unionOf(results.map(({ type }) => type)),
    };
  }

  #call(name: string): Traits {
    const { inside } = this.#next();
    if (name === 'cast') {
      const value = valueOf(inside, this.#scope);
      const isText = /text|char|clob/.test(inside.slice(inside.findIndex(isAs)).map(nameOf).join());
      return { ...computedFrom([value]), type: isText ? value.type : PLAIN };
    }
    const hasQuantifier = /^(?:distinct|all|\*)$/.test(inside[0]?.word ?? '');
    const args = this.#list(upTo(inside.slice(hasQuantifier ? 1 : 0), ['order']));
    if (inside[0]?.word === 'distinct') this.#rewrite.sort(args);
    for (const key of termsBy(inside, 'order')) this.#rewrite.sort([valueOf(key, this.#scope)]);
    const result = resultOfCall(name, args, this.#rewrite);
    // FILTER and OVER may also be aliases.
    if (this.#pieces[this.#at + 1] && this.#skip('filter'))
      valueOf(this.#next().inside.slice(1), this.#scope);
    if (this.#pieces[this.#at + 1] && this.#skip('over'))
      sortWindow(this.#next().inside, this.#scope);
    return { ...computedFrom(args), ...result };
  }

  #list(pieces: Term): Value[] {
    return split(pieces, [',']).map((term) => valueOf(term, this.#scope));
  }

  #value(from: number, traits: Traits): Value {
    const range = this.#rangeFrom(from);
    return { ...traits, enclose: (before, after) => this.#rewrite.enclose(range, before, after) };
  }

  #rangeFrom(from: number): Range {
    const { start } = this.#pieces[from] as Piece;
    return { start, end: (this.#pieces[this.#at - 1] as Piece).end };
  }

  #next(): Piece {
    return this.#pieces[this.#at++] as Piece;
  }

  #skip(word: string): boolean {
    const isNext = this.#pieces[this.#at]?.word === word;
    if (isNext) this.#at++;
    return isNext;
  }
}

const isAs = ({ word }: Piece): boolean => word === 'as';

/** SQLite also accepts a name in single quotes. */
export const identifierOf = (piece: Piece): string => nameOf(piece).replace(/^'|'$/g, '');

/** SQLite passes a COLLATE on from the operands to the result. */
const computedFrom = (operands: readonly Value[]): Traits => ({
  type: PLAIN,
  explicitCollation: operands.find((each) => each.explicitCollation)?.explicitCollation,
  hasMark: operands.some(({ hasMark }) => hasMark),
});
