/**
 * Supplies the values that a schema generates to a device's prediction (rule A43). Only a random id is final there. Any
 * other value may follow from a front end's clock, counter or settings, so the front end generates it.
 */

import { isContainer, isSame } from '../../../base/json/same-values.js';
import { orElse } from '../../../base/or-else.js';
import type { Arguments } from '../../../engine/contract/contract.js';
import type { GeneratedValues } from '../../../engine/contract/generated-values.js';
import { isRealReading } from '../../../engine/environment/update-time.js';
import type { QueuedUpdate } from '../../../offline/api.js';
import { copyArguments } from '../../../wire/arguments.js';
import { withoutMark } from '../../../wire/random-mark.js';

/** A schema that generates one of few values may repeat itself a few times. */
const DRAWS = 32;

/** Version 4 has only random digits, so a device's UUID is as good as a front end's. */
const RANDOM_UUID = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i;

export class GeneratedArguments {
  readonly #generated: GeneratedValues;
  readonly #draws = new WeakMap<Arguments, readonly Arguments[]>();

  constructor(generated: GeneratedValues) {
    this.#generated = generated;
  }

  /**
   * Fills in the random ids that occur in the text of `writtenFor`, since other ids may be secrets. `isShared` reports
   * whether the front end has the patterns with this digest.
   */
  withIds(
    { operation, args }: Pick<QueuedUpdate, 'operation' | 'args'>,
    isShared: (digest: string) => boolean,
    writtenFor: (args: Arguments) => string,
  ): Arguments {
    if (!this.#generated.areExpected) return args;
    const { idPatterns } = this.#generated;
    const digest = idPatterns.digestFor(operation);
    const isId = (text: string): boolean =>
      RANDOM_UUID.test(text) || (digest !== null && idPatterns.match(text) && isShared(digest));
    // The cluster reports invalid arguments, and generates the UUID that a page on plain HTTP cannot.
    const completed = orElse(() => this.#complete(args), args);
    const drawn = withChosen(args, completed, isId) as Arguments;
    if (isSame(drawn, args)) return args;
    const written = writtenFor(drawn);
    const filled = withChosen(args, drawn, (id) => written.includes(id)) as Arguments;
    // A transform may generate further values only while the id is missing.
    const again = orElse(() => this.#complete(filled), null);
    return hasPathsOf(completed, again) ? filled : args;
  }

  /** Whether `guess` has had to supply a value for these arguments. */
  wereGuessed(args: Arguments): boolean {
    return this.#draws.has(args);
  }

  /**
   * Returns a copy without the mark, and with each value that a front end has yet to generate. A reading of the clock is
   * `timeMs`, and `isRedrawn` changes all other such values. Throws HearsayError for invalid arguments.
   */
  guess(args: Arguments, timeMs: number, isRedrawn: boolean): Arguments {
    const given = withoutMark(args);
    // A schema or `apply` may change its arguments.
    if (this.#generated.missingIn(copyArguments(given)) === undefined) return copyArguments(given);
    const draws =
      this.#draws.get(args) ?? Array.from({ length: DRAWS }, () => this.#complete(given));
    this.#draws.set(args, draws);
    return mapGenerated(draws, given, ([first, ...others]) => {
      if (isRealReading(first)) return timeMs;
      return isRedrawn ? (others.find((other) => other !== first) ?? first) : first;
    }) as Arguments;
  }

  #complete(args: Arguments): Arguments {
    return this.#generated.complete(copyArguments(args));
  }
}

/** Copies the first draw, and replaces each value that `given` lacks. `map` gets that value from every draw. */
function mapGenerated(
  draws: readonly unknown[],
  given: unknown,
  map: (values: readonly unknown[]) => unknown,
): unknown {
  const [first] = draws;
  if (!isContainer(first)) return isSame(first, given) ? first : map(draws);
  const entries = Object.keys(first).map((key) => {
    const partOf = (whole: unknown): unknown => (isContainer(whole) ? whole[key] : undefined);
    return [key, mapGenerated(draws.map(partOf), partOf(given), map)] as const;
  });
  return Array.isArray(first) ? entries.map(([, value]) => value) : Object.fromEntries(entries);
}

const hasPathsOf = (model: unknown, value: unknown): boolean =>
  isContainer(model)
    ? isContainer(value) &&
      Object.entries(model).every(([key, part]) => hasPathsOf(part, value[key]))
    : model === undefined || value !== undefined;

/** Returns `given`, with the texts of `completed` that `isChosen` accepts. */
function withChosen(
  given: unknown,
  completed: unknown,
  isChosen: (text: string) => boolean,
): unknown {
  if (typeof completed === 'string') return isChosen(completed) ? completed : given;
  // A default may generate a whole object or list, which cannot be given in part.
  if (!isContainer(completed) || !isContainer(given)) return given;
  const chosen = Object.entries(completed)
    .map(([key, value]) => [key, withChosen(given[key], value, isChosen)] as const)
    .filter(([key, value]) => value !== given[key]);
  return Object.assign(
    Array.isArray(given) ? [...given] : { ...given },
    Object.fromEntries(chosen),
  );
}
