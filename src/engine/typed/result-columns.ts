/**
 * Traces each column of a statement's result to its declaration, through Kysely's syntax tree. A name alone would not do:
 * `done` may be a boolean in one table, and a count in another.
 */

import {
  AggregateFunctionNode,
  AliasNode,
  BinaryOperationNode,
  CaseNode,
  ColumnNode,
  FunctionNode,
  IdentifierNode,
  type InsertQueryNode,
  JSONPathNode,
  JSONReferenceNode,
  type OperationNode,
  OperatorNode,
  ParensNode,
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
  type TableColumns,
} from './encodings.js';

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

interface Scope {
  /** The declared tables and the common table expressions. */
  readonly tables: TableColumns;
  /** The sources of the innermost statement come first. */
  readonly sources: readonly Source[];
}

/** The functions that return one of their arguments, with the position of the first such argument. */
const CHOOSING_FUNCTIONS: ReadonlyMap<string, number> = new Map([
  ...'coalesce ifnull nullif min max lag lead first_value last_value nth_value'
    .split(' ')
    .map((name) => [name, 0] as const),
  ['iif', 1],
]);

const TEST_OPERATOR = /^(?:[<>!=]=?|<>|not|is(?: .*)?|(?:not )?(?:in|like|between|exists))$/;

/** The beginning of the SQL of Kysely's `jsonArrayFrom` and `jsonObjectFrom`. */
const NESTED_ROWS = /^\(select (?:coalesce\(json_group_array\()?json_object\($/;

/** Throws InvariantError if two columns have the same name. */
export function resultColumnsOf(statement: OperationNode, tables: TableColumns): Columns {
  return columnsOf(statement, { tables, sources: [] }, true);
}

function columnsOf(statement: Clauses, outer: Scope, isReturned = false): Columns {
  const { from, joins = [], into, table, selections, returning, setOperations = [] } = statement;
  const around = withCommonTables(statement, outer);
  const written = into ?? table;
  const read = written ? [written] : [...(from?.froms ?? []), ...joins.map((join) => join.table)];
  const own = read.map((node) => sourceOf(node, around));
  const scope = { tables: around.tables, sources: [...own, ...outer.sources] };
  let columns = (selections ?? returning?.selections ?? []).flatMap(({ selection }) =>
    selectedBy(selection, own, scope),
  );
  // The first part of a union may have only NULL in a column.
  for (const { expression } of setOperations) {
    const others = columnsOf(expression, around);
    columns = columns.map(([name, encoding], at) => [name, encoding ?? others[at]?.[1] ?? null]);
  }
  if (isReturned) expectDistinctNames(columns);
  return columns;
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
  const scope = { tables: new Map(outer.tables), sources: outer.sources };
  for (const { name, expression } of statement.with.expressions) {
    const columns = columnsOf(expression, scope);
    const renamed = name.columns?.map(
      (node, at) => [nameOf(node), columns[at]?.[1] ?? null] as const,
    );
    scope.tables.set(nameOf(name.table).toLowerCase(), renamed ?? columns);
  }
  return scope;
}

function sourceOf(node: OperationNode, scope: Scope): Source {
  const read = AliasNode.is(node) ? node.node : node;
  const columns = TableNode.is(read)
    ? (scope.tables.get(nameOf(read).toLowerCase()) ?? [])
    : columnsOf(read, scope);
  return { name: nameOf(node), columns };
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

function nameOf(node: OperationNode): string {
  if (IdentifierNode.is(node)) return node.name;
  if (AliasNode.is(node)) return nameOf(node.alias);
  if (TableNode.is(node)) return node.table.identifier.name;
  return ReferenceNode.is(node) || ColumnNode.is(node) ? nameOf(node.column) : '';
}

function encodingOf(node: OperationNode, scope: Scope): Encoding {
  if (ReferenceNode.is(node)) return encodingOfColumn(nameOf(node), node.table, scope);
  if (ColumnNode.is(node)) return encodingOfColumn(nameOf(node), undefined, scope);
  if (AliasNode.is(node) || ParensNode.is(node)) return encodingOf(node.node, scope);
  if (SelectQueryNode.is(node)) return columnsOf(node, scope)[0]?.[1] ?? null;
  if (JSONReferenceNode.is(node)) return encodingOfPath(node, scope);
  if (RawNode.is(node)) return encodingOfRaw(node, scope);
  if (ValueNode.is(node)) return encodingOfValue(node.value);
  if (isTest(node)) return BOOLEAN;
  const encodings = choicesOf(node).map((choice) => choice && encodingOf(choice, scope));
  return encodings.find(Boolean) ?? null;
}

function encodingOfColumn(name: string, table: TableNode | undefined, scope: Scope): Encoding {
  for (const source of scope.sources) {
    const column = isMeant(source, table) && source.columns.find(([each]) => each === name);
    if (column) return column[1];
  }
  return null;
}

function encodingOfValue(value: unknown): Encoding {
  if (typeof value === 'boolean') return BOOLEAN;
  return Array.isArray(value) || isPlainObject(value) ? ANY_JSON : null;
}

function isTest(node: OperationNode): boolean {
  if (BinaryOperationNode.is(node) || UnaryOperationNode.is(node))
    return OperatorNode.is(node.operator) && TEST_OPERATOR.test(node.operator.operator);
  return node.kind === 'AndNode' || node.kind === 'OrNode';
}

/** Returns the expressions of which `node` yields one. */
function choicesOf(node: OperationNode): readonly (OperationNode | undefined)[] {
  if (CaseNode.is(node)) return [...(node.when ?? []).map(({ result }) => result), node.else];
  if (!FunctionNode.is(node) && !AggregateFunctionNode.is(node)) return [];
  const args = FunctionNode.is(node) ? node.arguments : node.aggregated;
  return args.slice(CHOOSING_FUNCTIONS.get(node.func.toLowerCase()) ?? args.length);
}

const yieldsJson = ({ traversal }: JSONReferenceNode): boolean =>
  (JSONPathNode.is(traversal) ? traversal.inOperator : traversal.operator)?.operator === '->';

function encodingOfPath(node: JSONReferenceNode, scope: Scope): Encoding {
  if (yieldsJson(node)) return ANY_JSON;
  const { reference, traversal } = node;
  const steps = JSONPathNode.is(traversal) ? traversal.pathLegs : traversal.values;
  return steps
    .map(({ value }) => String(value))
    .reduce(encodingOfPart, encodingOf(reference, scope));
}

/** Recognizes `sql.ref`, `sql.lit` and the helpers for nested rows. Other raw SQL stays as SQLite returns it. */
function encodingOfRaw({ sqlFragments, parameters }: RawNode, scope: Scope): Encoding {
  const [[start = ''], [first, second]] = [sqlFragments, parameters];
  if (first === undefined) return null;
  if (second !== undefined)
    return NESTED_ROWS.test(start)
      ? { kind: 'rows', columns: columnsOf(second, scope, true) }
      : null;
  const text = sqlFragments.join('');
  if (text === '') return encodingOf(first, scope);
  if (text !== 'json_object()' || !RawNode.is(first)) return null;
  return { kind: 'rows', columns: builtColumnsOf(first, scope) };
}

/** `jsonBuildObject` lists each key as a literal, then a comma, then the value. */
function builtColumnsOf({ parameters }: RawNode, scope: Scope): Columns {
  return parameters.flatMap((key, at): Columns => {
    const literal = at % 4 === 0 && RawNode.is(key) ? key.parameters[0] : undefined;
    const value = parameters[at + 2];
    if (literal === undefined || value === undefined || !ValueNode.is(literal)) return [];
    const isEmbedded = JSONReferenceNode.is(value) && yieldsJson(value);
    return [[String(literal.value), isEmbedded ? null : encodingOf(value, scope)]];
  });
}
