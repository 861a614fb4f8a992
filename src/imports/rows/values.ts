/** Converts the typed values of SQLite and JSON to the types of a table's columns, if no information is lost. */

import { type Column, JSON_TEXT } from '../../engine/merged/index.js';
import { mayBeAbsent } from '../cells/absent-cells.js';
import { cellTypesOf } from '../cells/cell-types.js';
import { Unreadable } from '../cells/faults.js';
import { isPrintedNumber } from '../cells/json-values.js';
import { accepts } from '../cells/typed-column.js';

/** Returns the value for `column`, which its schema has yet to check. */
export function converted(column: Column, value: unknown): unknown {
  if (value === null) return column.isNullable || !hasDefault(column) ? null : undefined;
  if (value instanceof Uint8Array) return textOfBlob(column, value);
  if (typeof value === 'bigint') return valueOfLongInteger(column, value);
  const other = inTypeOf(column, value);
  // A schema with a transform may expect the value as the file has it.
  return other === value || accepts(column.schema, other) ? other : value;
}

const optional = new WeakMap<Column, boolean>();

/** A schema that only converts a missing value, as to the word "undefined", has no default. */
export function hasDefault(column: Column): boolean {
  if (!optional.has(column)) optional.set(column, mayBeAbsent(column.schema));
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
