/**
 * Validates and describes an operation's arguments and user with their zod schemas. Every update passes through
 * here, so valid input costs only the compiled schema. Messages are built only on failure.
 */

import { z } from 'zod';
import { HearsayError } from '../../base/errors.js';
import { type ArgumentDescription, descriptionText } from '../../base/operation-description.js';
import type { Arguments, Json } from './contract.js';
import { failureText } from '../../base/text/failure-text.js';
import { hasVaryingDefault } from './generated-values.js';
import { placeOf, show, unknownArgument } from '../../base/text/phrases.js';

/** The part of a zod issue that messages are made from. */
type Issue = z.core.$ZodIssue;

/** zod's default message for a `refine`. */
const NO_MESSAGE = 'Invalid input';

const hasOwnMessage = ({ code, message }: Issue): boolean =>
  code === 'custom' && message !== NO_MESSAGE;

export class ArgumentCheck {
  readonly #operation: string;
  readonly #schema: z.ZodObject;
  #shape: Shape | null = null;

  constructor(operation: string, schema: z.ZodObject) {
    this.#operation = operation;
    this.#schema = schema.strict();
  }

  /** The arguments as JSON Schema, before defaults apply. Built on first use, since it is rarely needed. */
  get shape(): Shape {
    this.#shape ??= shapeOf(this.#schema);
    return this.#shape;
  }

  /** `shape`, typed as general JSON Schema. */
  get jsonSchema(): Readonly<Record<string, unknown>> {
    return { ...this.shape };
  }

  /** Returns the arguments with defaults applied. Throws HearsayError INVALID, naming each invalid argument. */
  parse(raw: unknown): Arguments {
    const result = safeParse(this.#schema, raw, this.#operation);
    if (result.success) return result.data;
    const problems = new Map<PropertyKey | undefined, string>();
    for (const issue of result.error.issues) {
      // Report only the first problem of each argument.
      if (!problems.has(issue.path[0])) problems.set(issue.path[0], this.#problem(issue, raw));
    }
    throw new HearsayError('INVALID', failureText([...problems.values()].join('; ')));
  }

  #problem(issue: Issue, raw: unknown): string {
    const came = valueAt(raw, issue.path);
    const shape = shapeAt(this.shape, issue.path);
    const place = placeOf(issue.path);
    if (issue.code === 'unrecognized_keys') {
      const taker = place === '' ? this.#operation : place;
      return unknownArgument(taker, issue.keys[0] ?? '', Object.keys(shape?.properties ?? {}));
    }
    if (hasOwnMessage(issue)) return place === '' ? issue.message : `${place} ${issue.message}`;
    if (place === '') {
      const rule = issue.code === 'invalid_type' ? 'be an object' : 'satisfy its schema';
      return `the arguments of ${this.#operation} must ${rule}, not ${show(raw)}`;
    }
    const allowed = shape === undefined ? issue.message : allowedBy(shape);
    if (came === undefined) return `${this.#operation} needs ${place}: ${allowed}`;
    // The value has the right type, so only a description could explain the failed `refine`.
    if (issue.code === 'custom' && shape?.description === undefined)
      return `${place} must satisfy its schema, not ${show(came)}`;
    return `${place} must be ${allowed}, not ${show(came)}`;
  }
}

/** Validates the user of a request. The empty string means no user. */
export class UserCheck {
  readonly #schema: z.ZodType<string> | undefined;

  constructor(schema: z.ZodType<string> | undefined) {
    this.#schema = schema;
  }

