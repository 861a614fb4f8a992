/**
 * Describes the random ids that an update's defaults generate, such as `task_` and a UUID. A default may read its
 * process's settings, so a device generates such ids only if a front end reports the same patterns (rule A43).
 */

import { digestOf } from '../../base/digest.js';
import { orElse } from '../../base/or-else.js';
import { usesTimeOrChance } from '../environment/update-time.js';

const DRAWS = 16;

/** Replaces each character that differs between the draws. */
const VARIES = '\uffff';

/** A UUID, or an id of nanoid's usual length. No draws can show that another form holds neither a signature nor a hashed counter. */
const RANDOM_ID =
  /^[^\uffff]*(?:\uffff{8}-\uffff{4}-4\uffff{3}-\uffff{4}-\uffff{12}|\uffff{21})[^\uffff]*$/;

/** Returns null unless `generate` returns constant text around one random part. */
function patternOf(generate: () => unknown): string | null {
  if (usesTimeOrChance(generate)) return null;
  const [first, ...others] = Array.from({ length: DRAWS }, generate);
  if (typeof first !== 'string') return null;
  const isAlike = (other: unknown): other is string =>
    typeof other === 'string' && other.length === first.length;
  if (!others.every(isAlike)) return null;
  const pattern = first.replaceAll(/./gs, (unit, at: number) =>
    others.every((other) => other[at] === unit) ? unit : VARIES,
  );
  return RANDOM_ID.test(pattern) ? pattern : null;
}

const fits = (pattern: string | null, value: unknown): boolean =>
  typeof value === 'string' &&
  pattern?.length === value.length &&
  pattern.split('').every((unit, at) => unit === VARIES || unit === value[at]);

export class IdPatterns {
  /** In the order of the schema's generating defaults. */
  readonly #patterns: readonly (string | null)[];

  constructor(defaults: readonly (() => unknown)[]) {
    const patterns = defaults.map((generate) => orElse(() => patternOf(generate), null));
    // A device must not take another default's value, such as a padded counter, for an id.
    const isAmbiguous = (pattern: string): boolean =>
      defaults.some((generate, at) => !patterns[at] && fits(pattern, orElse(generate, null)));
    this.#patterns = patterns.map((pattern) => (pattern && !isAmbiguous(pattern) ? pattern : null));
  }

  /** Returns null if no default generates a random id. */
  digestFor(operation: string): string | null {
    if (this.#patterns.every((pattern) => pattern === null)) return null;
    return digestOf(JSON.stringify([operation, this.#patterns]));
  }

  match(text: string): boolean {
    return this.#patterns.some((pattern) => fits(pattern, text));
  }
}
