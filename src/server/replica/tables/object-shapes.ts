/** Compares the JSON Schemas of an object column in two builds. Such a schema shows no `refine` or transform. */

import { branchesOf, misfit, type Schema, shortfall } from '../../shared/signatures/schema.js';

/** Returns the branches of a union, also those of nested unions and of references. `outer` ends a circle of references. */
function leavesOf(schema: Schema, root: Schema, outer: readonly Schema[] = []): readonly Schema[] {
  if (outer.includes(schema)) return [];
  const name = schema.$ref?.slice('#/$defs/'.length).replaceAll('~1', '/').replaceAll('~0', '~');
  const inner = name === undefined ? branchesOf(schema) : [root.$defs?.[name] ?? root];
  if (name === undefined && inner[0] === schema) return inner;
  return inner.flatMap((branch) => leavesOf(branch, root, [...outer, schema]));
}

/**
 * Describes why a value of `before` may lack the form of `after`, or returns null. The form is the types, the listed values and the fields.
 * Bounds and patterns bind only new writes, as in any other column. With `isNext`, one release lies between the schemas, so a new field may rename a lost one.
 */
export function narrowing(
  after: Schema,
  before: Schema,
  title: string,
  isNext: boolean,
): string | null {
  const results = new Map<Schema, Map<Schema, string | null>>();
  function compare(next: Schema, old: Schema, path: string): string | null {
    const known = results.get(next) ?? new Map<Schema, string | null>();
    results.set(next, known);
    if (!known.has(old)) {
      // A recursive schema meets this pair again.
      known.set(old, null);
      known.set(old, compareLeaves(leavesOf(next, after), leavesOf(old, before), path));
    }
    return known.get(old) ?? null;
  }
  function compareLeaves(anyOf: readonly Schema[], old: readonly Schema[], path: string) {
    for (const [at, branch] of old.entries()) {
      if (branch.enum?.every((value) => misfit({ anyOf }, {}, value) === null) === true) continue;
      const found = anyOf.map((each) => narrowingOfBranch(each, branch, path, compare, isNext));
      if (!found.includes(null)) return found[at] ?? `${path} accepts fewer values`;
    }
    return null;
  }
  return compare(after, before, title);
}

const leastItemsOf = ({ minItems, prefixItems }: Schema): number =>
  minItems ?? prefixItems?.length ?? 0;

const fieldOf = ({ properties = {}, additionalProperties }: Schema, name: string) =>
  Object.hasOwn(properties, name) ? properties[name] : additionalProperties;

const fieldsBeyond = (schema: Schema, other: Schema): [string, Schema][] =>
  Object.entries(schema.properties ?? {}).filter(([name]) => fieldOf(other, name) === undefined);

function narrowingOfBranch(
  next: Schema,
  old: Schema,
  path: string,
  compare: (next: Schema, old: Schema, path: string) => string | null,
  mayRename: boolean,
): string | null {
  const outline = { type: next.type, enum: next.enum, const: next.const };
  const isLongerTuple = next.prefixItems !== undefined && leastItemsOf(next) > leastItemsOf(old);
  if (shortfall(outline, old) !== null || isLongerTuple) return `${path} accepts fewer values`;
  const required = next.required?.find((field) => old.required?.includes(field) !== true);
  if (required !== undefined) return `${path}.${required} is newly required or has a new default`;
  // An optional field under a new name accepts every earlier object, and hides the earlier value.
  for (const [lost, oldInner] of mayRename ? fieldsBeyond(old, next) : [])
    for (const [gained, inner] of fieldsBeyond(next, old))
      if (compare(inner, oldInner, `${path}.${gained}`) === null)
        return `${path}.${gained} takes the place of ${lost}`;
  const itemOf = ({ prefixItems, items }: Schema, at: number) => prefixItems?.[at] ?? items;
  const parts = [
    ...Object.entries(old.properties ?? {}).map(
      ([name, inner]) => [fieldOf(next, name), inner, `.${name}`] as const,
    ),
    ...(next.prefixItems ?? old.prefixItems ?? []).map(
      (_, at) => [itemOf(next, at), itemOf(old, at), `[${at}]`] as const,
    ),
    ...(next.allOf ?? []).map((inner, at) => [inner, old.allOf?.[at] ?? old, ''] as const),
    [next.items, old.items, '[]'] as const,
    [next.additionalProperties, old.additionalProperties, '.*'] as const,
    [next.propertyNames, old.propertyNames, '.*'] as const,
  ];
  for (const [inner, oldInner, step] of parts) {
    const found = inner && oldInner && compare(inner, oldInner, path + step);
    if (found) return found;
  }
  return null;
}

/** Returns a function that names the part of a stored value which `next` rejects and `old` did not, or returns null. */
export function valueChecker(next: Schema, old: Schema): (value: unknown) => string | null {
  const [target, reference] = [lenient(next), lenient(old)];
  return (value) =>
    misfit(target, reference, value)?.replace('the arguments', 'the column') ?? null;
}

/** Allows surplus fields, which harm no reader. Omits patterns and formats, whose flags and tests are unknown. */
const lenient = (schema: Schema): Schema =>
  JSON.parse(JSON.stringify(schema), (_, part: Schema | null) => {
    if (part?.type === 'object') return { additionalProperties: {}, ...part };
    return typeof part?.pattern === 'string' || typeof part?.format === 'string'
      ? { ...part, pattern: undefined, format: undefined }
      : part;
  }) as Schema;
