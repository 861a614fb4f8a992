/** Walks the schemas that a zod schema is made of. */

import type { z } from 'zod';

export type AnySchema = z.core.$ZodType;

/** A part validates the same value as its parent. */
export const SAME = Symbol('same');
/** A part validates each element or property that has no part of its own. */
export const EACH = Symbol('each');

export type Part = readonly [step: string | typeof SAME | typeof EACH, schema: AnySchema];

export const definitionOf = (schema: AnySchema): z.core.$ZodTypes['_zod']['def'] =>
  // oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
  (schema as z.core.$ZodTypes)._zod.def;

export function partsOf(schema: AnySchema): Part[] {
  const definition = definitionOf(schema);
  const each = (part: AnySchema | null | undefined): Part[] => (part ? [[EACH, part]] : []);
  const same = (...parts: readonly AnySchema[]): Part[] => parts.map((part) => [SAME, part]);
  switch (definition.type) {
    case 'object':
      return [...Object.entries(definition.shape), ...each(definition.catchall)];
    case 'tuple':
      return [...Object.entries(definition.items), ...each(definition.rest)];
    case 'array':
      return each(definition.element);
    case 'record':
      return each(definition.valueType);
    case 'union':
      return same(...definition.options);
    case 'intersection':
      return same(definition.left, definition.right);
    case 'pipe':
      return same(definition.in, definition.out);
    case 'lazy':
      return same(targetOf(definition));
    default:
      return 'innerType' in definition ? same(definition.innerType) : [];
  }
}

const targets = new WeakMap<z.core.$ZodLazyDef, AnySchema>();

/** The getter may build a new schema at each call. zod's own cache stays empty for good if the getter throws once. */
function targetOf(lazy: z.core.$ZodLazyDef): AnySchema {
  const target = targets.get(lazy) ?? lazy.getter();
  targets.set(lazy, target);
  return target;
}

/** Returns a schema and all schemas inside it, each with the first place that it validates, such as `items[].id`. */
export function schemasIn(root: AnySchema): ReadonlyMap<AnySchema, string> {
  const places = new Map([[root, '']]);
  for (const [schema, place] of places) {
    for (const [step, part] of knownPartsOf(schema) ?? []) {
      if (!places.has(part)) places.set(part, placeAfter(place, step));
    }
  }
  return places;
}

/** Returns null if the schema refers to a constant that its module has not reached. */
export function knownPartsOf(schema: AnySchema): Part[] | null {
  try {
    const parts = partsOf(schema);
    return parts.every(([, part]) => part !== undefined) ? parts : null;
  } catch {
    return null;
  }
}

export function placeAfter(place: string, step: Part[0]): string {
  if (step === SAME) return place;
  if (step === EACH) return `${place}[]`;
  return place === '' ? step : `${place}.${step}`;
}

/** Returns the schemas in `root` that replace a valid value, with their places: pipes, codecs, `overwrite` and the like. */
export const transformsIn = (root: AnySchema): [AnySchema, string][] =>
  [...schemasIn(root)].filter(([schema]) => {
    const { type, checks = [] } = definitionOf(schema);
    // oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
    return type === 'pipe' || checks.some((check) => check._zod.def.check === 'overwrite');
  });

/** Whether a schema has a default for its own value. */
export function hasDefault(schema: AnySchema): boolean {
  const definition = definitionOf(schema);
  if (definition.type === 'lazy' || definition.type === 'object') return false;
  return (
    'defaultValue' in definition ||
    partsOf(schema).some(([step, part]) => step === SAME && hasDefault(part))
  );
}

const PLAIN_TYPES: ReadonlySet<string> = new Set([
  ...['object', 'array', 'tuple', 'optional', 'nullable', 'readonly', 'never'],
  ...['string', 'number', 'boolean', 'null', 'literal', 'enum', 'any', 'unknown'],
]);

const PLAIN_CHECKS: ReadonlySet<string> = new Set([
  ...['min_length', 'max_length', 'length_equals'],
  ...['greater_than', 'less_than', 'multiple_of', 'number_format'],
]);

const declaredPlain = new WeakSet<AnySchema>();

/** Vouches for the refinements of a built-in schema: they are pure, and end quickly on any input. Users cannot call this. */
export function declarePlain<Schema extends AnySchema>(root: Schema): Schema {
  for (const schema of schemasIn(root).keys()) declaredPlain.add(schema);
  return root;
}

/** Whether a schema has only types and bounds. Parsing then runs no service code, and takes linear time. */
export const isPlain = (root: AnySchema): boolean =>
  [...schemasIn(root).keys()].every((schema) => {
    if (declaredPlain.has(schema)) return true;
    const definition = definitionOf(schema);
    // A format such as `z.email()` is its own check.
    // oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
    const rules = [definition, ...(definition.checks ?? []).map((check) => check._zod.def)];
    return (
      PLAIN_TYPES.has(definition.type) &&
      knownPartsOf(schema) !== null &&
      rules.every((rule) => !rule.error && (!('check' in rule) || PLAIN_CHECKS.has(rule.check)))
    );
  });

/** Returns the target of a `$ref` in JSON Schema. zod refers to a schema that is recursive or has an `id`. */
export function referredBy(
  reference: string,
  root: z.core.JSONSchema.JSONSchema,
): z.core.JSONSchema.JSONSchema {
  if (reference === '#') return root;
  const name = reference.slice('#/$defs/'.length);
  return root.$defs?.[name] ?? root.$defs?.[name.replaceAll('~1', '/').replaceAll('~0', '~')] ?? {};
}
