/** Turns the JSON Schema of an argument into the field of a form, and the field's input into the argument. */

import { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { placeOf } from '../../base/text/phrases.js';
import { readJson } from '../../platform/runtime/read-json.js';

export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly title?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly examples?: readonly unknown[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly format?: string;
  readonly pattern?: string;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly exclusiveMinimum?: number;
  readonly exclusiveMaximum?: number;
  readonly multipleOf?: number;
  readonly items?: Schema;
  readonly prefixItems?: readonly Schema[];
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

/** The targets of references, by the last part of the reference. */
export type Definitions = Readonly<Record<string, Schema>>;

export type Field = {
  readonly schema: Schema;
  readonly isRequired: boolean;
  readonly isNullable: boolean;
} & Kind;

/** The inner fields are functions, because a schema may be recursive. */
type Kind =
  | { readonly kind: 'text' | 'date' | 'moment' | 'number' | 'checkbox' | 'json' }
  | { readonly kind: 'choice'; readonly choices: readonly unknown[] }
  | { readonly kind: 'list'; readonly item: () => Field }
  | { readonly kind: 'object' | 'tuple' | 'variants'; readonly parts: () => Part[] };

export type Part = readonly [name: string, field: Field];

/**
 * What the user has entered; undefined leaves the field out. A choice or checkbox holds JSON text. An object holds its
 * parts in order, and variants hold the chosen index and that variant's input.
 */
export type Input = string | null | undefined | readonly Input[];

export type Path = readonly (string | number)[];

export function fieldOf(given: Schema, definitions: Definitions, isRequired = true): Field {
  const resolved = ({ $ref, ...own }: Schema): Schema => ({
    ...definitions[$ref?.split('/').at(-1) ?? ''],
    ...own,
  });
  const { anyOf, oneOf, ...whole } = resolved(given);
  const types = typeof whole.type === 'object' ? whole.type.map((type) => ({ type })) : undefined;
  const all = (anyOf ?? oneOf ?? types ?? [whole]).map(resolved);
  const alternatives = all.filter(({ type }) => type !== 'null');
  const isNullable = alternatives.length < all.length;
  const schema: Schema = alternatives.length === 1 ? { ...whole, ...alternatives[0] } : whole;
  if ((schema.anyOf ?? schema.oneOf) !== undefined)
    return { ...fieldOf(schema, definitions, isRequired), isNullable };
  const common = { schema, isRequired, isNullable };
  if (
    schema.type === 'boolean' &&
    schema.const === undefined &&
    !isNullable &&
    (isRequired || 'default' in schema)
  )
    return { ...common, kind: 'checkbox' };
  const choices = all.map(choicesOf);
  if (choices.every((each) => each !== undefined))
    return { ...common, isNullable: false, kind: 'choice', choices: choices.flat() };
  if (alternatives.length === 1) return { ...common, ...kindOf(schema, definitions) };
  // `z.json()` allows any value, which is quicker to type than to assemble.
  if (alternatives.some((each) => kindOf(each, definitions).kind === 'json'))
    return { ...common, isNullable: false, kind: 'json' };
  const parts = (): Part[] =>
    alternatives.map((each) => [nameOfVariant(each), fieldOf(each, definitions)]);
  return { ...common, kind: 'variants', parts };
}

function choicesOf(schema: Schema): readonly unknown[] | undefined {
  if (schema.const !== undefined) return [schema.const];
  if (schema.type === 'null') return [null];
  return schema.enum ?? (schema.type === 'boolean' ? [true, false] : undefined);
}

function kindOf(
  { type, format, items, prefixItems, properties, required = [] }: Schema,
  definitions: Definitions,
): Kind {
  if (type === 'string')
    return { kind: format === 'date' ? 'date' : format === 'date-time' ? 'moment' : 'text' };
  if (type === 'number' || type === 'integer') return { kind: 'number' };
  if (type === 'boolean') return { kind: 'checkbox' };
  if (prefixItems !== undefined)
    return {
      kind: 'tuple',
      parts: () => prefixItems.map((each, at) => [`${at}`, fieldOf(each, definitions)]),
    };
  if (type === 'array') return { kind: 'list', item: () => fieldOf(items ?? {}, definitions) };
  if (properties === undefined) return { kind: 'json' };
  const parts = (): Part[] =>
    Object.entries(properties).map(([name, each]) => [
      name,
      fieldOf(each, definitions, required.includes(name)),
    ]);
  return { kind: 'object', parts };
}

export const valueText = (value: unknown): string =>
  typeof value === 'string' ? value : JSON.stringify(value);

function nameOfVariant({ title, type, format, properties }: Schema): string {
  if (properties === undefined) return title ?? format ?? String(type);
  const tag = Object.values(properties).find((each) => each.const !== undefined);
  return title ?? (tag === undefined ? Object.keys(properties).join(', ') : valueText(tag.const));
}

/** Returns undefined for a field that is left out. Throws HearsayError INVALID for malformed JSON. The service judges the rest. */
export function valueOf(field: Field, input: Input, path: Path): unknown {
  if (input === null || input === undefined) return input;
  if (typeof input === 'string') return typedValue(field, input, path);
  if (field.kind === 'list')
    return input.map((each, at) => valueOf(field.item(), each, [...path, at]) ?? null);
  const parts = 'parts' in field ? field.parts() : [];
  if (field.kind === 'variants')
    return valueOf((parts[Number(input[0])] as Part)[1], input[1], path);
  if (field.kind === 'tuple')
    return parts.map(([, part], at) => valueOf(part, input[at], [...path, at]) ?? null);
  const entries = parts.map(([name, part], at) => [
    name,
    valueOf(part, input[at], [...path, name]),
  ]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** Whether the browser's field for a date, or for a date and time, can show this text. Otherwise it would look empty. */
export function fitsPicker({ kind }: Field, text: string): boolean {
  const form =
    kind === 'date' ? /^\d{4}-\d\d-\d\d$/ : /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{1,3})?)?$/;
  const day = new Date(kind === 'date' ? text : `${text}Z`).toJSON() as string | null;
  return form.test(text) && day?.slice(0, 10) === text.slice(0, 10);
}

/** The browser's field has no zone, and omits the digits that are 0. The schema may want a fixed number of digits. */
function momentOf({ pattern = '' }: Schema, text: string): string {
  const seconds = /T\d\d:\d\d$/.test(text) ? `${text}:00` : text;
  const fraction = seconds.includes('.') ? seconds : `${seconds}.`;
  const spellings = [seconds, ...[23, 26, 29].map((length) => fraction.padEnd(length, '0'))];
  const isValid = (each: string): boolean =>
    orElse(() => new RegExp(pattern).test(`${each}Z`), false);
  return `${spellings.find(isValid) ?? seconds}Z`;
}

function typedValue(field: Field, text: string, path: Path): unknown {
  const { kind, schema } = field;
  if (text === '') return kind === 'text' || kind === 'json' ? '' : undefined;
  if (kind === 'text' || kind === 'date') return text;
  if (kind === 'moment') return fitsPicker(field, text) ? momentOf(schema, text) : text;
  const reading = readJson(text);
  if (reading.kind !== 'mistake') return reading.kind === 'value' ? reading.value : text;
  const message = reading.problem;
  throw new HearsayError('INVALID', `${placeOf(path)} ${message}`, { issues: [{ path, message }] });
}
