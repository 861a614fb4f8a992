/**
 * Finds arguments such as `DONE.optional()`, if `DONE` has a default. zod fills that default in, so a `patch` with the
 * argument resets a column that the caller has left out.
 */

import { isSame } from '../../base/json/same-values.js';
import { show } from '../../base/text/phrases.js';
import type { Update } from '../contract/contract.js';
import { type AnySchema, definitionOf, hasDefault, schemasIn } from '../contract/schema-parts.js';
import { parse, writesOnSamples } from './sampled-writes.js';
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

  /** Runs the suspects' `apply` on samples, and describes each default that these do not show to be harmless. */
  faults(): string[] {
    return this.#suspects.flatMap((suspect) => {
      const value = parse(suspect.argument, undefined);
      if (value === undefined) return [];
      const column = columnResetBy(suspect, value);
      if (column === undefined && writesOnlyDeclaredTables(suspect)) return [];
      const effect = column === undefined ? 'may reset a column' : `resets ${column}`;
      return `${describe(suspect)}, so a call that omits it ${effect} to ${show(value)}; ${REMEDY}`;
    });
  }
}

/** The samples show nothing about SQL, or about an `apply` that has stopped before its first write. */
function writesOnlyDeclaredTables({ update }: Suspect): boolean {
  let hasSql = false;
  const runs = Array.from({ length: VARIANTS }, (_, variant) =>
    writesOnSamples(update, variant, new Map(), () => (hasSql = true)),
  );
  return !hasSql && runs.some((writes) => writes.length > 0);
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
