/**
 * Finds transforms that would run twice on one value: in the `args` of an update, and again in the column of a merged
 * table. The service's author removes one of the two. Only a logged call must keep both, so that it replays as it ran.
 */

import { show } from '../../base/text/phrases.js';
import { isSame } from '../../base/json/same-values.js';
import type { Update } from '../contract/contract.js';
import { type AnySchema, transformsIn } from '../contract/schema-parts.js';
import type { TableDefinitions } from '../contract/table-definition.js';
import { loggingOf, parse, schemasOf, writesOnSamples } from './sampled-writes.js';
import { sampleOf, VARIANTS } from './samples.js';
import type { Logging } from './table-writer.js';

/** A value that a transform changes, and whose result the transform changes again. */
interface Example {
  readonly given: unknown;
  readonly once: unknown;
  /** Undefined if the schema rejects its own result. */
  readonly twice: unknown;
}

interface ColumnTransform {
  readonly table: string;
  readonly column: string;
  readonly examples: readonly Example[];
}

/** An argument whose schema transforms as a column does. One example could be chance, as with 2 + 2 and 2 × 2. */
interface Suspect extends ColumnTransform {
  readonly operation: string;
  readonly update: Update;
  readonly argument: AnySchema;
  readonly place: string;
  readonly examples: readonly [Example, Example];
}

export class RepeatedTransforms {
  readonly #suspects: readonly Suspect[];

  constructor(tables: TableDefinitions, updates: Readonly<Record<string, Update>>) {
    const transforms = columnTransformsOf(tables);
    const suspects = new Map<string, Suspect>();
    for (const [operation, update] of transforms.length === 0 ? [] : Object.entries(updates)) {
      for (const [argument, place] of schemasOf(update).flatMap(transformsIn)) {
        for (const { table, column, examples: all } of transforms) {
          const [one, other] = all.filter(({ given, once }) =>
            isSame(parse(argument, given), once),
          );
          const key = `${operation} ${place} ${table} ${column}`;
          if (one === undefined || other === undefined || suspects.has(key)) continue;
          suspects.set(key, {
            table,
            column,
            operation,
            update,
            argument,
            place,
            examples: [one, other],
          });
        }
      }
    }
    this.#suspects = [...suspects.values()];
  }

  get hasSuspects(): boolean {
    return this.#suspects.length > 0;
  }

  /** One warning for each column. */
  get warnings(): string[] {
    const byColumn = new Map<string, Suspect[]>();
    for (const suspect of this.#suspects) {
      const name = `${suspect.table}.${suspect.column}`;
      byColumn.set(name, [...(byColumn.get(name) ?? []), suspect]);
    }
    return [...byColumn].map(([name, suspects]) => {
      const places = suspects.map(({ place, operation }) => `${place} of ${operation}`);
      return (
        `the column ${name} has the same transform as the argument ${places.join(', ')}; if apply writes such an ` +
        `argument to the column, ${effectOf(suspects[0] as Suspect)}; ` +
        (suspects.some(({ update }) => loggingOf(update) === 'call')
          ? 'to correct that and replay logged calls as they ran, add an update with a new name whose args lack the transform'
          : 'to correct that, give the column a schema without the transform')
      );
    });
  }

  /** Runs the suspects' `apply` on samples, without a database. Describes each argument that reaches its column, in all updates or those that log this. */
  proven(logs?: Logging): string[] {
    return this.#suspects
      .filter(({ update }) => logs === undefined || loggingOf(update) === logs)
      .filter(reachesColumn)
      .map(
        (suspect) =>
          `${suspect.operation} transforms its argument ${suspect.place}, and the column ${suspect.table}.${suspect.column} ` +
          `does so again: ${effectOf(suspect)}; keep the transform in args, and give the column a schema without it`,
      );
  }
}

function effectOf({ examples: [{ given, once, twice }] }: Suspect): string {
  const second = twice === undefined ? 'is rejected' : show(twice);
  return `${show(given)} becomes ${show(once)} and then ${second}`;
}

function columnTransformsOf(tables: TableDefinitions): ColumnTransform[] {
  return Object.entries(tables)
    .flatMap(([table, { key, columns }]) =>
      Object.entries({ ...key, ...columns }).flatMap(([column, schema]) =>
        transformsIn(schema).map(([part]) => ({ table, column, examples: examplesOf(part) })),
      ),
    )
    .filter(({ examples }) => examples.length > 0);
}

/** Returns none for a transform that keeps its own results, such as `trim`. */
function examplesOf(schema: AnySchema): Example[] {
  const examples: Example[] = [];
  for (let variant = 0; variant < VARIANTS; variant++) {
    const given = sampleOf(schema, variant);
    const once = parse(schema, given);
    if (once === undefined || examples.some((known) => isSame(known.once, once))) continue;
    const twice = parse(schema, once);
    // `min(3).trim()` also rejects some of its results, but works for most values.
    const isRepeated = twice === undefined ? typeof once !== typeof given : !isSame(twice, once);
    if (isRepeated) examples.push({ given, once, twice });
  }
  return examples;
}

/** Variants of the other arguments lead into other branches of `apply`. */
function reachesColumn({ update, argument, table, column, examples }: Suspect): boolean {
  const reaches = (variant: number, example: Example): boolean => {
    const fixed = new Map([[argument, structuredClone(example.once)]]);
    return writesOnSamples(update, variant, fixed).some(
      (write) =>
        write.table === table && write.fields.some((fields) => holds(fields?.[column], example)),
    );
  };
  return Array.from({ length: VARIANTS }).some((_, variant) =>
    examples.every((example) => reaches(variant, example)),
  );
}

/** Whether a value is, or contains, the result of the first transform. */
function holds(value: unknown, example: Example): boolean {
  const { given, once } = example;
  if (isSame(value, once)) return true;
  if (typeof value === 'object' && value !== null)
    return Object.values(value).some((part) => holds(part, example));
  const areTexts = typeof value === 'string' && typeof once === 'string';
  return areTexts && !String(given).includes(once) && value.includes(once);
}
