/**
 * Finds arguments such as `DONE.optional()`, if `DONE` has a default. zod fills that default in, so a `patch` with the
 * argument resets a column that the caller has left out.
 */

import { isSame } from '../../base/json/same-values.js';
import { show } from '../../base/text/phrases.js';
import type { Update } from '../contract/contract.js';
import { type AnySchema, definitionOf, hasDefault, schemasIn } from '../contract/schema-parts.js';
import { loggingOf, parse, writesOnSamples } from './sampled-writes.js';
import { VARIANTS } from './samples.js';

interface Suspect {
  readonly operation: string;
  readonly update: Update;
  readonly argument: AnySchema;
  readonly place: string;
}

const REMEDY = 'to leave it out, remove the default with .unwrap(), or else remove .optional()';

export class OptionalDefaults {
  readonly #suspects: readonly Suspect[];

  constructor(updates: Readonly<Record<string, Update>>) {
    this.#suspects = Object.entries(updates).flatMap(([operation, update]) =>
      [...schemasIn(update.args)]
        .filter(([schema]) => definitionOf(schema).type === 'optional' && hasDefault(schema))
        .map(([argument, place]) => ({ operation, update, argument, place })),
    );
  }

  get hasSuspects(): boolean {
    return this.#suspects.length > 0;
  }

  /** The samples cannot reach every `patch`, and no SQL. */
  get warnings(): string[] {
    return this.#suspects.map(
      (suspect) =>
        `${describe(suspect)}, so apply gets the default if a caller omits it; ${REMEDY}`,
    );
  }

  /** Runs the suspects' `apply` on samples, and describes each default that resets a column. A logged call must keep its effect. */
  proven(): string[] {
    return this.#suspects
      .filter(({ update }) => loggingOf(update) === 'writes')
      .flatMap((suspect) => {
        const value = parse(suspect.argument, undefined);
        const column = value === undefined ? undefined : columnResetBy(suspect, value);
        if (column === undefined) return [];
        return `${describe(suspect)}, so a call that omits it resets ${column} to ${show(value)}; ${REMEDY}`;
      });
  }
}

const describe = ({ place, operation }: Suspect): string =>
  `the argument ${place} of ${operation} is optional but has a default`;

/** Names a column that `apply` patches to the default, and leaves alone without the argument. */
function columnResetBy({ update, argument }: Suspect, value: unknown): string | undefined {
  const patchesWith = (variant: number, given: unknown) =>
    writesOnSamples(update, variant, new Map([[argument, structuredClone(given)]]))
      .filter(({ method }) => method === 'patch')
      .flatMap(({ table, fields: [, changes] }) =>
        Object.entries(changes ?? {})
          .filter(([, patched]) => patched !== undefined)
          .map(([name, patched]) => ({ column: `${table}.${name}`, patched })),
      );
  for (let variant = 0; variant < VARIANTS; variant++) {
    const anyway = new Set(patchesWith(variant, undefined).map(({ column }) => column));
    const reset = patchesWith(variant, value).find(
      ({ column, patched }) => !anyway.has(column) && isSame(patched, value),
    );
    if (reset !== undefined) return reset.column;
  }
  return undefined;
}
