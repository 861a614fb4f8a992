/** Suggests the input with which the page's form starts, so that a first request works without typing. */

import { jsonIn, orElse } from '../../base/or-else.js';
import { readJson } from '../../platform/runtime/read-json.js';
import type { Row } from './cells.js';
import { type Field, type Input, type Part, type Schema, valueOf, valueText } from './fields.js';

/** The examples of the built-in services, by argument. The page asks the film service for its first film. */
const BUILT_IN: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  movies: { rating: 4.5, tag: 'classic', title: 'story' },
  kv: { key: 'greeting', value: 'hello', expected: 'hello', amount: 1 },
  hungry: { items: [{ item: 'charred-leeks', quantity: 1 }], delivery: 'collect' },
};

/** By format. A text with another format gets the first of these that matches its pattern. */
const TEXTS: ReadonlyMap<string | undefined, string> = new Map([
  ['email', 'ann@example.com'],
  ['uri', 'https://example.com'],
  ['uuid', '3f2b8c1e-5d47-4a96-8b0e-7c1d2e9f6a54'],
  ['time', '18:30:00'],
  ['duration', 'PT90M'],
  ['hostname', 'example.com'],
  ['ipv4', '192.0.2.1'],
  ['ipv6', '2001:db8::1'],
  ['e164', '+441632960000'],
  ['base64', 'aGVsbG8='],
  ['ulid', '01ARZ3NDEKTSV4RRFFQ69G5FAV'],
  ['nanoid', 'V1StGXR8_Z5jdHi6B-myT'],
]);

/** Below this depth, lists are empty and nullable fields are null. At twice the depth, every recursion ends. */
const FULL_DEPTH = 3;

export const isDemo = (service: string): boolean => Object.hasOwn(BUILT_IN, service);

export function exampleOf(service: string, [name, field]: Part): Input {
  const [, known] = Object.entries(BUILT_IN[service] ?? {}).find(([key]) => key === name) ?? [];
  return known === undefined ? firstInputOf(field, 0) : inputOf(field, known);
}

const firstInputOf = (field: Field, depth: number): Input =>
  field.isRequired ? filledInputOf(field, depth) : undefined;

/** Returns an example even for an optional field. A text is empty if no valid text follows from the schema. */
export function filledInputOf(field: Field, depth = 0): Input {
  const { schema } = field;
  const given = schema.examples?.[0] ?? schema.default;
  if (given != null) return inputOf(field, given);
  if (field.isNullable && depth >= FULL_DEPTH) return null;
  if (depth >= 2 * FULL_DEPTH) return undefined;
  switch (field.kind) {
    case 'text':
      return textFor(schema);
    case 'date':
      return new Date().toISOString().slice(0, 10);
    case 'moment':
      return new Date().toISOString().slice(0, 16);
    case 'number':
      return numberFor(schema);
    case 'checkbox':
      return 'false';
    case 'choice':
      return JSON.stringify(field.choices[0]);
    case 'json':
      return schema.type === 'object' ? '{}' : '';
    case 'list': {
      const { minItems = 0, maxItems = 1 } = schema;
      const length = Math.max(minItems, Math.min(maxItems, Number(depth < FULL_DEPTH)));
      return Array.from({ length }, () => filledInputOf(field.item(), depth + 1));
    }
    case 'variants':
      return ['0', filledInputOf((field.parts()[0] as Part)[1], depth + 1)];
    default:
      return field.parts().map(([, part]) => firstInputOf(part, depth + 1));
  }
}

/** Returns the input from which the form makes this value. */
export function inputOf(field: Field, value: unknown): Input {
  if (value === undefined) return undefined;
  // SQLite stores a boolean as a number, and an omitted value as null.
  if (field.schema.type === 'boolean' && (value === 0 || value === 1)) return String(value === 1);
  if (field.kind === 'choice') return fits(field, value) ? JSON.stringify(value) : undefined;
  if (value === null) return field.isNullable || field.kind === 'json' ? null : undefined;
  if (field.kind === 'variants') {
    const variants = field.parts().map(([, variant]) => variant);
    const at = Math.max(
      0,
      variants.findIndex((variant) => fits(variant, value)),
    );
    return [String(at), inputOf(variants[at] as Field, value)];
  }
  // A query in SQL returns a list or an object as text.
  const whole = typeof value === 'string' ? (jsonIn(value) ?? value) : value;
  if (field.kind === 'list') return [whole].flat().map((each) => inputOf(field.item(), each));
  if ('parts' in field)
    return field.parts().map(([name, part]) => inputOf(part, (whole as Row)[name]));
  const text = valueText(value);
  if (field.kind === 'moment') {
    // A time with an offset, or with more digits than the browser's field has, stays a text.
    const local = text.replace(/Z$/, '');
    return valueOf(field, local, []) === text ? local : text;
  }
  if (field.kind !== 'json' || field.schema.type === 'object') return text;
  return orElse(() => readJson(text).kind === 'text', false) ? text : JSON.stringify(value);
}

/** Whether the field can hold the whole value. */
function fits(field: Field, value: unknown): boolean {
  if (value === undefined) return !field.isRequired;
  if (field.kind === 'choice') return field.choices.includes(value);
  if (field.kind === 'json') return true;
  if (value === null) return field.isNullable;
  switch (field.kind) {
    case 'variants':
      return field.parts().some(([, variant]) => fits(variant, value));
    case 'list':
      return Array.isArray(value) && value.every((each) => fits(field.item(), each));
    case 'object':
    case 'tuple': {
      const parts = new Map(field.parts());
      return (
        typeof value === 'object' &&
        Object.keys(value).every((name) => parts.has(name)) &&
        [...parts].every(([name, part]) => fits(part, (value as Row)[name]))
      );
    }
    case 'number':
      return typeof value === 'number';
    case 'checkbox':
      return typeof value === 'boolean';
    default:
      return typeof value === 'string';
  }
}

function textFor({
  format,
  pattern,
  description = '',
  minLength = 0,
  maxLength = Infinity,
}: Schema): string {
  // A description in lower case states a rule, which the JSON Schema may lack.
  if ((format ?? pattern) === undefined && /^\P{Lu}/u.test(description)) return '';
  const sized = ['hello', 'HELLO', '12345'].map((text) =>
    text.padEnd(minLength, text).slice(0, maxLength),
  );
  const isValid = (text: string): boolean =>
    text.length >= minLength &&
    text.length <= maxLength &&
    orElse(() => new RegExp(pattern ?? '').test(text), false);
  const known = TEXTS.get(format);
  if (known === undefined && format !== undefined && pattern === undefined) return '';
  return (known === undefined ? [...sized, ...TEXTS.values()] : [known]).find(isValid) ?? '';
}

function numberFor(schema: Schema): string {
  const {
    minimum = -Infinity,
    maximum = Infinity,
    exclusiveMinimum = -Infinity,
    exclusiveMaximum = Infinity,
  } = schema;
  const [low, high] = [Math.max(minimum, exclusiveMinimum), Math.min(maximum, exclusiveMaximum)];
  const step = schema.multipleOf ?? 1;
  const nearest = Math.round(Math.min(Math.max(1, low), high) / step);
  const candidates = [nearest, nearest + 1, nearest - 1].map((steps) =>
    Number((steps * step).toPrecision(15)),
  );
  const isValid = (value: number): boolean =>
    value >= low && value <= high && value !== exclusiveMinimum && value !== exclusiveMaximum;
  return String([...candidates, (low + high) / 2].find(isValid) ?? '');
}
