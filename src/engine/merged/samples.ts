/** Makes values in the shape of a zod schema, to try a service's code on. A value need not pass the schema's checks. */

import { type AnySchema, definitionOf, knownPartsOf } from '../contract/schema-parts.js';

/** Two texts for each character that programs escape, and for each common format. */
const TEXTS = [
  ...['a', 'b', '&', '<', 'abc', 'XYZ', '123', '456', 'true', 'false', 'AB-12', 'cd_34'],
  ...['Ann & Bob', ' R&D <b>"it\'s"</b> 5% ', '{"a":1}', '["b"]'],
  ...['a', 'B'].map((letter) => `${letter} !"#$%&'()*+,-./:;<=>?@[\\]^_\`{|}~\t\r\né😀`),
  ...[
    'ann@example.com',
    'Bob+1@Example.org',
    'https://example.com/a?b&c',
    'http://example.org/%20',
  ],
  ...['2020-01-02', '2021-03-04', '2020-01-02T03:04:05Z', '2021-03-04T05:06:07Z'],
  ...['3f2b8c1e-5d4a-4b6c-9e7f-0a1b2c3d4e5f', '7a9d0e2f-1b3c-4d5e-8f60-718293a4b5c6'],
];

const NUMBERS = [1, 2, 3, 7, 12, 0.25, 0.5, 1.5, -3, -4, 100, 1234, 1_700_000_000_000];

/** The variants from 0 up to this number use every text and every number. */
export const VARIANTS = TEXTS.length;

/** Returns one input for `root`. `fixed` gives the values of some schemas inside it. */
export function sampleOf(
  root: AnySchema,
  variant: number,
  fixed: ReadonlyMap<AnySchema, unknown> = new Map(),
): unknown {
  const pick = <Value>(values: readonly Value[]): Value | undefined =>
    values[variant % values.length];

  function sample(schema: AnySchema | undefined, outer: readonly AnySchema[]): unknown {
    if (schema === undefined || outer.includes(schema)) return undefined;
    if (fixed.has(schema)) return fixed.get(schema);
    const inner = (part: AnySchema | undefined): unknown => sample(part, [...outer, schema]);
    const parts = knownPartsOf(schema) ?? [];
    const first = parts[0]?.[1];
    const definition = definitionOf(schema);
    switch (definition.type) {
      case 'object':
        return Object.fromEntries(parts.map(([name, part]) => [name, inner(part)]));
      case 'array':
      case 'tuple':
        return parts.map(([, part]) => inner(part)).filter((value) => value !== undefined);
      case 'record':
        return { name: inner(first) };
      case 'union':
        return inner(pick(definition.options));
      case 'pipe':
        // `z.preprocess` says nothing of its input, which is often like its output.
        return inner(definitionOf(definition.in).type === 'transform' ? definition.out : first);
      case 'enum':
        return pick(Object.values(definition.entries));
      case 'literal':
        return pick(definition.values);
      case 'boolean':
        return pick([true, false]);
      case 'number':
        return pick(NUMBERS);
      default:
        return first === undefined ? pick(TEXTS) : inner(first);
    }
  }

  return sample(root, []);
}
