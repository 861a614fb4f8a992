/** Converts the typed values of SQLite and JSON to the types of a table's columns, if no information is lost. */

import { jsonIn, orElse } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';
import { isMadeFromWord, isPreprocessed, mayBeAbsent } from '../cells/absent-cells.js';
import { cellTypesOf } from '../cells/cell-types.js';
import type { Column } from '../../engine/merged/column.js';
import { JSON_TEXT } from '../../engine/merged/column-kinds.js';
import { Unreadable } from './input.js';

/** Whether JavaScript prints a number exactly like this. */
export const isPrintedNumber = (text: string): boolean =>
  String(Number(text)) === text && Number.isFinite(Number(text));

const LONG_DIGITS = /\d{16}/;
const TEXT_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|[-\d][-+.\deE]*/g;

/** Replaces each integer in a JSON text that `JSON.parse` would round. */
export const replacingLongIntegers = (json: string, replace: (digits: string) => string): string =>
  LONG_DIGITS.test(json)
    ? json.replace(TEXT_OR_NUMBER, (token) =>
        /^-?\d{16,}$/.test(token) && !isPrintedNumber(token) ? replace(token) : token,
      )
    : json;

export const roundedIn = ({ name }: Column): Unreadable =>
  new Unreadable(`${name} has an integer that a number would round: put it in quotes`);

/** Reads the text that SQLite or a CSV file has for a column of lists or objects. */
export function valueOfJson(column: Column, text: string): unknown {
  const value = jsonIn(text);
  if (value === undefined) return new Unreadable(`${column.name} must be JSON, not ${show(text)}`);
  return replacingLongIntegers(text, () => '') === text ? value : roundedIn(column);
}

/** Returns the value for `column`, which its schema has yet to check. */
export function converted(column: Column, value: unknown): unknown {
  if (value === null) return column.isNullable || !hasDefault(column) ? null : undefined;
  if (value instanceof Uint8Array) return textOfBlob(column, value);
  if (typeof value === 'bigint') return valueOfLongInteger(column, value);
  const other = inTypeOf(column, value);
  // A schema with a transform may expect the value as the file has it.
  return other === value || accepts(column.schema, other) ? other : value;
}

/** A function of the schema may throw. */
export const accepts = (schema: Column['schema'], value: unknown): boolean =>
  orElse(() => schema.safeParse(value).success, false);

const optional = new WeakMap<Column, boolean>();

/** A schema that only converts a missing value, as to the word "undefined", has no default. */
export function hasDefault(column: Column): boolean {
  if (!optional.has(column)) optional.set(column, isOptional(column.schema));
  return optional.get(column) === true;
}

function inTypeOf({ type, isText, jsonTypes }: Column, value: unknown): unknown {
  if (isText) return typeof value === 'number' ? String(value) : value;
  if (type === JSON_TEXT) return value;
  if (jsonTypes.length === 1 && jsonTypes[0] === 'boolean')
    return value === 0 || value === 1 ? value === 1 : value;
  return typeof value === 'string' && isPrintedNumber(value) ? Number(value) : value;
}

function valueOfLongInteger({ name, type, isText }: Column, value: bigint): unknown {
  if (isText) return String(value);
  if (type === 'REAL' && BigInt(Number(value)) === value) return Number(value);
  return new Unreadable(
    `${name} is ${value}, which a number would round: declare it as z.string()`,
  );
}

const ENCODINGS = ['base64', 'base64url', 'hex'] as const;

/** No column holds bytes, so the schema must name their encoding. */
function textOfBlob({ name, schema }: Column, bytes: Uint8Array): string | Unreadable {
  const formats = cellTypesOf(schema).map((type) => Reflect.get(type.schema, 'format') as unknown);
  const encoding = ENCODINGS.find((each) => formats.includes(each));
  return encoding === undefined
    ? new Unreadable(`${name} is a BLOB: declare it as z.base64() or z.hex()`)
    : Buffer.from(bytes).toString(encoding);
}

/** A column's schema keeps no state, so it can be tried without a value. */
export const isOptional = (schema: Column['schema']): boolean =>
  mayBeAbsent(schema) &&
  (!isPreprocessed(schema) ||
    orElse(() => !isMadeFromWord(schema, schema.parse(undefined)), false));
