/** Describes a column by its zod schema, and turns given values into stored values. */

import { z } from 'zod';
import { assert, InvariantError } from '../../base/assert.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { generatesValues } from '../contract/generated-values.js';
import { placeOf, show } from '../../base/text/phrases.js';
import { schemasIn } from '../contract/schema-parts.js';
import { usesTimeOrChance } from '../environment/update-time.js';
import { COPIES_MARK, FILE_MARK } from '../../base/file-reference.js';
import { type ColumnKind, JSON_TEXT } from './column-kinds.js';

type Shape = z.core.JSONSchema.JSONSchema;

const SQL_TYPES: Readonly<Record<string, string>> = {
  string: 'TEXT',
  integer: 'INTEGER',
  boolean: 'INTEGER',
  number: 'REAL',
  array: JSON_TEXT,
  object: JSON_TEXT,
};

export interface ColumnDescription {
  readonly name: string;
  /** Names the column through all migrations (rule N4). */
  readonly identity: string;
  readonly kind: ColumnKind;
  /** The SQL type. */
  readonly type: string;
  readonly isText: boolean;
  /** The JSON types of its values, without null. */
  readonly jsonTypes: readonly string[];
  readonly isNullable: boolean;
  /** The value of an omitted column. Undefined if the column is required or its default is computed. */
  readonly constantDefault: SqlValue | undefined;
  /** The default uses the clock or `Math.random`, so each write computes it, and SQLite does not know it. */
  readonly hasComputedDefault: boolean;
  /**
   * What a stored write means if it lacks this column; undefined if that is impossible. SQL does not declare a default of null,
   * so a later build may have lost that default.
   */
  readonly valueIfUnwritten: SqlValue | undefined;
  /** All stored values but null, if the schema lists them, as a boolean or an enum does. */
  readonly choices: readonly SqlValue[] | null;
  /** The JSON Schema of a column of objects or lists. Null for other columns. */
  readonly objectShape: object | null;
  readonly isFile: boolean;
  /** Whether a reference that is copied into this file column brings its bytes. */
  readonly acceptsCopies: boolean;
}

/** A column whose values a schema validates. */
export interface Column extends ColumnDescription {
  /** Validates a value and returns it as SQLite stores it. Throws InvariantError. */
  parse(value: unknown): SqlValue;
}

/** Returns what a schema says of its column. Throws InvariantError if SQLite has no type for the schema's values. */
export function describeValues(
  title: string,
  schema: z.ZodType,
): Omit<ColumnDescription, 'name' | 'identity' | 'kind'> {
  assert(schema instanceof z.ZodType, `${title} must be a zod schema, such as z.string()`);
  const shape = z.toJSONSchema(schema, { unrepresentable: 'any' });
  const allTypes = jsonTypesOf(shape);
  const jsonTypes = [...new Set(allTypes)].filter((each) => each !== 'null');
  const [type, ...others] = new Set(jsonTypes.map((each) => SQL_TYPES[each]));
  assert(
    type !== undefined && others.length === 0,
    `${title} must have one type: text, number, boolean, array or object; store a date as a number`,
  );
  const objectShape = type === JSON_TEXT ? shape : null;
  const hasMark = (mark: string): boolean => JSON.stringify(objectShape).includes(`"${mark}":true`);
  assert(
    !hasMark(FILE_MARK) || isFileOrNull(shape),
    `${title} has a file inside a list or an object: give each file its own column or row`,
  );
  assert(
    ![...schemasIn(schema).keys()].some(generatesValues),
    `the default of ${title} would differ between replicas: write () => Date.now() or () => Math.random(), ` +
      'use the id from the context of apply, or move the default into args',
  );
  const omitted = (): SqlValue | undefined => {
    const { success, data } = schema.safeParse(undefined);
    return success ? stored(type, data) : undefined;
  };
  const sample = omitted();
  const hasComputedDefault = sample !== undefined && usesTimeOrChance(omitted);
  const constantDefault = hasComputedDefault ? undefined : sample;
  const isNullable = allTypes.includes('null') || constantDefault === null;
  return {
    type,
    isText: type === 'TEXT',
    jsonTypes,
    isNullable,
    constantDefault,
    hasComputedDefault,
    valueIfUnwritten: constantDefault ?? (isNullable ? null : undefined),
    choices: choicesOf(shape)?.map((choice) => stored(type, choice)) ?? null,
    objectShape,
    isFile: hasMark(FILE_MARK),
    acceptsCopies: hasMark(COPIES_MARK),
  };
}

export function columnOf(table: string, description: ColumnDescription, schema: z.ZodType): Column {
  const { name, type, constantDefault } = description;
  function parse(value: unknown): SqlValue {
    if (value === undefined && constantDefault !== undefined) return constantDefault;
    const { success, data, error } = schema.safeParse(value);
    if (success) return stored(type, data);
    const { message, path = [] } = error.issues[0] ?? {};
    const failure = new InvariantError(`${table}.${name} cannot be ${show(value)}: ${message}`);
    // Replicas store the message of a failed update, so the path is only a hint.
    throw path.length === 0
      ? failure
      : Object.assign(failure, { hint: `at ${placeOf([name, ...path])}` });
  }
  return Object.assign({}, description, { parse });
}

function stored(type: string, value: unknown): SqlValue {
  if (value === null || value === undefined) return null;
  if (type === JSON_TEXT) return JSON.stringify(value);
  // SQLite returns half a surrogate pair changed, so a remembered patch would differ from one that ran at once.
  return typeof value === 'string' ? value.toWellFormed() : Number(value);
}

function jsonTypesOf({ type, anyOf, oneOf }: Shape): string[] {
  return (anyOf ?? oneOf)?.flatMap(jsonTypesOf) ?? [type ?? 'any'].flat();
}

const isFileOrNull = ({ anyOf, type, properties = {} }: Shape): boolean =>
  anyOf?.every(isFileOrNull) ?? (type === 'null' || FILE_MARK in Object(properties['hash']));

/** Returns all values but null, if the schema lists them. */
function choicesOf(shape: Shape): unknown[] | null {
  const branches = (shape.anyOf ?? shape.oneOf)?.map(choicesOf);
  if (branches !== undefined) return branches.includes(null) ? null : [...new Set(branches.flat())];
  const listed = 'const' in shape ? [shape.const] : shape.enum;
  if (listed !== undefined) return listed.filter((value) => value !== null);
  const types = jsonTypesOf(shape).filter((type) => type !== 'null');
  return types.every((type) => type === 'boolean') ? types.flatMap(() => [false, true]) : null;
}
