/** Maps a zod schema to a column of a merged table: its SQL declaration, and the values that it stores. */

import { z } from 'zod';
import { assert, InvariantError } from '../../base/assert.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { generatesValues } from '../contract/generated-values.js';
import { placeOf, show } from '../../base/text/phrases.js';
import { schemasIn } from '../contract/schema-parts.js';
import { usesTimeOrChance } from '../environment/update-time.js';
import { COPIES_MARK, FILE_MARK } from '../../base/file-reference.js';

type Shape = z.core.JSONSchema.JSONSchema;

const JSON_TEXT = 'JSON TEXT';

const SQL_TYPES: Readonly<Record<string, string>> = {
  string: 'TEXT',
  integer: 'INTEGER',
  boolean: 'INTEGER',
  number: 'REAL',
  array: JSON_TEXT,
  object: JSON_TEXT,
};

export class Column {
  readonly name: string;
  /** The SQL type. */
  readonly type: string;
  /** The JSON types of its values, without null. */
  readonly kinds: readonly string[];
  readonly declaration: string;
  readonly isNullable: boolean;
  /** Whether every row must give a text, number or boolean for this column. */
  readonly canBeKey: boolean;
  /** The default uses the clock or `Math.random`, so each write computes it, and SQLite does not know it. */
  readonly hasComputedDefault: boolean;
  /** The value of an omitted column. Undefined if the column is required or its default is computed. */
  readonly constantDefault: SqlValue | undefined;
  /**
   * What a stored write means if it lacks this column; undefined if that is impossible. SQL does not declare a default of null,
   * so a later build may have lost that default.
   */
  readonly valueIfUnwritten: SqlValue | undefined;
  /** Whether the schema lists all its values, as a boolean or an enum does. */
  readonly isChoice: boolean;
  /** The JSON Schema of a column of objects or lists. Null for other columns. */
  readonly objectShape: object | null;
  readonly isFile: boolean;
  /** Whether a reference that is copied into this file column brings its bytes. */
  readonly acceptsCopies: boolean;
  readonly #title: string;
  readonly #schema: z.ZodType;

  /** Throws InvariantError if SQLite has no type for the schema's values. */
  constructor(table: string, name: string, schema: z.ZodType) {
    this.name = name;
    this.#title = `${table}.${name}`;
    this.#schema = schema;
    assert(schema instanceof z.ZodType, `${this.#title} must be a zod schema, such as z.string()`);
    const shape = z.toJSONSchema(schema, { unrepresentable: 'any' });
    const kinds = kindsOf(shape);
    this.isChoice = isChoice(shape);
    this.kinds = [...new Set(kinds)].filter((kind) => kind !== 'null');
    const [type, ...others] = new Set(this.kinds.map((kind) => SQL_TYPES[kind]));
    assert(
      type !== undefined && others.length === 0,
      `${this.#title} must have one type: text, number, boolean, array or object; store a date as a number`,
    );
    this.type = type;
    this.objectShape = type === JSON_TEXT ? shape : null;
    const hasMark = (mark: string): boolean =>
      JSON.stringify(this.objectShape).includes(`"${mark}":true`);
    this.isFile = hasMark(FILE_MARK);
    this.acceptsCopies = hasMark(COPIES_MARK);
    assert(
      !this.isFile || isFileOrNull(shape),
      `${this.#title} has a file inside a list or an object: give each file its own column or row`,
    );
    assert(
      ![...schemasIn(schema).keys()].some(generatesValues),
      `the default of ${this.#title} would differ between replicas: write () => Date.now() or () => Math.random(), ` +
        'use the id from the context of apply, or move the default into args',
    );
    const omitted = (): SqlValue | undefined => {
      const { success, data } = schema.safeParse(undefined);
      return success ? this.#stored(data) : undefined;
    };
    const sample = omitted();
    this.hasComputedDefault = sample !== undefined && usesTimeOrChance(omitted);
    this.constantDefault = this.hasComputedDefault ? undefined : sample;
    const isNullable = kinds.includes('null') || this.constantDefault === null;
    this.isNullable = isNullable;
    this.valueIfUnwritten = this.constantDefault ?? (isNullable ? null : undefined);
    this.canBeKey = !isNullable && sample === undefined && type !== JSON_TEXT;
    this.declaration = `"${name}" ${type}${isNullable ? '' : ' NOT NULL'}${defaultClause(this.constantDefault)}`;
  }

  get isText(): boolean {
    return this.type === 'TEXT';
  }

  /** Validates a value and returns it as SQLite stores it. Throws InvariantError. */
  parse(value: unknown): SqlValue {
    if (value === undefined && this.constantDefault !== undefined) return this.constantDefault;
    const { success, data, error } = this.#schema.safeParse(value);
    if (success) return this.#stored(data);
    const { message, path = [] } = error.issues[0] ?? {};
    const failure = new InvariantError(`${this.#title} cannot be ${show(value)}: ${message}`);
    // Replicas store the message of a failed update, so the path is only a hint.
    throw path.length === 0
      ? failure
      : Object.assign(failure, { hint: `at ${placeOf([this.name, ...path])}` });
  }

  #stored(value: unknown): SqlValue {
    if (value === null || value === undefined) return null;
    if (this.type === JSON_TEXT) return JSON.stringify(value);
    // SQLite returns half a surrogate pair changed, so a remembered patch would differ from one that ran at once.
    return typeof value === 'string' ? value.toWellFormed() : Number(value);
  }
}

function kindsOf({ type, anyOf, oneOf }: Shape): string[] {
  return (anyOf ?? oneOf)?.flatMap(kindsOf) ?? [type ?? 'any'].flat();
}

const isFileOrNull = ({ anyOf, type, properties = {} }: Shape): boolean =>
  anyOf?.every(isFileOrNull) ?? (type === 'null' || FILE_MARK in Object(properties['hash']));

const isChoice = (shape: Shape): boolean =>
  (shape.anyOf ?? shape.oneOf)?.every(isChoice) ??
  ('enum' in shape ||
    'const' in shape ||
    kindsOf(shape).every((kind) => kind === 'boolean' || kind === 'null'));

function defaultClause(value: SqlValue | undefined): string {
  if (typeof value === 'number') return ` DEFAULT ${value}`;
  return typeof value === 'string' ? ` DEFAULT '${value.replaceAll("'", "''")}'` : '';
}
