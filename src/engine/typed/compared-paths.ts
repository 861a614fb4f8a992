/** Finds the `->` paths that a statement treats as values. SQLite would compare their JSON text, in which York is `"York"`. */

import {
  BinaryOperationNode,
  JSONReferenceNode,
  type OperationNode,
  OperatorNode,
  OrderByItemNode,
  PrimitiveValueListNode,
  ValueNode,
} from 'kysely';
import { jsonIn } from '../../base/or-else.js';
import type { Encoding } from './encodings.js';
import { yieldsJson } from './result-columns.js';

const SCALAR_KINDS: ReadonlySet<string> = new Set(['boolean', 'number', 'text']);

const isScalar = (encoding: Encoding): boolean =>
  encoding.length > 0 && encoding.every(({ kind }) => SCALAR_KINDS.has(kind));

/** Whether `path` needs `->>` to mean what its type says. A program that compares with JSON text keeps its results. */
export function isUsedAsValue(
  path: JSONReferenceNode,
  parent: OperationNode | undefined,
  encodingOf: (node: OperationNode) => Encoding,
): boolean {
  if (parent === undefined || !yieldsJson(path)) return false;
  const partOf = (node: JSONReferenceNode): Encoding =>
    encodingOf(node).flatMap((form) => (form.kind === 'extracted' ? form.part : [form]));
  if (OrderByItemNode.is(parent)) return isScalar(partOf(path));
  if (!BinaryOperationNode.is(parent) || !OperatorNode.is(parent.operator)) return false;
  const { leftOperand, rightOperand, operator } = parent;
  if (!COMPARISON.test(operator.operator)) return false;
  const other = leftOperand === path ? rightOperand : leftOperand;
  const values = ValueNode.is(other)
    ? [other.value]
    : PrimitiveValueListNode.is(other) && other.values;
  if (values === false) {
    const isOrdered = /^[<>]=?$/.test(operator.operator);
    const isPath = JSONReferenceNode.is(other) && yieldsJson(other);
    // Two paths change together, or not at all.
    if (isPath) return isOrdered && [path, other].every((each) => isScalar(partOf(each)));
    return isScalar(encodingOf(other));
  }
  const isPattern = operator.operator.endsWith('like');
  return values.some((value) => isNoJsonText(value, partOf(path), isPattern));
}

/**
 * Returns the further condition that a comparison of a path's value needs, or null. A null part differs from every value,
 * and a column may hold JSON text.
 */
export function keptRowsOf(
  node: BinaryOperationNode,
  encodingOf: (node: OperationNode) => Encoding,
): BinaryOperationNode | null {
  const { leftOperand, rightOperand, operator } = node;
  const path = [leftOperand, rightOperand].find((each) => JSONReferenceNode.is(each));
  if (path === undefined || !OperatorNode.is(operator) || !isUsedAsValue(path, node, encodingOf))
    return null;
  if (/^(?:!=|<>|not .*)$/.test(operator.operator))
    return BinaryOperationNode.create(path, OperatorNode.create('='), ValueNode.create('null'));
  const other = path === leftOperand ? rightOperand : leftOperand;
  return /^==?$/.test(operator.operator) && !ValueNode.is(other) && isText(encodingOf(other))
    ? node
    : null;
}

const COMPARISON = /^(?:[<>!=]=?|<>|is(?: .*)?|(?:not )?(?:in|like))$/;

/** Whether a compared value cannot be meant as the JSON text of the part. */
function isNoJsonText(value: unknown, part: Encoding, isPattern: boolean): boolean {
  if (typeof value !== 'string') return typeof value === 'number' || typeof value === 'boolean';
  if (isPattern) return !value.includes('"') && isText(part);
  // A bound such as '"Y' is the beginning of a JSON text.
  if (value.startsWith('"')) return false;
  const json = jsonIn(value);
  return json === undefined || (typeof json !== 'string' && json !== null && isText(part));
}

const isText = (part: Encoding): boolean =>
  part.length > 0 && part.every(({ kind }) => kind === 'text');
