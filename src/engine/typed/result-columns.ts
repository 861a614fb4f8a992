/**
 * Traces each column of a statement's result to its declaration, through Kysely's syntax tree. A name alone would not do:
 * `done` may be a boolean in one table, and a count in another.
 */

import {
  AggregateFunctionNode,
  AliasNode,
  BinaryOperationNode,
  CaseNode,
  CastNode,
  ColumnNode,
  type CommonTableExpressionNode,
  DataTypeNode,
  FunctionNode,
  IdentifierNode,
  type InsertQueryNode,
  JSONPathNode,
  JSONReferenceNode,
  type OperationNode,
  OperatorNode,
  ParensNode,
  QueryNode,
  RawNode,
  ReferenceNode,
  SelectAllNode,
  SelectQueryNode,
  TableNode,
  UnaryOperationNode,
  type UpdateQueryNode,
  ValueNode,
} from 'kysely';
import { isPlainObject } from '../../base/any-realm.js';
import { InvariantError } from '../../base/assert.js';
import {
  ANY_JSON,
  BOOLEAN,
  type Columns,
  type Encoding,
  encodingOfPart,
  encodingOfType,
  hasKind,
  needsDecoding,
  NUMBER,
  type TableColumns,
  TEXT,
  UNKNOWN,
  withSource,
} from './encodings.js';
import { SEARCH_RANK } from '../merged/search/names.js';

/** The clauses that decide a result, in any kind of statement. */
type Clauses = OperationNode &
  Pick<SelectQueryNode, 'with' | 'from' | 'joins' | 'selections' | 'setOperations'> &
  Pick<InsertQueryNode, 'into' | 'returning'> &
  Pick<UpdateQueryNode, 'table'>;

/** A table or subquery that a statement reads, under its name there. */
interface Source {
  readonly name: string;
  readonly columns: Columns;
}

/** The steps in which `OtherDecoding` traces a column differently. */
export interface Tracing {
  /** Whether the right side of this set operation supplies values. */
  readonly suppliesValues: (operator: string) => boolean;
  readonly followsRecursion: boolean;
  /** Narrows the arguments of a function that returns one of them. */
  readonly choicesAmong: (args: readonly OperationNode[], name: string) => readonly OperationNode[];
  readonly encodingOfPart: typeof encodingOfPart;
  /** Returns the encoding of a path with `->`. */
  readonly encodingOfJson: (whole: Encoding, part: Encoding, isEmbedded: boolean) => Encoding;
  /** Whether `json_object` embeds the JSON of this argument. */
  readonly embeds: (value: OperationNode) => boolean;
}

const EXACT: Tracing = {
  suppliesValues: (operator) => operator === 'union',
  followsRecursion: true,
  choicesAmong: (args, name) =>
    args.filter((_, at) => CHOOSING_FUNCTIONS.get(name)?.(at, args.length)),
  encodingOfPart,
  encodingOfJson(whole, part, isEmbedded) {
    const isOfRows = hasKind(whole, 'rows');
    if (!isEmbedded) return [{ kind: 'extracted', part, isOfRows, isPath: true }];
    return isOfRows ? part : [...part.filter((form) => !needsDecoding(form)), ...UNKNOWN];
  },
  embeds: () => true,
};

interface Reading {
  /** The declared tables and the common table expressions. */
  readonly tables: TableColumns;
  readonly tracing?: Tracing;
  /** Returns a statement or subquery as it was before the plugins. */
  readonly writtenOf?: (statement: OperationNode) => OperationNode;
}

interface Scope extends Reading {
  readonly tracing: Tracing;
  /** The sources of the innermost statement come first. */
  readonly sources: readonly Source[];
  /** The expression is an argument of `json_object`, which embeds the result of `->` as a value. */
  readonly isEmbedded?: boolean;
}

const byName = <Value>(lists: Readonly<Record<string, Value>>): ReadonlyMap<string, Value> =>
  new Map(
    Object.entries(lists).flatMap(([names, value]) =>
      names.split(' ').map((name) => [name, value] as const),
    ),
  );