  /** Throws HearsayError INVALID if `user` is missing or invalid. */
  check(operation: string, user: string): void {
    if (user !== '') {
      const issue = this.#schema && safeParse(this.#schema, user, 'the user').error?.issues[0];
      if (issue === undefined) return;
      if (hasOwnMessage(issue) && this.#schema?.description === undefined)
        throw new HearsayError('INVALID', failureText(`the user ${issue.message}`));
    }
    const allowed = this.#schema === undefined ? 'any name' : allowedBy(shapeOf(this.#schema));
    throw new HearsayError(
      'INVALID',
      user === ''
        ? `${operation} needs a user: give one, ${allowed} (--user, ?user= over HTTP, or the option user of connect or openStore)`
        : `the user must be ${allowed}, not ${show(user)}`,
    );
  }
}

/** zod lets an error from a `refine` or `transform` through, which would end the process. */
function safeParse<Value>(
  schema: z.ZodType<Value>,
  raw: unknown,
  owner: string,
): z.ZodSafeParseResult<Value> {
  try {
    return schema.safeParse(raw);
  } catch (cause) {
    throw new HearsayError(
      'INVALID',
      `the schema of ${owner} threw on ${show(raw)}: ${failureText(cause)}`,
      { cause },
    );
  }
}

function valueAt(raw: unknown, path: readonly PropertyKey[]): unknown {
  let value = raw;
  for (const key of path) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = (value as Record<PropertyKey, unknown>)[key];
  }
  return value;
}

/** The part of JSON Schema that is looked at here. */
export interface Shape {
  readonly type?: string;
  readonly description?: string;
  readonly title?: string;
  readonly default?: Json;
  readonly enum?: readonly Json[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly multipleOf?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly items?: Shape;
  readonly required?: readonly string[];
}

/** Returns the shape of a schema's input, before defaults apply. */
function shapeOf(schema: z.ZodType): Shape {
  return z.toJSONSchema(schema, {
    io: 'input',
    unrepresentable: 'any',
    override({ zodSchema, jsonSchema }) {
      // A form or a generated client would send this one sample with every call.
      if (hasVaryingDefault(zodSchema)) delete jsonSchema.default;
    },
  }) as Shape;
}

/** The arguments that an object schema takes, in its order. */
export function describeArguments(object: Shape): ArgumentDescription[] {
  return Object.entries(object.properties ?? {}).map(([name, shape]) => ({
    name,
    reads: readingOf(shape),
    type: descriptionText(allowedBy(shape)),
    required: object.required?.includes(name) ?? false,
    ...(shape.default === undefined ? {} : { default: shape.default }),
    about: descriptionText(shape.title),
  }));
}

/** The shape at a path inside another, as far as it is known. */
function shapeAt(shape: Shape, path: readonly PropertyKey[]): Shape | undefined {
  let found: Shape | undefined = shape;
  for (const key of path) {
    found = typeof key === 'number' ? found?.items : found?.properties?.[String(key)];
  }
  return found;
}

/** Returns text that completes "must be …", preferring the shape's own description. */
function allowedBy(shape: Shape): string {
  if (shape.description !== undefined) return shape.description;
  if (shape.enum !== undefined)
    return shape.enum.map((value) => JSON.stringify(value)).join(' or ');
  switch (shape.type) {
    case 'string':
      return `text${rangeOf(shape.minLength, shape.maxLength)}${shape.maxLength === undefined ? '' : ' characters'}`;
    case 'number':
      return `a number${rangeOf(shape.minimum, shape.maximum)}`;
    case 'integer':
      return `a whole number${rangeOf(shape.minimum, shape.maximum)}`;
    case 'boolean':
      return 'true or false';
    case 'array':
      return 'a list';
    case 'object':
      return 'an object';
    default:
      return 'a JSON value';
  }
}

function readingOf(shape: Shape): ArgumentDescription['reads'] {
  if (shape.type === 'string') return 'string';
  // A schema that says nothing of the type takes any value: text needs no quotes.
  return shape.type === undefined && shape.enum === undefined ? 'text-or-json' : 'json';
}

function rangeOf(least: number | undefined, most: number | undefined): string {
  const above = least === undefined || least <= Number.MIN_SAFE_INTEGER ? '' : ` from ${least}`;
  const below = most === undefined || most >= Number.MAX_SAFE_INTEGER ? '' : ` up to ${most}`;
  return above + below;
}
