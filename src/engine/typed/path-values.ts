/**
 * Rewrites a statement so that each `->` path means its value, as its type says. SQLite gives JSON text, in which York is
 * `"York"` and 100 sorts before 20. A selected path stays JSON text, which the rows' decoding expects.
 */

import {
  AggregateFunctionNode,
  AliasNode,
  AndNode,
  BinaryOperationNode,
  CaseNode,
  ColumnNode,
  ColumnUpdateNode,
  FunctionNode,
  IdentifierNode,
  InsertQueryNode,
  JSONReferenceNode,
  type OperationNode,
  OperatorNode,
  OrderByItemNode,
  ParensNode,
  PrimitiveValueListNode,
  QueryNode,
  RawNode,
  ReferenceNode,
  SelectionNode,
  SelectQueryNode,
  SetOperationNode,
  TableNode,
  TupleNode,
  ValueListNode,
  ValueNode,
  ValuesNode,
  WhenNode,
} from 'kysely';
import { assert } from '../../base/assert.js';
import { jsonIn, orElse } from '../../base/or-else.js';
import {
  type Encoding,
  type Form,
  hasKind,
  isJsonText,
  isOpaque,
  type TableColumns,
  UNKNOWN,
} from './encodings.js';
import { withOperator } from './mixed-paths.js';
import { choicesOf, encodingWithin, nameOf, operationOf, yieldsJson } from './result-columns.js';

/** What a position needs of a path. With `text`, the program itself works on JSON text, so nothing changes. */
type Use = 'value' | 'json' | 'text';

/** The children of these nodes are returned, or only tested for equality with each other. */
const JSON_POSITIONS: ReadonlySet<string> = new Set([
  ...['FromNode', 'JoinNode', 'WithNode', 'ReturningNode'],
  ...['GroupByItemNode', 'PartitionByItemNode'],
]);

/** These nodes pass their own use on to their children. */
const WRAPPERS: ReadonlySet<string> = new Set([
  ...['AliasNode', 'ParensNode', 'SelectionNode', 'SelectQueryNode', 'SetOperationNode'],
  ...['CommonTableExpressionNode', 'TupleNode', 'ValueListNode', 'ValuesNode'],
]);

const COMPARISON = /^(?:[<>!=]=?|<>|is(?: .*)?|(?:not )?(?:in|like|between))$/;
const ORDERING = /^(?:[<>]=?|between)$/;
const NEGATION = /^(?:!=|<>|not .*)$/;

/** Returns the same statement if no path needs a change. Throws InvariantError if a path's value cannot be read. */
export const withPathValues = <Node extends OperationNode>(
  query: Node,
  tables: TableColumns,
): Node => new PathValues(tables, []).rewrite(query, 'json') as Node;

/** Makes each selected `->>` into a part of unknown type give a text for true and false, where it would give 1 and 0. */
export function withNamedBooleans<Node extends OperationNode>(
  query: Node,
  tables: TableColumns,
): Node {
  const visit = (
    node: OperationNode,
    outer: OperationNode[],
    isSelected: boolean,
  ): OperationNode => {
    if (ValueNode.is(node) || PrimitiveValueListNode.is(node)) return node;
    if (QueryNode.is(node))
      return mapChildren(node, (child) => visit(child, [...outer, node], false));
    if (!JSONReferenceNode.is(node))
      return mapChildren(node, (child) =>
        visit(child, outer, isSelected || SelectionNode.is(node)),
      );
    if (!isSelected || !encodingWithin(outer, node, tables).some(isOpaque)) return node;
    return raw`iif(${withOperator(node, '->')} in ('true', 'false'), 'boolean', ${node})`;
  };
  return visit(query, [], false) as Node;
}

class PathValues {
  readonly #tables: TableColumns;
  /** The statements around the current node, from the outermost. */
  readonly #statements: readonly OperationNode[];

  constructor(tables: TableColumns, statements: readonly OperationNode[]) {
    this.#tables = tables;
    this.#statements = statements;
  }

