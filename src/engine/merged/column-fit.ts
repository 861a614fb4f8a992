/** Judges a value that SQL has computed by the schema of its column (rule N22). */

import { z } from 'zod';
import { thrownText } from '../../base/errors.js';
import { jsonIn } from '../../base/or-else.js';
import type { SqlValue } from '../../platform/ports/database.js';
import {
  type AnySchema,
  definitionOf,
  partsOf,
  SAME,
  schemasIn,
} from '../contract/schema-parts.js';
import { usesTimeOrChance } from '../environment/update-time.js';
import type { Column } from './column.js';
import { JSON_TEXT } from './column-kinds.js';

const hasPipe = (schema: AnySchema): boolean =>
  [...schemasIn(schema).keys()].some((part) => definitionOf(part).type === 'pipe');

/** Returns schemas of which one accepts each stored value. A pipe stores its output, which its input may reject. */
function storedSchemasOf(schema: AnySchema, outer: readonly AnySchema[] = []): AnySchema[] {
  if (!hasPipe(schema)) return [schema];
  const own = definitionOf(schema);
  const parts = own.type === 'pipe' ? [[SAME, own.out] as const] : partsOf(schema);
  // The review of object columns judges the parts of an object by their output.
  if (outer.includes(schema) || parts.some(([step]) => step !== SAME)) return [z.unknown()];
  return parts.flatMap(([, part]) => storedSchemasOf(part, [...outer, schema]));
}

const storedSchemas = new WeakMap<Column, readonly AnySchema[]>();

function issuesOf(schema: AnySchema, value: unknown): { code: string; message: string }[] {
  try {
    return z.safeParse(schema, value).error?.issues ?? [];
  } catch (error) {
    return [{ code: 'custom', message: thrownText(error) }];
  }
}

function whyRejected(schema: AnySchema, value: unknown): string | null {
  const issues = issuesOf(schema, value);
  // A refinement such as "in the future" binds only the moment of a write.
  const readsClock = issues.length > 0 && usesTimeOrChance(() => issuesOf(schema, value));
  return issues.find(({ code }) => !readsClock || code !== 'custom')?.message ?? null;
}

/** Returns the schema's objection to a stored value, or null. */
export function whyNotFit(column: Column, value: SqlValue): string | null {
  const { type, jsonTypes, isNullable, constantDefault, presentDefault, choices } = column;
  if (value === null) return isNullable ? null : 'the column is required';
  if (value === constantDefault || value === presentDefault || choices?.includes(value))
    return null;
  if (jsonTypes.includes('boolean') && type !== JSON_TEXT && (value === 0 || value === 1))
    return choices === null ? null : 'the column allows other values';
  const read = type === JSON_TEXT ? jsonIn(String(value)) : value;
  const schemas = storedSchemas.get(column) ?? storedSchemasOf(column.schema);
  storedSchemas.set(column, schemas);
  const reasons = schemas.map((schema) => whyRejected(schema, read));
  return reasons.includes(null) ? null : (reasons[0] ?? null);
}
