/**
 * Compares two versions of an operation's arguments by their JSON Schemas. A schema cannot show a `refine`, a
 * transform or the flags of a pattern. So a constraint that both versions have never counts against a value.
 */

import * as z from 'zod';
import { orElse } from '../../../base/or-else.js';

/** The keywords of JSON Schema that zod writes and that constrain a value. */
export interface Schema {
  readonly type?: string | readonly string[] | undefined;
  readonly enum?: readonly unknown[] | undefined;
  readonly const?: unknown;
  readonly minimum?: number | undefined;
  readonly maximum?: number | undefined;
  readonly exclusiveMinimum?: number | undefined;
  readonly exclusiveMaximum?: number | undefined;
  readonly multipleOf?: number | undefined;
  readonly minLength?: number | undefined;
  readonly maxLength?: number | undefined;
  readonly minItems?: number | undefined;
  readonly maxItems?: number | undefined;
  readonly pattern?: string | undefined;
  readonly format?: string | undefined;
  readonly prefixItems?: readonly Schema[] | undefined;
  readonly items?: Schema | undefined;
  readonly properties?: Readonly<Record<string, Schema>> | undefined;
  readonly required?: readonly string[] | undefined;
  /** Absent beside `properties` if the object rejects or drops other keys. */
  readonly additionalProperties?: Schema | undefined;
  readonly propertyNames?: Schema | undefined;
  readonly anyOf?: readonly Schema[] | undefined;
  readonly oneOf?: readonly Schema[] | undefined;
  readonly allOf?: readonly Schema[] | undefined;
  readonly $ref?: string | undefined;
  readonly $defs?: Readonly<Record<string, Schema>> | undefined;
}

const keyword = <Value>(type: z.ZodType<Value>): z.ZodType<Value | undefined> =>
  type.optional().catch(undefined);

/** Drops all other keywords. Help texts do not matter, and a default may differ in every process. */
export const SCHEMA: z.ZodType<Schema> = z.lazy(() => {
  const [number, text, schema] = [keyword(z.number()), keyword(z.string()), keyword(SCHEMA)];
  const [list, map] = [keyword(z.array(SCHEMA)), keyword(z.record(z.string(), SCHEMA))];
  return z.object({
    type: keyword(z.union([z.string(), z.array(z.string())])),
    ...{ enum: keyword(z.array(z.unknown())), const: z.unknown().optional() },
    ...{ minimum: number, maximum: number, exclusiveMinimum: number, exclusiveMaximum: number },
    ...{ multipleOf: number, minLength: number, maxLength: number, pattern: text, format: text },
    ...{ minItems: number, maxItems: number, prefixItems: list, items: schema },
    ...{ properties: map, required: keyword(z.array(z.string())) },
    ...{ additionalProperties: schema, propertyNames: schema },
    ...{ anyOf: list, oneOf: list, allOf: list, $ref: text, $defs: map },
  });
});

interface Violation {
  /** The place in the arguments, such as `items[0].size`. */
  readonly path: string;
  readonly keyword: keyof Schema;
  readonly constraint: unknown;
}

/** Names the part of `args` that `reference` accepts and `target` does not; null if there is none. */
export function misfit(target: Schema, reference: Schema, args: unknown): string | null {
  const found = violations(target, args, '', target);
  if (found.length === 0) return null;
  const shared = violations(reference, args, '', reference).map((each) => JSON.stringify(each));
  for (const violation of found) {
    const index = shared.indexOf(JSON.stringify(violation));
    if (index < 0) return describe(violation);
    shared.splice(index, 1);
  }
  return null;
}

function describe({ path, keyword }: Violation): string {
  if (keyword === 'properties') return `the argument ${path}`;
  return keyword === 'required' ? `no ${path}` : `this value of ${path || 'the arguments'}`;
}

const ownOf = <Value>(map: Readonly<Record<string, Value>> | undefined, key: string) =>
  map !== undefined && Object.hasOwn(map, key) ? map[key] : undefined;

const pathTo = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

/** `followed` holds the references that led to this schema without entering the value, so that a cycle ends. */
function violations(
  schema: Schema,
  value: unknown,
  path: string,
  root: Schema,
  followed: readonly string[] = [],
): Violation[] {
  const { $ref, allOf = [], anyOf = schema.oneOf ?? [] } = schema;
  const against = (other: Schema): Violation[] => violations(other, value, path, root, followed);
  const found = [
    ...brokenKeywords(schema, value).map((keyword) => ({
      path,
      keyword,
      constraint: schema[keyword],
    })),
    ...violationsInside(schema, value, path, root),
    ...allOf.flatMap(against),
    ...(anyOf.map(against).sort((one, other) => weightOf(one) - weightOf(other))[0] ?? []),
  ];
  if ($ref === undefined || followed.includes($ref)) return found;
  const named = $ref === '#' ? root : (ownOf(root.$defs, $ref.replace('#/$defs/', '')) ?? {});
  return [...found, ...violations(named, value, path, root, [...followed, $ref])];
}

/** Ranks the branches of a union. Another type or discriminator means that the branch is not the intended one. */
const WEIGHTS: Partial<Record<keyof Schema, number>> = { type: 1000, const: 1000, format: 0.001 };

const weightOf = (found: readonly Violation[]): number =>
  found.reduce((sum, { keyword }) => sum + (WEIGHTS[keyword] ?? 1), 0);

