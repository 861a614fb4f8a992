/** Reads a selected JSON path whose declared types `->>` cannot distinguish, such as `true` and 1. */

import {
  AliasNode,
  IdentifierNode,
  JSONPathNode,
  JSONReferenceNode,
  OperatorNode,
  type RootOperationNode,
  SelectionNode,
  SelectQueryNode,
} from 'kysely';
import type { Row } from './decode.js';
import { type Columns, isOpaque, mixtureIn } from './encodings.js';
import { nameOf } from './result-columns.js';

const twinOf = (column: string): string => `${column} ->`;

/** Selects each such path with `->` too. The column itself stays, because other clauses may use its name. */
export function withTwins(
  query: RootOperationNode,
  columns: Columns,
): { query: RootOperationNode; twinned: readonly string[] } {
  const mixed = columns
    .filter(([, encoding]) => mixtureIn(encoding) !== undefined || encoding.some(isOpaque))
    .map(([name]) => name);
  if (mixed.length === 0 || !SelectQueryNode.is(query) || query.setOperations !== undefined)
    return { query, twinned: [] };
  const twins = new Map<string, SelectionNode>();
  for (const { selection } of query.selections ?? []) {
    const name = nameOf(selection);
    if (!mixed.includes(name) || !AliasNode.is(selection) || !JSONReferenceNode.is(selection.node))
      continue;
    const twin = AliasNode.create(
      withOperator(selection.node, '->'),
      IdentifierNode.create(twinOf(name)),
    );
    twins.set(name, SelectionNode.create(twin));
  }
  return {
    query: SelectQueryNode.cloneWithSelections(query, [...twins.values()]),
    twinned: [...twins.keys()],
  };
}

export function withOperator(
  { reference, traversal }: JSONReferenceNode,
  arrow: '->' | '->>',
): JSONReferenceNode {
  const operator = OperatorNode.create(arrow);
  return JSONReferenceNode.create(
    reference,
    JSONPathNode.is(traversal)
      ? { ...traversal, inOperator: operator }
      : { ...traversal, operator },
  );
}

/** Replaces the value of each twinned column by that of its twin. */
export function adoptTwins(row: Row, twinned: readonly string[]): void {
  for (const name of twinned) {
    row[name] = row[twinOf(name)];
    delete row[twinOf(name)];
  }
}
