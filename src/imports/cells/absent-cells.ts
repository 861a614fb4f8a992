/** Finds out what a column's schema does with a cell that is empty or unreadable. */

import type { z } from 'zod';
import { orElse } from '../../base/or-else.js';

type Definition = z.core.$ZodTypes['_zod']['def'];

export const definitionOf = (schema: z.core.$ZodType): Definition =>
  (schema as z.ZodType).def as Definition;

/** Whether a schema of one of these types gets the cell first. */
function beginsWith(schema: z.core.$ZodType, types: readonly string[]): boolean {
  const def = definitionOf(schema);
  if (types.includes(def.type)) return true;
  if ('innerType' in def) return beginsWith(def.innerType, types);
  if (def.type === 'pipe') return beginsWith(def.in, types);
  return def.type === 'union' && def.options.some((option) => beginsWith(option, types));
}

/** Asks the declaration, because `z.coerce.number()` would also accept null, as 0. */
export const isNullable = (schema: z.core.$ZodType): boolean =>
  beginsWith(schema, ['nullable', 'null']);

export const hasFallback = (schema: z.core.$ZodType): boolean => beginsWith(schema, ['catch']);

export const isPreprocessed = (schema: z.core.$ZodType): boolean =>
  beginsWith(schema, ['transform']);

/** zod also counts every `z.preprocess`, whose function may yet need text. */
export const mayBeAbsent = ({ _zod: { optin } }: z.core.$ZodType): boolean => optin !== undefined;

/**
 * Whether `result`, which the schema has made without a value, is what it makes of the text "undefined". The schema may
 * keep state, so it runs only if the result has that word.
 */
export const isMadeFromWord = (schema: z.ZodType, result: unknown): boolean =>
  orElse(() => {
    const text = JSON.stringify(result ?? null);
    return /undefined/i.test(text) && text === JSON.stringify(schema.parse('undefined'));
  }, false);
