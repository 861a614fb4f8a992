/** The ways in which SQLite holds a value that it has no type for, and their decoding. */

import type { z } from 'zod';
import { InvariantError } from '../../base/assert.js';
import { show } from '../../base/phrases.js';

export type JsonShape = z.core.JSONSchema.JSONSchema;

/** Null stands for a value that needs no decoding. */
export type Encoding =
  | null
  | { readonly kind: 'boolean' }
  /** JSON text. `shapes` are the declared alternatives, as far as they are known. */
  | { readonly kind: 'json'; readonly shapes: readonly JsonShape[] }
  /** One row or a list of rows as JSON text, whose columns are encoded in turn. */
  | { readonly kind: 'rows'; readonly columns: Columns };

export type Columns = readonly (readonly [name: string, encoding: Encoding])[];

/** The columns of tables, by the table's name in lower case. */
export type TableColumns = ReadonlyMap<string, Columns>;

export const BOOLEAN: Encoding = { kind: 'boolean' };
export const ANY_JSON: Encoding = { kind: 'json', shapes: [] };

/** Returns the encoding of a value that has one of these shapes. */
export function encodingOfShapes(declared: readonly JsonShape[]): Encoding {
  const shapes = declared.flatMap(alternativesOf);
  const types = shapes.flatMap(({ type = 'any' }) => type).filter((type) => type !== 'null');
  if (types.length === 0) return null;
  if (types.every((type) => type === 'boolean')) return BOOLEAN;
  const isJson = types.every((type) => type === 'array' || type === 'object');
  return isJson ? { kind: 'json', shapes } : null;
}

const alternativesOf = (shape: JsonShape): JsonShape[] =>
  (shape.anyOf ?? shape.oneOf)?.flatMap(alternativesOf) ?? [shape];

/** Returns the encoding of what `->>` extracts from JSON by a key or an index. */
export function encodingOfPart(whole: Encoding, step: string): Encoding {
  if (whole?.kind !== 'json') return null;
  const parts = whole.shapes.flatMap(
    ({ properties, additionalProperties, prefixItems, items }) =>
      properties?.[step] ?? additionalProperties ?? prefixItems?.[Number(step)] ?? items,
  );
  return encodingOfShapes(parts.filter((part): part is JsonShape => typeof part === 'object'));
}

/** Decodes the values of a row in place. Throws InvariantError if a column lacks the JSON that it declares. */
export function decodeRow(row: Record<string, unknown>, columns: Columns): void {
  for (const [name, encoding] of columns) {
    if (encoding === null) continue;
    const stored = row[name];
    if (stored === null || stored === undefined) continue;
    const value = encoding.kind === 'boolean' ? Boolean(stored) : parsed(name, stored);
    row[name] = value;
    if (encoding.kind !== 'rows') continue;
    for (const inner of [value].flat()) decodeRow(inner as typeof row, encoding.columns);
  }
}

/** Inside of other JSON, a value may be parsed already. */
function parsed(column: string, stored: unknown): unknown {
  if (typeof stored !== 'string') return stored;
  try {
    return JSON.parse(stored);
  } catch {
    throw new InvariantError(
      `the column ${column} is declared as JSON, but holds ${show(stored)}: correct the row in a migration`,
    );
  }
}
