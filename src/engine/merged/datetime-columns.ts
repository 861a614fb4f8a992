/** Finds the columns that declare a datetime. Their texts keep their spelling and zone, and compare by their instant. */

import type { z } from 'zod';
import { type AnySchema, definitionOf, partsOf, SAME } from '../contract/schema-parts.js';
import { BY_INSTANT, type DatetimeTable } from '../sql/datetimes.js';
import type { TableDescription } from './description.js';
import type { MergedTable } from './table.js';

/** Returns the formats of the stored value. `z.iso.datetime()` is its own check, and `z.string().datetime()` has one. */
function formatsOf(schema: AnySchema): z.core.$ZodISODateTimeDef[] {
  const own = definitionOf(schema);
  // oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
  const formats = [own, ...(own.checks ?? []).map((check) => check._zod.def)].filter(
    (rule): rule is z.core.$ZodISODateTimeDef => 'format' in rule && rule.format === 'datetime',
  );
  const parts =
    own.type === 'pipe'
      ? [own.out]
      : partsOf(schema).flatMap(([step, part]) => (step === SAME ? [part] : []));
  return [...formats, ...parts.flatMap(formatsOf)];
}

export const declaresDatetime = (schema: AnySchema): boolean => formatsOf(schema).length > 0;

/** A write finds its row by the key's text, so two spellings of one instant would be two rows. */
export function keyFaultsOf({ name: table, key }: MergedTable): string[] {
  return key.flatMap(({ name, schema }) => {
    const formats = formatsOf(schema);
    const hasOneSpelling = formats.every(
      ({ offset, precision }) =>
        !offset && typeof precision === 'number' && precision === formats[0]?.precision,
    );
    return hasOneSpelling
      ? []
      : `the key column ${table}.${name} allows several spellings of one instant, and each would be another row: ` +
          'declare z.iso.datetime({ precision: 3 }), which accepts only what toISOString() returns, and keep a zone in another column. ' +
          'If stored keys have other spellings, declare z.string()';
  });
}

export const datetimesOf = ({ columns }: TableDescription): string[] =>
  columns.filter(({ isDatetime }) => isDatetime).map(({ name }) => name);

/** Omits the tables without a datetime. The columns `exact` are compared as text. */
export const datetimeTablesOf = (
  tables: Iterable<MergedTable>,
  exact: readonly string[] = [],
): DatetimeTable[] =>
  Array.from(tables, ({ description }) => ({
    name: description.name,
    columns: description.columns.map(({ name }) => name),
    datetimes: datetimesOf(description).filter((name) => !exact.includes(name)),
  })).filter(({ datetimes }) => datetimes.length > 0);

/** Returns what follows a column in SQL, so that it is compared rightly. */
export const collationOf = (name: string, datetimes: readonly string[]): string =>
  datetimes.includes(name) ? BY_INSTANT : '';

export const collatedListOf = (names: readonly string[], datetimes: readonly string[]): string =>
  names.map((name) => `"${name}"${collationOf(name, datetimes)}`).join(', ');
