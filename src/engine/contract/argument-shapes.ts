/** Describes in words what an argument's JSON Schema allows. */

import { z } from 'zod';
import { type ArgumentDescription, descriptionText } from '../../base/operation-description.js';
import type { Json } from './contract.js';
import { hasVaryingDefault } from './generated-values.js';
import { counted } from '../../base/text/phrases.js';

/** The part of JSON Schema that is looked at here. */
export interface Shape {
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly const?: Json;
  readonly anyOf?: readonly Shape[];
  readonly oneOf?: readonly Shape[];
  readonly description?: string;
  readonly title?: string;
  readonly default?: Json;
  readonly enum?: readonly Json[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly exclusiveMinimum?: number;
  readonly exclusiveMaximum?: number;
  readonly multipleOf?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly items?: Shape;
  readonly required?: readonly string[];
}

/** Returns the shape of a schema's input, before defaults apply. */
export function shapeOf(schema: z.ZodType): Shape {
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
    type: descriptionText(describedRule(shape) ?? allowedBy(shape)),
    required: object.required?.includes(name) ?? false,
    ...(shape.default === undefined ? {} : { default: shape.default }),
    about: descriptionText(
      shape.title ?? (describedRule(shape) === undefined ? shape.description : ''),
    ),
  }));
}

/** The shape at a path inside another, as far as it is known. */
export function shapeAt(shape: Shape | undefined, path: readonly PropertyKey[]): Shape | undefined {
  const [key, ...rest] = path;
  if (shape === undefined || key === undefined) return shape;
  const alternatives = shape.anyOf ?? shape.oneOf;
  if (alternatives === undefined)
    return shapeAt(typeof key === 'number' ? shape.items : shape.properties?.[String(key)], rest);
  const anyOf = alternatives.flatMap((each) => shapeAt(each, path) ?? []);
  return anyOf.length > 1 ? { anyOf } : anyOf[0];
}

/** A description completes "must be …", unless it begins like a sentence. Then it says what the argument is for. */
export const describedRule = (shape: Shape | undefined): string | undefined =>
  /^\p{Lu}[\p{Ll} ]/u.test(shape?.description ?? '') ? undefined : shape?.description;

const DATE_TIME = 'a date and time such as 2030-12-31T18:30:00Z';
const URL_WORDS = 'a URL such as https://example.com';

/** By the names of both zod and JSON Schema. */
const FORMATS: ReadonlyMap<string | undefined, string> = new Map(
  Object.entries({
    email: 'an e-mail address',
    url: URL_WORDS,
    uri: URL_WORDS,
    uuid: 'a UUID',
    guid: 'a UUID',
    date: 'a date as YYYY-MM-DD',
    time: 'a time such as 18:30:00',
    'date-time': DATE_TIME,
    duration: 'a duration such as PT90M',
    ipv4: 'an IPv4 address',
    ipv6: 'an IPv6 address',
    hostname: 'a host name',
    e164: 'a phone number such as +441632960000',
    lowercase: 'text in lower case',
    uppercase: 'text in upper case',
  }),
);

export const formatWords = (format: string | undefined): string | undefined => FORMATS.get(format);

/** Gives an example with the precision that the schema demands. `pattern` is that of a zod issue, between slashes. */
export function dateTimeWords(pattern = '//'): string {
  const fractions = Array.from({ length: 9 }, (_, n) => `:00.${'0'.repeat(n + 1)}`);
  const allowed = new RegExp(pattern.slice(1, pattern.lastIndexOf('/')));
  const example = [':00', '', ...fractions]
    .map((seconds) => `2030-12-31T18:30${seconds}Z`)
    .find((each) => allowed.test(each));
  return example === undefined ? DATE_TIME : `a date and time such as ${example}`;
}

export const oneOfWords = (values: readonly unknown[]): string =>
  values
    .map((value) => (typeof value === 'string' ? JSON.stringify(value) : String(value)))
    .join(' or ');

/** Returns text that completes "must be …". */
export function allowedBy(shape: Shape): string {
  if (shape.const !== undefined || shape.enum !== undefined)
    return oneOfWords(shape.enum ?? [shape.const]);
  const alternatives =
    typeof shape.type === 'object'
      ? shape.type.map((type) => ({ ...shape, type }))
      : (shape.anyOf ?? shape.oneOf);
  if (alternatives !== undefined) return [...new Set(alternatives.map(allowedBy))].join(' or ');
  switch (shape.type) {
    case 'string':
      return formatWords(shape.format) ?? `text${lengthOf(shape)}`;
    case 'number':
      return `a number${boundsOf(shape)}`;
    case 'integer':
      return `a whole number${boundsOf(shape)}`;
    case 'null':
      return 'null';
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

function lengthOf({ minLength, maxLength }: Shape): string {
  if (maxLength === undefined)
    return minLength ? ` of at least ${counted(minLength, 'character')}` : '';
  return minLength === maxLength
    ? ` of exactly ${counted(maxLength, 'character')}`
    : `${rangeOf(minLength, maxLength)} characters`;
}

function boundsOf({ minimum, maximum, exclusiveMinimum, exclusiveMaximum }: Shape): string {
  const above = exclusiveMinimum === undefined ? '' : ` above ${exclusiveMinimum}`;
  const below = exclusiveMaximum === undefined ? '' : ` below ${exclusiveMaximum}`;
  return above + rangeOf(minimum, maximum) + below;
}

function rangeOf(least: number | undefined, most: number | undefined): string {
  const above = least === undefined || least <= Number.MIN_SAFE_INTEGER ? '' : ` from ${least}`;
  const below = most === undefined || most >= Number.MAX_SAFE_INTEGER ? '' : ` up to ${most}`;
  return above + below;
}