function violationsInside(schema: Schema, value: unknown, path: string, root: Schema): Violation[] {
  if (Array.isArray(value)) {
    return value.flatMap((item, index) => {
      const inner = schema.prefixItems?.[index] ?? schema.items;
      return inner === undefined ? [] : violations(inner, item, `${path}[${index}]`, root);
    });
  }
  if (typeof value !== 'object' || value === null) return [];
  const { properties, additionalProperties, propertyNames, required = [] } = schema;
  const given = new Map(Object.entries(value).filter(([, item]) => item !== undefined));
  const found = required
    .filter((key) => !given.has(key))
    .map((key): Violation => ({ path: pathTo(path, key), keyword: 'required', constraint: null }));
  for (const [key, item] of given) {
    const place = pathTo(path, key);
    const inner = ownOf(properties, key) ?? additionalProperties;
    if (propertyNames !== undefined) found.push(...violations(propertyNames, key, place, root));
    if (inner !== undefined) found.push(...violations(inner, item, place, root));
    else if (properties !== undefined)
      found.push({ path: place, keyword: 'properties', constraint: null });
  }
  return found;
}

/** The lower and the upper bounds, each with the type of value that it measures. */
const BOUNDS = [
  ['number', 'minimum', 'maximum'],
  ['string', 'minLength', 'maxLength'],
  ['array', 'minItems', 'maxItems'],
] as const;

function brokenKeywords(schema: Schema, value: unknown): (keyof Schema)[] {
  const broken: (keyof Schema)[] = [];
  const type = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
  const isOfType = (name: string): boolean =>
    name === type || (name === 'integer' && Number.isInteger(value));
  if (schema.type !== undefined && ![schema.type].flat().some(isOfType)) return ['type'];
  if (schema.const !== undefined && schema.const !== value) broken.push('const');
  if (schema.enum?.includes(value) === false) broken.push('enum');
  for (const [measured, least, most] of BOUNDS) {
    if (measured !== type) continue;
    const size = typeof value === 'number' ? value : (value as string | unknown[]).length;
    if (size < (schema[least] ?? size)) broken.push(least);
    if (size > (schema[most] ?? size)) broken.push(most);
  }
  if (typeof value === 'number') {
    const { exclusiveMinimum = -Infinity, exclusiveMaximum = Infinity, multipleOf } = schema;
    if (value <= exclusiveMinimum) broken.push('exclusiveMinimum');
    if (value >= exclusiveMaximum) broken.push('exclusiveMaximum');
    const steps = multipleOf === undefined ? 0 : value / multipleOf;
    if (Math.abs(steps - Math.round(steps)) > 1e-9) broken.push('multipleOf');
  }
  if (typeof value === 'string') {
    // A format without a pattern cannot be tested here, so it passes only if both versions have it.
    if (schema.pattern === undefined && schema.format !== undefined) broken.push('format');
    if (schema.pattern !== undefined && !matches(schema.pattern, value)) broken.push('pattern');
  }
  return broken;
}

const matches = (pattern: string, text: string): boolean =>
  orElse(() => new RegExp(pattern, pattern.includes('\\p{') ? 'u' : '').test(text), false);

/** Names an argument, or values of one, that `reference` has and `target` lacks; null if none is evident. */
export function shortfall(target: Schema, reference: Schema, path = ''): string | null {
  const values = `more values of ${path}`;
  const [offered, wanted] = [branchesOf(target), branchesOf(reference)];
  if (offered[0] !== target || wanted[0] !== reference) {
    const isCovered = (branch: Schema): boolean =>
      offered.some((each) => shortfall(each, branch, path) === null);
    return wanted.every(isCovered) ? null : values;
  }
  if (isNarrower(target, reference)) return values;
  for (const [key, inner] of Object.entries(
    target.properties ? (reference.properties ?? {}) : {},
  )) {
    const own = ownOf(target.properties, key) ?? target.additionalProperties;
    const place = pathTo(path, key);
    const found = own === undefined ? `the argument ${place}` : shortfall(own, inner, place);
    if (found !== null) return found;
  }
  for (const [name, inner] of Object.entries(reference.$defs ?? {})) {
    const found = shortfall(ownOf(target.$defs, name) ?? {}, inner, '…');
    if (found !== null) return found;
  }
  if (target.items === undefined || reference.items === undefined) return null;
  return shortfall(target.items, reference.items, `${path}[]`);
}

export function branchesOf(schema: Schema): readonly Schema[] {
  const { type, anyOf = schema.oneOf } = schema;
  return (
    anyOf ?? (typeof type === 'object' ? type.map((one) => ({ ...schema, type: one })) : [schema])
  );
}

/** Compares the types, the listed values and the bounds of two schemas that are not unions. */
function isNarrower(target: Schema, reference: Schema): boolean {
  const listed = reference.const === undefined ? reference.enum : [reference.const];
  if (listed !== undefined)
    return listed.some((value) => misfit(target, reference, value) !== null);
  if (target.enum !== undefined || target.const !== undefined) return true;
  const { type = reference.type } = target;
  if (type !== reference.type && !(type === 'number' && reference.type === 'integer')) return true;
  const lowest = (schema: Schema): number =>
    schema.exclusiveMinimum ?? schema.minimum ?? schema.minLength ?? schema.minItems ?? -Infinity;
  const highest = (schema: Schema): number =>
    schema.exclusiveMaximum ?? schema.maximum ?? schema.maxLength ?? schema.maxItems ?? Infinity;
  return lowest(target) > lowest(reference) || highest(target) < highest(reference);
}