/** The functions that return one of their arguments, with a test for the positions of those arguments. */
const CHOOSING_FUNCTIONS = byName<(at: number, count: number) => boolean>({
  'coalesce ifnull min max': () => true,
  'nullif first_value last_value nth_value': (at) => at === 0,
  'lag lead': (at) => at !== 1,
  iif: (at, count) => at % 2 === 1 || at === count - 1,
});

/** The results of common functions and operators. */
const RESULTS = byName({
  '+ - * / % & | << >> count sum total avg abs round floor ceil length instr row_number rank dense_rank':
    NUMBER,
  '|| concat concat_ws group_concat string_agg lower upper trim ltrim rtrim substr substring': TEXT,
});

const TEST_OPERATOR = /^(?:[<>!=]=?|<>|not|is(?: .*)?|(?:not )?(?:in|like|between|exists))$/;

/** The beginning of the SQL of Kysely's `jsonArrayFrom` and `jsonObjectFrom`. */
const NESTED_ROWS = /^\(select (?:coalesce\(json_group_array\()?json_object\($/;

/** Throws InvariantError if two columns have the same name. */
export function resultColumnsOf(statement: OperationNode, reading: Reading): Columns {
  return columnsOf(statement, { tracing: EXACT, ...reading, sources: [] }, true);
}

/** Returns the encoding of an expression anywhere in a statement. `ancestors` begins with that statement. */
export function encodingWithin(
  ancestors: readonly OperationNode[],
  node: OperationNode,
  tables: TableColumns,
): Encoding {
  let scope: Scope = { tables, tracing: EXACT, sources: [] };
  for (const ancestor of ancestors) {
    if (!QueryNode.is(ancestor)) continue;
    const statement = ancestor as Clauses;
    const around = withCommonTables(statement, scope);
    scope = { ...around, sources: [...sourcesOf(statement, around), ...scope.sources] };
  }
  return encodingOf(node, scope);
}

function columnsOf(node: OperationNode, outer: Scope, isReturned = false): Columns {
  const statement: Clauses = outer.writtenOf?.(node) ?? node;
  const { selections, returning, setOperations = [] } = statement;
  const around = withCommonTables(statement, { ...outer, isEmbedded: false });
  const own = sourcesOf(statement, around);
  const scope = { ...around, sources: [...own, ...outer.sources] };
  let columns = (selections ?? returning?.selections ?? []).flatMap(({ selection }) =>
    selectedBy(selection, own, scope),
  );
  for (const { operator, expression } of setOperations) {
    if (!scope.tracing.suppliesValues(operator)) continue;
    const others = columnsOf(expression, around);
    columns = columns.map(([name, encoding], at) => [
      name,
      [...new Set([...encoding, ...(others[at]?.[1] ?? UNKNOWN)])],
    ]);
  }
  if (isReturned) expectDistinctNames(columns);
  return columns;
}

function sourcesOf({ from, joins = [], into, table }: Clauses, scope: Scope): Source[] {
  const written = into ?? table;
  const read = written ? [written] : [...(from?.froms ?? []), ...joins.map((join) => join.table)];
  return read.map((node) => sourceOf(node, scope));
}

function expectDistinctNames(columns: Columns): void {
  const names = columns.map(([name]) => name);
  const twice = names.find((name, at) => name !== '' && names.indexOf(name) < at);
  if (twice === undefined) return;
  throw new InvariantError(
    `a statement selects two columns named ${twice}: list the columns, and rename one with "as"`,
  );
}

function withCommonTables(statement: Clauses, outer: Scope): Scope {
  if (statement.with === undefined) return outer;
  const scope = { ...outer, tables: new Map(outer.tables) };
  /** Adds a common table to the scope, and returns the kinds of its columns. */
  const define = ({ name }: CommonTableExpressionNode, body: Clauses): string => {
    const found = columnsOf(body, scope);
    const columns =
      name.columns?.map((node, at) => [nameOf(node), found[at]?.[1] ?? UNKNOWN] as const) ?? found;
    scope.tables.set(nameOf(name.table).toLowerCase(), columns);
    return columns
      .map(([, forms]) => [...new Set(forms.map(({ kind }) => kind))].sort().join())
      .join(';');
  };
  for (const common of statement.with.expressions) {
    const { expression } = common;
    if (statement.with.recursive !== true || !scope.tracing.followsRecursion) {
      define(common, expression);
      continue;
    }
    // Each round of a recursion may move a value into another column.
    const seen = new Set<string>();
    let kinds = define(common, { ...expression, setOperations: [] });
    for (; !seen.has(kinds); kinds = define(common, expression)) seen.add(kinds);
  }
  return scope;
}

function sourceOf(node: OperationNode, scope: Scope): Source {
  const read = AliasNode.is(node) ? node.node : node;
  const columnsOfTable = (table: OperationNode): Columns =>
    scope.tables.get(nameOf(table).toLowerCase()) ?? [];
  const searched = tableSearchedBy(read);
  if (searched !== undefined)
    return { name: nameOf(node), columns: [...columnsOfTable(searched), [SEARCH_RANK, NUMBER]] };
  const columns = TableNode.is(read) ? columnsOfTable(read) : columnsOf(read, scope);
  return { name: nameOf(node), columns };
}

/** Recognizes `search` of `withKysely`, whose first parameter is `sql.table`. */
function tableSearchedBy(node: OperationNode): OperationNode | undefined {
  const table = RawNode.is(node) && node.sqlFragments[0] === 'search(' && node.parameters[0];
  return table && RawNode.is(table) ? table.parameters[0] : undefined;
}

function selectedBy(node: OperationNode, own: readonly Source[], scope: Scope): Columns {
  if (SelectAllNode.is(node)) return columnsIn(own);
  if (ReferenceNode.is(node) && SelectAllNode.is(node.column)) return columnsIn(own, node.table);
  return [[nameOf(node), encodingOf(node, scope)]];
}

const isMeant = (source: Source, table: TableNode | undefined): boolean =>
  table === undefined || source.name === nameOf(table);

const columnsIn = (sources: readonly Source[], table?: TableNode): Columns =>
  sources.flatMap((source) => (isMeant(source, table) ? source.columns : []));

export function nameOf(node: OperationNode): string {
  if (IdentifierNode.is(node)) return node.name;
  if (AliasNode.is(node)) return nameOf(node.alias);
  if (TableNode.is(node)) return node.table.identifier.name;
  return ReferenceNode.is(node) || ColumnNode.is(node) ? nameOf(node.column) : '';
}

function encodingOf(node: OperationNode, scope: Scope): Encoding {
  if (ReferenceNode.is(node)) return encodingOfColumn(nameOf(node), node.table, scope);
  if (ColumnNode.is(node)) return encodingOfColumn(nameOf(node), undefined, scope);
  if (AliasNode.is(node) || ParensNode.is(node)) return encodingOf(node.node, scope);
  if (SelectQueryNode.is(node)) return columnsOf(node, scope)[0]?.[1] ?? UNKNOWN;
  if (JSONReferenceNode.is(node)) return encodingOfPath(node, scope);
  if (RawNode.is(node)) return encodingOfRaw(node, scope);
  if (ValueNode.is(node)) return encodingOfValue(node.value);
  if (isTest(node)) return BOOLEAN;
  if (CastNode.is(node) && DataTypeNode.is(node.dataType))
    return encodingOfType(node.dataType.dataType);
  const choices = choicesOf(node, scope.tracing);
  if (choices.length === 0) return RESULTS.get(operationOf(node)) ?? UNKNOWN;
  return choices.flatMap((choice) => (choice === undefined ? [] : encodingOf(choice, scope)));
}

function encodingOfColumn(name: string, table: TableNode | undefined, scope: Scope): Encoding {
  for (const source of scope.sources) {
    const column = isMeant(source, table) && source.columns.find(([each]) => each === name);
    if (column) return column[1];
  }
  return UNKNOWN;
}

function encodingOfValue(value: unknown): Encoding {
  if (value === null) return [];
  if (typeof value === 'boolean') return withSource(BOOLEAN, 'constant');
  if (typeof value === 'number' || typeof value === 'string')
    return [{ kind: 'unknown', constant: String(value).toWellFormed() }];
  return Array.isArray(value) || isPlainObject(value) ? withSource(ANY_JSON, 'constant') : UNKNOWN;
}

function isTest(node: OperationNode): boolean {
  if (BinaryOperationNode.is(node) || UnaryOperationNode.is(node))
    return OperatorNode.is(node.operator) && TEST_OPERATOR.test(node.operator.operator);
  return node.kind === 'AndNode' || node.kind === 'OrNode';
}

/** Returns the name of a function or operator, or the empty string. */
export function operationOf(node: OperationNode): string {
  if (FunctionNode.is(node) || AggregateFunctionNode.is(node)) return node.func.toLowerCase();
  if (BinaryOperationNode.is(node) || UnaryOperationNode.is(node))
    return operationOf(node.operator);
  return OperatorNode.is(node) ? node.operator : '';
}

/** Returns the expressions of which `node` yields one. */
export function choicesOf(
  node: OperationNode,
  tracing = EXACT,
): readonly (OperationNode | undefined)[] {
  if (CaseNode.is(node)) return [...(node.when ?? []).map(({ result }) => result), node.else];
  if (!FunctionNode.is(node) && !AggregateFunctionNode.is(node)) return [];
  const args = FunctionNode.is(node) ? node.arguments : node.aggregated;
  const name = operationOf(node);
  return CHOOSING_FUNCTIONS.has(name) ? tracing.choicesAmong(args, name) : [];
}

export const yieldsJson = ({ traversal }: JSONReferenceNode): boolean =>
  (JSONPathNode.is(traversal) ? traversal.inOperator : traversal.operator)?.operator === '->';

function encodingOfPath(node: JSONReferenceNode, scope: Scope): Encoding {
  const { reference, traversal } = node;
  const steps = JSONPathNode.is(traversal) ? traversal.pathLegs : traversal.values;
  const whole = encodingOf(reference, scope);
  const part = steps.map(({ value }) => String(value)).reduce(scope.tracing.encodingOfPart, whole);
  return yieldsJson(node)
    ? scope.tracing.encodingOfJson(whole, part, scope.isEmbedded === true)
    : part;
}

/** Recognizes `sql.ref`, `sql.lit` and the helpers for nested rows. Other raw SQL stays as SQLite returns it. */
function encodingOfRaw({ sqlFragments, parameters }: RawNode, scope: Scope): Encoding {
  const [[start = ''], [first, second]] = [sqlFragments, parameters];
  if (first === undefined) return /^\d+$/.test(start) ? encodingOfValue(Number(start)) : UNKNOWN;
  if (second !== undefined)
    return NESTED_ROWS.test(start)
      ? [{ kind: 'rows', columns: columnsOf(second, scope, true) }]
      : UNKNOWN;
  const text = sqlFragments.join('');
  if (text === '') return encodingOf(first, scope);
  if (text !== 'json_object()' || !RawNode.is(first)) return UNKNOWN;
  return [{ kind: 'rows', columns: builtColumnsOf(first, scope) }];
}

/** `jsonBuildObject` lists each key as a literal, then a comma, then the value. */
function builtColumnsOf({ parameters }: RawNode, scope: Scope): Columns {
  return parameters.flatMap((key, at): Columns => {
    const literal = at % 4 === 0 && RawNode.is(key) ? key.parameters[0] : undefined;
    const value = parameters[at + 2];
    if (literal === undefined || value === undefined || !ValueNode.is(literal)) return [];
    const isEmbedded = scope.tracing.embeds(value);
    return [[String(literal.value), encodingOf(value, { ...scope, isEmbedded })]];
  });
}
