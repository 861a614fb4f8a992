/** Compares the JSON Schemas of an object column in two builds. Such a schema shows no `refine` or transform. */

import { branchesOf, misfit, type Schema, shortfall } from '../../shared/signatures/schema.js';

/** These formats are only names for a service's own pattern. */
const OWN_PATTERNS: ReadonlySet<string> = new Set([
  'regex',
  'starts_with',
  'ends_with',
  'includes',
]);

/** Returns the branches of a union, also those of nested unions. */
const leavesOf = (schema: Schema): readonly Schema[] =>
  branchesOf(schema).flatMap((branch) => (branch === schema ? [branch] : leavesOf(branch)));

/** Whether each value that `old` lists fits some branch of `next`. */
const hasListedValues = (next: Schema, old: Schema): boolean =>
  old.enum?.every((value) => misfit(next, {}, value) === null) === true;

/** Describes why a value of `old` may not fit `next`, or returns null. An upgrade of zod may change the pattern of a format. */
export function narrowing(next: Schema, old: Schema, path: string): string | null {
  for (const [at, branch] of leavesOf(old).entries()) {
    if (hasListedValues(next, branch)) continue;
    const found = leavesOf(next).map((each) => narrowingOfBranch(each, branch, path));
    if (!found.includes(null)) return found[at] ?? `${path} accepts fewer values`;
  }
  for (const [name, inner] of Object.entries(old.$defs ?? {})) {
    const found = narrowing(next.$defs?.[name] ?? {}, inner, `${path}…`);
    if (found !== null) return found;
  }
  return null;
}

function narrowingOfBranch(next: Schema, old: Schema, path: string): string | null {
  const outline = { ...next, properties: undefined, items: undefined, $defs: undefined };
  const isNew = (keyword: 'pattern' | 'format' | 'multipleOf'): boolean =>
    next[keyword] !== undefined && next[keyword] !== old[keyword];
  const isBuiltIn = next.format !== undefined && !OWN_PATTERNS.has(next.format);
  if (
    shortfall(outline, old) !== null ||
    (isNew('pattern') && !isBuiltIn) ||
    isNew('format') ||
    isNew('multipleOf')
  )
    return `${path} accepts fewer values`;
  const required = next.required?.find((field) => old.required?.includes(field) !== true);
  if (required !== undefined) return `${path}.${required} is newly required or has a new default`;
  const fields = Object.entries(old.properties ?? {});
  const fieldOf = (name: string): Schema | undefined =>
    next.properties?.[name] ?? next.additionalProperties;
  const parts = [
    ...fields.map(([name, inner]) => [fieldOf(name), inner, `.${name}`] as const),
    ...(next.prefixItems ?? []).map(
      (inner, at) => [inner, old.prefixItems?.[at] ?? old.items, `[${at}]`] as const,
    ),
    ...(next.allOf ?? []).map((inner, at) => [inner, old.allOf?.[at] ?? old, ''] as const),
    [next.items, old.items, '[]'] as const,
    [next.additionalProperties, old.additionalProperties, '.*'] as const,
    [next.propertyNames, old.propertyNames, '.*'] as const,
  ];
  for (const [inner, oldInner, step] of parts) {
    const found = inner && oldInner && narrowing(inner, oldInner, path + step);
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
