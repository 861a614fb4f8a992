/** Finds out what a column's schema does with a cell that is empty or unreadable. */

import { z } from 'zod';
import { orElse } from '../../base/or-else.js';
import { definitionOf } from '../contract/schema-parts.js';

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

/** Whether a row may lack the value. zod calls every `z.preprocess` optional, so such a schema is run to find out. */
export function isOptional(schema: z.core.$ZodType): boolean {
  // oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
  if (schema._zod.optin === undefined) return false;
  if (!beginsWith(schema, ['transform'])) return true;
  const row = z.object({ cell: schema });
  const resultOf = (given: object): string | null =>
    orElse(() => JSON.stringify(row.parse(given), withBigIntegers), null);
  const absent = resultOf({});
  const isReadAsWord =
    absent === resultOf({ cell: 'undefined' }) && absent !== resultOf({ cell: 'other text' });
  return absent !== null && !isReadAsWord;
}

const withBigIntegers = (_: string, value: unknown): unknown =>
  typeof value === 'bigint' ? String(value) : value;
