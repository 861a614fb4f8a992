/** Reads the conditions of a scope on the columns of one row. They compare datetimes by their instant, as queries do. */

import { InvariantError } from '../../../base/assert.js';
import { isUnsettled } from '../../sql/schema-faults.js';
import { CLOCK_KEYWORDS, unportableCallIn } from '../../sql/functions.js';
import type { Bound } from '../../sql/instants/bounds.js';
import { Expression, type Scope } from '../../sql/instants/expression.js';
import { Rewrite } from '../../sql/instants/rewrite.js';
import { typeOfShape, type Value } from '../../sql/instants/values.js';
import type { Term } from '../../sql/select-clauses.js';
import { callsIn, type Edit, edited, nameOf, type Piece, piecesOf } from '../../sql/syntax.js';
import type { ColumnDescription } from '../description.js';
import type { MergedTable } from '../table.js';
import { allPiecesOf } from './alternatives.js';
import type { Filter } from './steps.js';

/** What a filter needs of the statement around it. Each method throws InvariantError for a mistake. */
export interface FilterContext {
  readonly sql: string;
  /** `fault` completes "the statement …". */
  fail(fault: string): never;
  /** Returns the index of the argument that a piece names, or -1 if the piece is no parameter. */
  argumentAt(piece: Piece): number;
  selectedColumn(table: MergedTable, name: string): ColumnDescription;
  onCompared(argument: number, column: ColumnDescription): void;
  onBound(bound: Bound): void;
}

export function filterOf(
  context: FilterContext,
  table: MergedTable,
  terms: readonly Term[],
): Filter {
  const columns = new Set<string>();
  const sql = terms.map((term) => `(${conditionOf(context, table, term, columns)})`).join(' AND ');
  const hasArguments = terms.flatMap(allPiecesOf).some((piece) => context.argumentAt(piece) >= 0);
  return { sql, columns: [...columns], hasArguments };
}

/** Drops the table's name before each column, because the table may get an alias. */
export const unqualified = (term: Term, table: string): Term =>
  term.filter((piece, at) => !isQualifier(term, piece.word === '.' ? at - 1 : at, table));

const isQualifier = (term: Term, at: number, table: string): boolean =>
  nameOf(term[at]) === table.toLowerCase() && term[at + 1]?.word === '.';

/** Returns a term's text, with numbers for the arguments. */
function textOf(context: FilterContext, table: string, term: Term): string {
  const offset = term[0]?.start ?? context.fail('has an empty condition');
  const editsIn = (pieces: Term): Edit[] => {
    const kept = new Set(unqualified(pieces, table));
    return pieces.flatMap((piece) => {
      const argument = context.argumentAt(piece);
      if (kept.has(piece) && argument < 0) return editsIn(piece.inside);
      const text = argument < 0 ? ' ' : `?${argument + 1}`;
      return { start: piece.start - offset, end: piece.end - offset, text };
    });
  };
  return edited(context.sql.slice(offset, term.at(-1)?.end), editsIn(term));
}

function expectSettled(context: FilterContext, term: Term): void {
  const calls = callsIn(term);
  const unsettled =
    calls.find(isUnsettled)?.name ??
    allPiecesOf(term).find(({ word }) => word === "'now'" || CLOCK_KEYWORDS.has(word))?.word;
  if (unsettled !== undefined)
    context.fail(
      `uses ${unsettled} with a value that changes without a write: add an argument to \`by\`, such as the first day`,
    );
  const unportable = unportableCallIn(calls);
  if (unportable !== undefined) context.fail(unportable);
}

/** Adds the columns that the term reads to `columns`. */
function conditionOf(
  context: FilterContext,
  table: MergedTable,
  term: Term,
  columns: Set<string>,
): string {
  expectSettled(context, term);
  const text = textOf(context, table.name, term);
  const failAsSubquery = (): never =>
    context.fail('has a subquery of another form: write `column IN (SELECT column FROM table)`');
  const rewrite = new TypingRewrite(text, (argument, column) =>
    context.onCompared(argument, context.selectedColumn(table, column)),
  );
  const scope: Scope = {
    rewrite,
    parameterOf: ({ word }) => Number(word.slice(1)),
    resolve(name, qualifier) {
      if (qualifier !== null)
        context.fail(`reads ${qualifier}.${name} in a condition on ${table.name}`);
      const isColumn = table.description.columns.some((each) => each.name.toLowerCase() === name);
      if (!isColumn && (name === 'true' || name === 'false')) return undefined;
      const { name: columnName } = context.selectedColumn(table, name);
      const column = [...table.key, ...table.columns].find((each) => each.name === columnName);
      columns.add(columnName);
      return { type: typeOfShape(column?.datetimeShape), columnName };
    },
    columnsOfQuery: failAsSubquery,
    columnsOfTable: failAsSubquery,
  };
  if (!isExpression(piecesOf(text), scope))
    context.fail(`has a syntax error in ${context.sql.slice(term[0]?.start, term.at(-1)?.end)}`);
  for (const bound of rewrite.bounds) context.onBound(bound);
  return rewrite.sql;
}

/** The reader expects text that SQLite has accepted, and runs past the end of any other. */
function isExpression(pieces: Term, scope: Scope): boolean {
  const expression = new Expression(pieces, scope);
  try {
    expression.read();
  } catch (error) {
    if (error instanceof InvariantError) throw error;
    return false;
  }
  return expression.rest.length === 0;
}

/** Also reports each argument that is compared with a column, because SQLite would convert a value of another type. */
class TypingRewrite extends Rewrite {
  readonly #onCompared: (argument: number, column: string) => void;

  constructor(text: string, onCompared: (argument: number, column: string) => void) {
    super(text);
    this.#onCompared = onCompared;
  }

  override compare(operands: readonly Value[], marked?: Value[]): void {
    const column = operands.find(({ columnName }) => columnName !== undefined)?.columnName;
    for (const constant of operands.flatMap(({ constants = [] }) => constants))
      if (column !== undefined && 'parameter' in constant)
        this.#onCompared(constant.parameter - 1, column);
    super.compare(operands, marked);
  }
}
