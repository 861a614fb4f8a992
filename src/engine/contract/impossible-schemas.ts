/** Finds the parts of a service's schemas that no call can satisfy. They are warnings, because a call may omit such a part. */

import type { z } from 'zod';
import type { Schemas, ServiceInput } from './contract.js';
import { type AnySchema, definitionOf, knownPartsOf, placeAfter } from './schema-parts.js';

/** The types that JSON lacks, each with the schema to write instead. */
const REPLACEMENTS: Readonly<Record<string, string>> = {
  date: 'z.iso.datetime(), or z.int() for milliseconds',
  bigint: 'z.int(), or z.string() for more digits',
  set: 'z.array(…)',
  map: 'z.record(…)',
  file: 'z.base64()',
  nan: 'z.null()',
  symbol: 'z.string()',
  function: 'a schema of data',
  Date: 'z.iso.datetime(), or z.int() for milliseconds',
  Uint8Array: 'z.base64()',
  Buffer: 'z.base64()',
  URL: 'z.url()',
};

/** The input of every schema is JSON. The output must be JSON only in an update, because the log stores it. */
type Side = 'in' | 'out';

type Fault = readonly [place: string, reason: string];

export function impossibleSchemaWarnings({
  name,
  queries,
  updates,
  claims,
}: ServiceInput<Schemas, Schemas>): string[] {
  return [
    ...Object.entries(queries).flatMap(([query, { args }]) =>
      warningsOf('argument', query, args, ['in']),
    ),
    ...Object.entries(updates).flatMap(([update, { args, lookup }]) =>
      [args, lookup?.found].flatMap((schema) =>
        warningsOf('argument', update, schema, ['out', 'in']),
      ),
    ),
    ...warningsOf('claim', name, claims, ['in']),
  ];
}

function warningsOf(
  noun: string,
  owner: string,
  schema: AnySchema | undefined,
  sides: readonly Side[],
): string[] {
  if (schema === undefined) return [];
  const faults = new Map(sides.flatMap((side) => faultsIn(schema, '', side, new Set())));
  return [...faults].map(
    ([place, reason]) => `no call can give the ${noun} ${place} of ${owner}, because ${reason}`,
  );
}

/** `entered` ends the search in a recursive schema. */
function faultsIn(schema: AnySchema, place: string, side: Side, entered: Set<AnySchema>): Fault[] {
  const reason = foreignTypeOf(schema, side) ?? emptyRangeOf(schema);
  if (reason !== undefined) return [[place, reason]];
  const definition = definitionOf(schema);
  if (entered.has(schema) || entered.size >= SCHEMAS_MAX) return [];
  entered.add(schema);
  if (definition.type === 'pipe') return faultsIn(definition[side], place, side, entered);
  const parts = (knownPartsOf(schema) ?? []).map(([step, part]) =>
    faultsIn(part, placeAfter(place, step), side, entered),
  );
  const hasWayOut = definition.type === 'union' && parts.some(({ length }) => length === 0);
  return hasWayOut ? [] : parts.flat();
}

/** A recursive schema may build new parts without end. */
const SCHEMAS_MAX = 1000;

// oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
const factsOf = (schema: AnySchema): Readonly<Record<string, unknown>> => schema._zod.bag;

function foreignTypeOf(schema: AnySchema, side: Side): string | undefined {
  const definition = definitionOf(schema);
  const { Class } = factsOf(schema);
  const type = typeof Class === 'function' ? Class.name : definition.type;
  const replacement = REPLACEMENTS[type];
  if (replacement === undefined) return undefined;
  if (side === 'out')
    return `the log stores JSON, which has no ${type}: write ${replacement}, and convert the value in apply`;
  if ('coerce' in definition && definition.coerce) return undefined;
  return `JSON has no ${type}: write ${replacement}`;
}

function emptyRangeOf(schema: AnySchema): string | undefined {
  const definition = definitionOf(schema);
  if (definition.type === 'enum' && Object.keys(definition.entries).length === 0)
    return 'its enum has no value: list the values';
  let [least, most] = [-Infinity, Infinity];
  for (const check of definition.checks ?? []) {
    // oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
    const rule = (check as z.core.$ZodChecks)._zod.def;
    // Later bounds concern another value.
    if (rule.check === 'overwrite') [least, most] = [-Infinity, Infinity];
    if (rule.check === 'greater_than') least = Number(rule.value);
    if (rule.check === 'min_length') least = rule.minimum;
    if (rule.check === 'less_than') most = Number(rule.value);
    if (rule.check === 'max_length') most = rule.maximum;
    if (least > most) return `its minimum ${least} exceeds its maximum ${most}: correct the bounds`;
  }
  return undefined;
}
