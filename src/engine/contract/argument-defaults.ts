/**
 * Fills the defaults of this build into arguments that another build has parsed (rule A24). Arguments that this build
 * has parsed stay as they are.
 */

import { z } from 'zod';
import { isContainer, isSame } from '../../base/json/same-values.js';
import { orElse } from '../../base/or-else.js';
import { atPresent } from '../environment/update-time.js';
import type { Arguments } from './contract.js';
import { accepts, generatesValues, hasVaryingDefault } from './generated-values.js';
import {
  type AnySchema,
  definitionOf,
  EACH,
  hasDefault,
  type Part,
  partsOf,
  SAME,
  schemasIn,
  transformsIn,
} from './schema-parts.js';

/** The way to an argument. Null stands for each element or property. */
export type ArgumentPath = readonly (string | null)[];

/** What a schema does to the output of its parts. */
interface Plan {
  readonly parts: readonly Part[];
  /** An object with only this argument, if its default is filled. zod may skip the default of an absent key. */
  readonly holder: z.ZodType<{ value?: unknown }> | null;
}

export class ArgumentDefaults {
  readonly #schema: AnySchema;
  readonly #mayVary: boolean;
  readonly #plans = new Map<AnySchema, Plan>();

  /** Only code that runs once may get defaults that vary. Otherwise replicas that ran an update earlier would differ. */
  constructor(schema: AnySchema, mayVary = false) {
    this.#mayVary = mayVary;
    this.#schema = schema;
  }

  /** The arguments that have a default of any kind. */
  get paths(): ArgumentPath[] {
    return this.#pathsIn(this.#schema, [], []);
  }

  addTo(args: Arguments): Arguments {
    return this.#fill(this.#schema, args) as Arguments;
  }

  #pathsIn(schema: AnySchema, path: ArgumentPath, outer: readonly AnySchema[]): ArgumentPath[] {
    if (outer.includes(schema)) return [];
    return this.#planOf(schema).parts.flatMap(([step, part]) => {
      const next = step === SAME ? path : [...path, step === EACH ? null : step];
      const inner = this.#pathsIn(part, next, [...outer, schema]);
      return typeof step === 'string' && hasDefault(part) ? [next, ...inner] : inner;
    });
  }

  /** Returns the same value if it lacks nothing. */
  #fill(schema: AnySchema, value: unknown): unknown {
    const { parts, holder } = this.#planOf(schema);
    if (value === undefined) return holder === null ? undefined : defaultIn(holder);
    if (parts.length === 0 || !isContainer(value)) return value;
    const definition = definitionOf(schema);
    // zod returns a default unparsed, so the defaults inside it do not apply.
    if (definition.type === 'default' && isSame(value, definition.defaultValue)) return value;
    if (definition.type === 'union') return this.#fillOption(definition.options, value);
    let filled = value;
    for (const [step, part] of parts) {
      if (step === SAME) filled = this.#fill(part, filled) as Arguments;
      else
        for (const key of keysOf(schema, step, value)) {
          const inner = this.#fill(part, filled[key]);
          if (inner === filled[key]) continue;
          if (filled === value) filled = Object.assign(Array.isArray(value) ? [] : {}, value);
          (filled as Record<string, unknown>)[key] = inner;
        }
    }
    return filled;
  }

  #fillOption(options: readonly AnySchema[], value: unknown): unknown {
    // The value may be the output of a transform, which only looks like another option.
    if (options.some((option) => isTransformed(option))) return value;
    const all = options.map((option) => ({ option, filled: this.#fill(option, value) }));
    if (all.every(({ filled }) => filled === value)) return value;
    const fitting = all.filter(({ option }) => atPresent('', () => accepts(option, value)));
    return fitting.some(({ filled }) => filled === value) ? value : (fitting[0]?.filled ?? value);
  }

  #planOf(schema: AnySchema): Plan {
    let plan = this.#plans.get(schema);
    if (plan === undefined) {
      const varies = (each: AnySchema): boolean => hasVaryingDefault(each) || generatesValues(each);
      const isFilled =
        hasDefault(schema) && (this.#mayVary || !within(schema).some(varies)) && !mayClear(schema);
      plan = {
        parts: outputPartsOf(schema).filter(([, part]) => within(part).some(hasDefault)),
        holder: isFilled ? z.object({ value: schema }) : null,
      };
      this.#plans.set(schema, plan);
    }
    return plan;
  }
}

const within = (schema: AnySchema): AnySchema[] => [...schemasIn(schema).keys()];

const defaultIn = (holder: NonNullable<Plan['holder']>): unknown =>
  orElse(() => holder.safeParse({}, { jitless: true }).data?.value, undefined);

function isTransformed(schema: AnySchema): boolean {
  const definition = definitionOf(schema);
  return definition.type === 'pipe' && definitionOf(definition.out).type === 'transform';
}

/** Whether the service's code may turn a given value into undefined. An absent argument can then be this build's own parse. */
function mayClear(schema: AnySchema): boolean {
  const definition = definitionOf(schema);
  switch (definition.type) {
    case 'default':
      return false;
    case 'transform':
    case 'catch':
      return true;
    case 'pipe':
      return mayClear(definition.out) || keepsAbsent(definition.out);
    default:
      return partsOf(schema).some(([step, part]) => step === SAME && mayClear(part));
  }
}

const keepsAbsent = (schema: AnySchema): boolean =>
  orElse(() => atPresent('', () => z.parse(schema, undefined) === undefined), false);

function keysOf(schema: AnySchema, step: string | typeof EACH, value: Arguments): string[] {
  if (step !== EACH) return [step];
  const named = partsOf(schema).map(([other]) => other);
  return Object.keys(value).filter((key) => !named.includes(key));
}

/** Returns the parts that describe a schema's output. Code that replaces a value may have removed a default on purpose. */
function outputPartsOf(schema: AnySchema): Part[] {
  const definition = definitionOf(schema);
  if (definition.type === 'pipe') return [[SAME, definition.out]];
  const isReplaced = definition.type === 'catch' || transformsIn(schema)[0]?.[0] === schema;
  return isReplaced || hasVaryingDefault(schema) ? [] : partsOf(schema);
}

/** Whether the object that should hold the argument at this path is there, and the argument is not. */
export function lacksArgument(value: unknown, [step, ...rest]: ArgumentPath): boolean {
  if (step === undefined) return value === undefined;
  if (!isContainer(value)) return false;
  return (step === null ? Object.values(value) : [value[step]]).some((inner) =>
    lacksArgument(inner, rest),
  );
}
