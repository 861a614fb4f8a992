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

/** Has one random part. Fewer than four characters may count up, and a second part may be a signature. */
const RANDOM_ID =
  /^[^\uffff]*(?:\uffff{8}-\uffff{4}-4\uffff{3}-\uffff{4}-\uffff{12}|\uffff{4,})[^\uffff]*$/;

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

export class IdPatterns {
  /** In the order of the schema's generating defaults. */
  readonly #patterns: readonly (string | null)[];

  constructor(defaults: readonly (() => unknown)[]) {
    this.#patterns = defaults.map((generate) => orElse(() => patternOf(generate), null));
  }

  /** Returns null if no default generates a random id. */
  digestFor(operation: string): string | null {
    if (this.#patterns.every((pattern) => pattern === null)) return null;
    return digestOf(JSON.stringify([operation, this.#patterns]));
  }

  match(text: string): boolean {
    return this.#patterns.some(
      (pattern) =>
        pattern?.length === text.length &&
        pattern.split('').every((unit, at) => unit === VARIES || unit === text[at]),
    );
  }
}
