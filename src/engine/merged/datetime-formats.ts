/** Reads from a column's zod schema where it declares datetimes, and in which spellings. */

import type { z } from 'zod';
import { LIMITS } from '../../base/limits.js';
import { datetimeFrom } from '../../base/text/datetime.js';
import {
  type AnySchema,
  definitionOf,
  EACH,
  partsOf,
  SAME,
  schemasIn,
} from '../contract/schema-parts.js';
import type { DatetimeShape } from '../sql/instants/values.js';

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
  return [...formats, ...innerOf(schema).flatMap((part) => formatsOf(part, [...outer, schema]))];
}

/** Returns the parts that validate the stored value itself. */
function innerOf(schema: AnySchema): AnySchema[] {
  const own = definitionOf(schema);
  if (own.type === 'pipe') return [own.out];
  return partsOf(schema).flatMap(([step, part]) => (step === SAME ? [part] : []));
}

export const declaresDatetime = (schema: AnySchema): boolean => formatsOf(schema).length > 0;

/** Returns the schemas of which a stored value matches one. */
function alternativesOf(schema: AnySchema, outer: readonly AnySchema[] = []): AnySchema[] {
  if (outer.includes(schema)) return [];
  const inner = innerOf(schema);
  return inner.length === 0
    ? [schema]
    : inner.flatMap((part) => alternativesOf(part, [...outer, schema]));
}

/** Returns the values that a schema lists, or null if the schema allows further ones. */
function listedBy(schema: AnySchema): readonly unknown[] | null {
  const own = definitionOf(schema);
  if (own.type === 'literal') return own.values;
  if (own.type === 'enum') return Object.values(own.entries);
  return own.type === 'null' || own.type === 'undefined' ? [] : null;
}

const isDate = (schema: AnySchema): boolean =>
  Reflect.get(definitionOf(schema), 'format') === 'date';

/** Describes a value that matches one of `schemas`, or is one of `defaults`. Returns null if it holds no datetime. */
export function datetimeShapeOf(
  schemas: readonly AnySchema[],
  defaults: readonly unknown[] = [],
): DatetimeShape | null {
  if (!schemas.some((schema) => [...schemasIn(schema).keys()].some(declaresDatetime))) return null;
  const alternatives = schemas.flatMap((schema) => alternativesOf(schema));
  const lists = alternatives
    .filter((each) => !declaresDatetime(each) && !isDate(each))
    .map(listedBy);
  const others = [...lists.flat(), ...defaults].filter(
    (value) => value !== null && value !== undefined,
  );
  const texts = others.filter((value) => typeof value === 'string');
  const isListed = !lists.includes(null) && texts.length === others.length;
  const otherTexts = isListed ? [...new Set(texts)] : null;
  const parts = new Map<string | null, DatetimeShape | null>();
  const named = new Set(alternatives.flatMap(partsOf).map(([step]) => step));
  const isDatetime = alternatives.some(declaresDatetime);
  return {
    datetime: isDatetime ? { otherTexts } : null,
    isStoredSpelling: isDatetime && !alternatives.some(isDate),
    partAt(given) {
      const step = given === null || named.has(given) ? given : UNNAMED;
      if (!parts.has(step))
        parts.set(step, datetimeShapeOf(alternatives.flatMap((each) => partsAt(each, step))));
      return parts.get(step) ?? null;
    },
  };
}

/** Stands for each step that no schema names. */
const UNNAMED = '\0';

function partsAt(schema: AnySchema, step: string | null): AnySchema[] {
  const all = partsOf(schema);
  const own = all.filter(([name]) => step === null || name === step);
  return (own.length > 0 ? own : all.filter(([name]) => name === EACH)).map(([, part]) => part);
}

/** Whether a value is or holds a datetime beyond the limit. */
export function hasLongDatetime(shape: DatetimeShape | null, value: unknown): boolean {
  if (shape === null) return false;
  if (typeof value === 'string')
    return (
      shape.datetime !== null &&
      value.length > LIMITS.datetimeLength &&
      datetimeFrom(value) !== null
    );
  return Object.entries(Object(value) as object).some(([step, part]) =>
    hasLongDatetime(shape.partAt(step), part),
  );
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