  rewrite(node: OperationNode, use: Use): OperationNode {
    if (use === 'text' || ValueNode.is(node) || PrimitiveValueListNode.is(node)) return node;
    if (QueryNode.is(node))
      return new PathValues(this.#tables, [...this.#statements, node]).#statement(node, use);
    if (JSONReferenceNode.is(node))
      return use === 'value' && yieldsJson(node) && this.#hasPath(node)
        ? withOperator(node, '->>')
        : node;
    if (ReferenceNode.is(node)) return use === 'value' ? this.#column(node) : node;
    if (ColumnUpdateNode.is(node)) return this.#children(node, this.#useOfTarget(node.column));
    if (OrderByItemNode.is(node))
      return mapChildren(node, (child) => this.#selectedAs(child) ?? this.rewrite(child, 'value'));
    if (BinaryOperationNode.is(node) && COMPARISON.test(operationOf(node)))
      return this.#comparison(node);
    if (CaseNode.is(node)) return this.#case(node, use);
    if (FunctionNode.is(node) || AggregateFunctionNode.is(node)) return this.#call(node, use);
    if (WRAPPERS.has(node.kind) || bare(node) !== node) return this.#children(node, use);
    // `||` binds as tightly as the arrows.
    if (operationOf(node) === '||')
      return mapChildren(node, (child) =>
        this.#hasPath(child)
          ? raw`(${this.rewrite(child, 'value')})`
          : this.rewrite(child, 'value'),
      );
    const takesJson =
      JSON_POSITIONS.has(node.kind) || RawNode.is(node) || /^->|exists$/.test(operationOf(node));
    return this.#children(node, takesJson ? 'json' : 'value');
  }

  #children(node: OperationNode, use: Use): OperationNode {
    return mapChildren(node, (child) => this.rewrite(child, use));
  }

  #statement(node: OperationNode, use: Use): OperationNode {
    if (InsertQueryNode.is(node)) {
      const uses = (node.columns ?? []).map((column) => this.#useOfTarget(column));
      return mapChildren(node, (child, key) =>
        key === 'values' ? this.#inserted(child, uses) : this.rewrite(child, 'json'),
      );
    }
    if (!SelectQueryNode.is(node)) return this.#children(node, 'json');
    if (node.setOperations === undefined) return this.#children(node, use);
    const outside = new PathValues(this.#tables, this.#statements.slice(0, -1));
    const sorted = sortedOutside(node);
    const around = new PathValues(this.#tables, [...outside.#statements, sorted]);
    if (use === 'json' && sorted.orderBy?.items.some(({ orderBy }) => around.#hasPath(orderBy)))
      return outside.rewrite(sorted, use);
    return mapChildren(node, (child) => {
      // The order of a union must repeat a selected column.
      if (child === node.orderBy) return child;
      const compares = use === 'json' && SetOperationNode.is(child) && child.operator !== 'union';
      return compares
        ? mapChildren(child, (other) => this.#inFormOf(node, other))
        : this.rewrite(child, use);
    });
  }

  /** A written column stores a path's value, unless the column may hold JSON. */
  #useOfTarget(column: OperationNode): Use {
    const { into, table = into } = this.#statements.at(-1) as {
      readonly into?: OperationNode;
      readonly table?: OperationNode;
    };
    const target = table !== undefined && AliasNode.is(table) ? table.node : table;
    if (target === undefined || !TableNode.is(target)) return 'json';
    const name = (ColumnNode.is(column) ? column.column.name : nameOf(column))?.toLowerCase();
    const columns = this.#tables.get(target.table.identifier.name.toLowerCase()) ?? [];
    const [, encoding = UNKNOWN] = columns.find(([each]) => each.toLowerCase() === name) ?? [];
    return hasKind(encoding, 'unknown') || encoding.some(isJsonText) ? 'json' : 'value';
  }

  /** Gives each value of inserted rows the use of its column. */
  #inserted(rows: OperationNode, uses: readonly Use[]): OperationNode {
    if (ValuesNode.is(rows)) return mapChildren(rows, (row) => this.#inserted(row, uses));
    let at = 0;
    if (ValueListNode.is(rows))
      return mapChildren(rows, (value) => this.rewrite(value, uses[at++] ?? 'json'));
    if (!SelectQueryNode.is(rows) || rows.selections?.length !== uses.length)
      return this.rewrite(rows, 'json');
    const inner = new PathValues(this.#tables, [...this.#statements, rows]);
    return mapChildren(rows, (child, key) => {
      if (key === 'selections') return inner.rewrite(child, uses[at++] ?? 'json');
      if (SetOperationNode.is(child))
        return mapChildren(child, (part) => this.#inserted(part, uses));
      // The order of a union must repeat a selected column.
      return key === 'orderBy' && rows.setOperations ? child : inner.rewrite(child, 'json');
    });
  }

  /** Gives the columns after `except` or `intersect` the form of the first statement's columns. */
  #inFormOf({ selections = [] }: SelectQueryNode, other: OperationNode): OperationNode {
    if (!SelectQueryNode.is(other)) return this.rewrite(other, 'json');
    const inOther = new PathValues(this.#tables, [...this.#statements, other]);
    const convert = (node: OperationNode, first: OperationNode): OperationNode => {
      if (AliasNode.is(node))
        return mapChildren(node, (child) => (child === node.node ? convert(child, first) : child));
      if (!this.#hasPath(first)) return inOther.rewrite(node, 'value');
      const encoding = inOther.#encodingOf(node);
      const own = this.#encodingOf(first);
      const isAlike =
        own.length === encoding.length && own.every(({ kind }, at) => kind === encoding[at]?.kind);
      assert(isAlike || own.every(isJsonText), mixedColumn(first));
      if (isAlike || encoding.every(isJsonText)) return inOther.rewrite(node, 'json');
      const value = inOther.rewrite(node, 'value');
      return hasKind(encoding, 'boolean')
        ? raw`case ${value} when 1 then 'true' when 0 then 'false' end`
        : raw`json_quote(${value})`;
    };
    return mapChildren(other, (child) => {
      const first = selections[other.selections?.indexOf(child as SelectionNode) ?? -1]?.selection;
      if (first === undefined) return inOther.rewrite(child, 'json');
      return mapChildren(child, (selection) => convert(selection, first));
    });
  }

  /** Reads a column of a subquery or common table that has selected a path. */
  #column(node: ReferenceNode): OperationNode {
    const encoding = this.#encodingOf(node);
    if (!encoding.some(isPath)) return node;
    if (encoding.every(isPath)) return raw`(${node} ->> '$')`;
    assert(!hasKind(encoding, 'text'), mixedColumn(node));
    return raw`iif(json_valid(${node}), ${node} ->> '$', ${node})`;
  }

  /** Returns what to sort by if `node` names a selected expression. Such a name hides a table's column. */
  #selectedAs(node: OperationNode): OperationNode | undefined {
    const [name, statement] = [bare(node), this.#statements.at(-1) as SelectQueryNode | undefined];
    if (!ReferenceNode.is(name) || name.table !== undefined) return undefined;
    if (statement?.orderBy?.items.some(({ orderBy }) => orderBy === node) !== true)
      return undefined;
    const selected = statement.selections?.find(
      ({ selection }) => nameOf(selection) === nameOf(name),
    )?.selection;
    if (selected === undefined || !AliasNode.is(selected)) return undefined;
    return this.#hasPath(selected) ? this.rewrite(selected.node, 'value') : node;
  }

  #call(node: FunctionNode | AggregateFunctionNode, use: Use): OperationNode {
    const name = operationOf(node);
    if (name.startsWith('json')) return this.#children(node, 'json');
    if (use === 'value' || !this.#hasPath(node)) return this.#children(node, 'value');
    const choices = choicesOf(node);
    const parts = partsOf(this.#encodingOf(node));
    const isQuotable = parts.every(({ kind }) => ['number', 'text', 'unknown'].includes(kind));
    if (/^(?:min|max)$/.test(name) && isQuotable)
      return raw`nullif(json_quote(${this.#children(node, 'value')}), 'null')`;
    const [first, second] = FunctionNode.is(node) ? node.arguments : [];
    if (name === 'nullif' && first !== undefined && second !== undefined) {
      const isEqual = this.#comparison(BinaryOperationNode.create(first, EQUALS, second));
      return raw`iif(${isEqual}, null, ${this.rewrite(first, 'json')})`;
    }
    const skipsNull = /^(?:coalesce|ifnull|min|max)$/.test(name);
    return mapChildren(node, (child) => {
      if (!choices.includes(child)) return this.rewrite(child, 'value');
      const choice = this.rewrite(child, 'json');
      return skipsNull && this.#isOnlyPath(child) ? raw`nullif(${choice}, 'null')` : choice;
    });
  }

  #case(node: CaseNode, use: Use): OperationNode {
    const conditions = ValueListNode.create((node.when ?? []).map(({ condition }) => condition));
    const tested = node.value === undefined ? 'value' : this.#useIn(node.value, '=', conditions);
    return mapChildren(node, (child, key) =>
      WhenNode.is(child)
        ? mapChildren(child, (part, role) => this.rewrite(part, role === 'result' ? use : tested))
        : this.rewrite(child, key === 'else' ? use : tested),
    );
  }

  /** Also keeps the rows that a comparison of JSON text may have meant: a column may hold such text. */
  #comparison(node: BinaryOperationNode): OperationNode {
    const { leftOperand: left, rightOperand: right } = node;
    const operator = operationOf(node);
    const [path, other] =
      this.#hasPath(left) || !this.#hasPath(right) ? [left, right] : [right, left];
    const use = this.#useIn(path, operator, other);
    const compared = this.#children(node, use);
    const isList = path === right && operator.endsWith('in');
    if (use !== 'value' || isList || !this.#isOnlyPath(path) || ORDERING.test(operator))
      return compared;
    const others = constantsIn(other) === null ? this.#encodingOf(other) : [];
    const isUnknown = hasKind(others, 'unknown');
    const asText = this.#children(node, 'json');
    if (NEGATION.test(operator)) {
      const differs = isUnknown ? raw`${compared} and ${asText}` : compared;
      // A null part differs from every value.
      return raw`(${differs} or ${this.rewrite(path, 'json')} = 'null')`;
    }
    if (isUnknown && /^is (?:not|distinct from)$/.test(operator))
      return raw`(${compared} and ${asText})`;
    const mayBeText = isUnknown || (/^==?$/.test(operator) && isText(others));
    return mayBeText ? raw`(${compared} or ${asText})` : compared;
  }

  /** A comparison with JSON text, such as `'"York"'`, has the meaning that `->` has in SQL. */
  #useIn(path: OperationNode, operator: string, other: OperationNode): Use {
    const constants = constantsIn(other);
    if (!this.#hasPath(path)) {
      const isQuoted = (value: unknown): boolean => typeof value === 'string' && /^%?"/.test(value);
      return constants?.length && constants.every(isQuoted) ? 'text' : 'value';
    }
    if (constants !== null) {
      const parts = partsOf(itemsOf(path).flatMap((item) => this.#encodingOf(item)));
      const isPattern = operator.endsWith('like');
      return constants.some((value) => isNoJsonText(value, parts, isPattern)) ? 'value' : 'text';
    }
    if (/^json(?:_quote)?$/.test(operationOf(other))) return 'json';
    const areJson = [path, other].every((each) =>
      this.#encodingOf(each).every(({ kind }) => kind === 'extracted'),
    );
    return areJson && !ORDERING.test(operator) ? 'json' : 'value';
  }

  #hasPath(node: OperationNode): boolean {
    return itemsOf(node).some((item) => this.#encodingOf(item).some(isPath));
  }

  #isOnlyPath(node: OperationNode): boolean {
    const encoding = this.#encodingOf(node);
    return encoding.length > 0 && encoding.every(isPath);
  }

  #encodingOf(node: OperationNode): Encoding {
    return orElse(() => encodingWithin(this.#statements, node, this.#tables), UNKNOWN);
  }
}

const EQUALS = OperatorNode.create('=');

const raw = (fragments: TemplateStringsArray, ...nodes: OperationNode[]): RawNode =>
  RawNode.create([...fragments], nodes);

/** Both arrows give the same text for a list or an object. */
const isPath = (form: Form): boolean =>
  form.kind === 'extracted' &&
  form.isPath === true &&
  !form.part.every(({ kind }) => kind === 'json');

const mixedColumn = (node: OperationNode): string =>
  `the column ${nameOf(node)} mixes the JSON text of a path with other values, which SQLite stores alike: read the path with ->>`;

const isText = (encoding: Encoding): boolean =>
  hasKind(encoding, 'text') && encoding.every((form) => form.kind === 'text' || 'constant' in form);

const partsOf = (encoding: Encoding): Encoding =>
  encoding.flatMap((form) => (form.kind === 'extracted' ? form.part : [form]));

/** Removes parentheses, and the raw SQL around `sql.ref` and `sql.lit`. */
function bare(node: OperationNode): OperationNode {
  if (ParensNode.is(node)) return bare(node.node);
  const isWrapper =
    RawNode.is(node) && node.parameters.length === 1 && node.sqlFragments.join('') === '';
  return isWrapper ? bare(node.parameters[0] as OperationNode) : node;
}

/** Returns the items of a list or tuple, the bounds of `between`, or else the expression itself. */
function itemsOf(node: OperationNode): OperationNode[] {
  if (AndNode.is(node)) return [bare(node.left), bare(node.right)];
  return ValueListNode.is(node) || TupleNode.is(node) ? node.values.flatMap(itemsOf) : [bare(node)];
}

function constantsIn(node: OperationNode): readonly unknown[] | null {
  if (PrimitiveValueListNode.is(node)) return node.values;
  const items = itemsOf(node);
  return items.every((item) => ValueNode.is(item)) ? items.map(({ value }) => value) : null;
}

/** Whether a compared value cannot be meant as the JSON text of the part. */
function isNoJsonText(value: unknown, part: Encoding, isPattern: boolean): boolean {
  if (typeof value !== 'string') return typeof value === 'number' || typeof value === 'boolean';
  if (isPattern) return !value.includes('"') && !hasKind(part, 'boolean');
  // A bound such as '"Y' is the beginning of a JSON text.
  if (value.startsWith('"')) return false;
  const json = jsonIn(value);
  return json === undefined || (typeof json !== 'string' && json !== null && isText(part));
}

/** Moves the order of a union into a statement around it, because a union cannot sort by an expression. */
function sortedOutside({ orderBy, limit, offset, ...union }: SelectQueryNode): SelectQueryNode {
  const textOf = (node: OperationNode): string => JSON.stringify(bare(node));
  const byName = (item: OrderByItemNode): OrderByItemNode => {
    const selected = union.selections?.find(
      ({ selection }) =>
        textOf(AliasNode.is(selection) ? selection.node : selection) === textOf(item.orderBy),
    );
    if (selected === undefined) return item;
    return {
      ...item,
      orderBy: ReferenceNode.create(ColumnNode.create(nameOf(selected.selection))),
    };
  };
  return {
    ...SelectQueryNode.createFrom([AliasNode.create(union, IdentifierNode.create('sorted'))]),
    selections: [SelectionNode.createSelectAll()],
    ...(orderBy && { orderBy: { ...orderBy, items: orderBy.items.map(byName) } }),
    ...(limit && { limit }),
    ...(offset && { offset }),
  };
}

/** Returns the same node if no child changes. */
function mapChildren(
  node: OperationNode,
  map: (child: OperationNode, key: string) => OperationNode,
): OperationNode {
  let hasChanged = false;
  const visit = (value: unknown, key: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => visit(item, key));
    if (typeof value !== 'object' || value === null || !('kind' in value)) return value;
    const mapped = map(value as OperationNode, key);
    hasChanged ||= mapped !== value;
    return mapped;
  };
  const entries = Object.entries(node).map(([key, value]) => [key, visit(value, key)]);
  return hasChanged ? (Object.fromEntries(entries) as OperationNode) : node;
}
