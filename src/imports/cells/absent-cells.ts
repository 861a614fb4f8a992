/** Reads from a column's schema whether a cell may be empty, and whether a file may lack the column. */

import type { z } from 'zod';

type Definition = z.core.$ZodTypes['_zod']['def'];

export const definitionOf = (schema: z.core.$ZodType): Definition =>
  (schema as z.ZodType).def as Definition;

/** Whether a schema of one of these types gets the cell first. */
function beginsWith(schema: z.core.$ZodType, types: readonly string[]): boolean {
  const def = definitionOf(schema);
  if (types.includes(def.type)) return true;
  if (def.type === 'nonoptional') return false;
  if ('innerType' in def) return beginsWith(def.innerType, types);
  if (def.type === 'pipe') return beginsWith(def.in, types);
  if (def.type === 'lazy') return beginsWith(def.getter(), types);
  return def.type === 'union' && def.options.some((option) => beginsWith(option, types));
}

/** Asks the declaration, because `z.coerce.number()` would also accept null, as 0. */
export const isNullable = (schema: z.core.$ZodType): boolean =>
  beginsWith(schema, ['nullable', 'null']);

export const hasFallback = (schema: z.core.$ZodType): boolean => beginsWith(schema, ['catch']);

/** False for a `z.preprocess`, whose function gets the text of an empty cell. */
export const isOptional = (schema: z.core.$ZodType): boolean =>
  beginsWith(schema, ['optional', 'undefined', 'default', 'prefault', 'catch']);

/** Also true for a `z.preprocess` whose result is optional. */
export function mayBeAbsent(schema: z.core.$ZodType): boolean {
  const def = definitionOf(schema);
  return (
    isOptional(schema) ||
    (def.type === 'pipe' && definitionOf(def.in).type === 'transform' && mayBeAbsent(def.out))
  );
}
