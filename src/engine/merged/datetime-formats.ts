/** Reads from a column's zod schema whether it declares a datetime, and in which spellings. */

import type { z } from 'zod';
import {
  type AnySchema,
  definitionOf,
  partsOf,
  SAME,
  schemasIn,
} from '../contract/schema-parts.js';
import { ANY_PART } from '../sql/datetime-parts.js';

/** Returns the formats of the stored value. `z.iso.datetime()` is its own check, and `z.string().datetime()` has one. */
function formatsOf(
  schema: AnySchema,
  outer: readonly AnySchema[] = [],
): z.core.$ZodISODateTimeDef[] {
  if (outer.includes(schema)) return [];
  const own = definitionOf(schema);
  // oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
  const formats = [own, ...(own.checks ?? []).map((check) => check._zod.def)].filter(
    (rule): rule is z.core.$ZodISODateTimeDef => 'format' in rule && rule.format === 'datetime',
  );
  const parts =
    own.type === 'pipe'
      ? [own.out]
      : partsOf(schema).flatMap(([step, part]) => (step === SAME ? [part] : []));
  return [...formats, ...parts.flatMap((part) => formatsOf(part, [...outer, schema]))];
}

export const declaresDatetime = (schema: AnySchema): boolean => formatsOf(schema).length > 0;

/** Returns the names of the fields with a datetime, at any depth. ANY_PART stands for the items of a list, tuple or record. */
export function datetimePartsOf(schema: AnySchema): string[] {
  const names = [...schemasIn(schema).keys()].flatMap((parent) =>
    partsOf(parent).flatMap(([step, part]) => {
      if (step === SAME || !declaresDatetime(part)) return [];
      return typeof step === 'string' && definitionOf(parent).type === 'object' ? step : ANY_PART;
    }),
  );
  return [...new Set(names)];
}

/** A write finds its row by the key's text, so two spellings of one instant would be two rows. */
export function keyFaultsOf(
  table: string,
  key: readonly { readonly name: string; readonly schema: AnySchema }[],
): string[] {
  return key.flatMap(({ name, schema }) => {
    const formats = formatsOf(schema);
    const hasOneSpelling = formats.every(
      ({ offset, local, precision }) =>
        !offset && !local && typeof precision === 'number' && precision === formats[0]?.precision,
    );
    return hasOneSpelling
      ? []
      : `the key column ${table}.${name} allows several spellings of one instant, and each would be another row: ` +
          'declare z.iso.datetime({ precision: 3 }), which accepts only what toISOString() returns, and keep a zone in another column. ' +
          'If stored keys have other spellings, declare z.string()';
  });
}
