/**
 * Supplies the values that a schema generates to a device's prediction (rule A43). Only a random UUID is final there. Any
 * other value may follow from a front end's clock, counter or settings, so the front end generates it.
 */

import { isContainer, isSame } from '../../base/json/same-values.js';
import { orElse } from '../../base/or-else.js';
import { digestOf } from '../../base/digest.js';
import type { Arguments } from '../../engine/contract/contract.js';
import type { GeneratedValues } from '../../engine/contract/generated-values.js';
import { atPresent, atTime, isRealReading } from '../../engine/environment/update-time.js';
import type { QueuedUpdate } from '../../offline/api.js';
import { copyArguments } from '../../wire/arguments.js';

/** A schema that generates one of few values may repeat itself a few times. */
const DRAWS = 32;

/** Version 4 has only random digits, so a device's UUID is as good as a front end's. */
const RANDOM_UUID = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i;

/** Replaces each character that differs between the draws of a text. */
const VARIES = '\uffff';

/** Matches a random UUID or a long random id. A shorter run may count up, and the rest would then change with a reload. */
const RANDOM_PART = /\uffff{8}-\uffff{4}-4\uffff{3}-\uffff{4}-\uffff{12}|\uffff{20,}/g;

/** The index of the digit that is 8, 9, a or b in a UUID. */
const VARIANT_AT = 19;

/** Returns the text of some values that `apply` writes for these arguments. */
type Trial = (args: Arguments) => string;

interface Draws {
  readonly timeMs: number;
  readonly all: readonly Arguments[];
  /** The keys that `apply` creates for the first draw. */
  readonly keys: string;
}

export interface Guess {
  /** Replaces each reading of the clock, and seeds the placeholders. */
  readonly timeMs: number;
  /** Takes another draw of each value without a placeholder. */
  readonly isRedrawn: boolean;
}

export class GeneratedArguments {
  readonly #generated: GeneratedValues;
  readonly #draws = new WeakMap<Arguments, Draws>();

  constructor(generated: GeneratedValues) {
    this.#generated = generated;
  }

  /** Fills in the random UUIDs that occur in the result of `writtenFor`. Other UUIDs may be secrets. */
  withUuids(args: Arguments, writtenFor: Trial): Arguments {
    if (!this.#generated.areExpected) return args;
    // The cluster reports invalid arguments, and generates the UUID that a page on plain HTTP cannot.
    const completed = orElse(() => this.#complete(args), args);
    const drawn = withChosen(args, completed, (text) => RANDOM_UUID.test(text)) as Arguments;
    if (isSame(drawn, args)) return args;
    const written = writtenFor(drawn);
    const filled = withChosen(args, drawn, (uuid) => written.includes(uuid)) as Arguments;
    // A transform may generate further values only while the UUID is missing.
    const again = orElse(() => this.#complete(filled), null);
    return hasPathsOf(completed, again) ? filled : args;
  }

  /** Whether `guess` has had to supply a value for these arguments. */
  wereGuessed(args: Arguments): boolean {
    return this.#draws.has(args);
  }

  /**
   * Returns a copy of `given` with a value for each argument that a front end has yet to generate. A random text in a new
   * row's key gets a placeholder, which is the same in every tab. Throws HearsayError for invalid arguments.
   */
  guess(update: QueuedUpdate, given: Arguments, guess: Guess, keysFor: Trial): Arguments {
    if (this.#generated.missingIn(copyArguments(given)) === undefined) return copyArguments(given);
    const { all, keys } = this.#drawsFor(update, given, keysFor);
    let parts = 0;
    const digits = (): string => digestOf(`${update.id} ${guess.timeMs} ${++parts}`);
    return mapGenerated(all, given, (values) => {
      const [first] = values;
      if (isRealReading(first)) return guess.timeMs;
      const isKey = typeof first === 'string' && keys.includes(first);
      const placeholder = isKey ? placeholderFor(first, values, digits) : null;
      return placeholder ?? values.find((value) => guess.isRedrawn && value !== first) ?? first;
    }) as Arguments;
  }

  #drawsFor({ args, timeMs }: QueuedUpdate, given: Arguments, keysFor: Trial): Draws {
    const known = this.#draws.get(args);
    if (known?.timeMs === timeMs) return known;
    // Within `atPresent`, `Date` has the time of the call, and a kept clock stays real.
    const all = atTime(Math.floor(timeMs), '', () =>
      Array.from({ length: DRAWS }, (_, draw) => atPresent(`${draw}`, () => this.#complete(given))),
    );
    const draws = { timeMs, all, keys: keysFor(copyArguments(all[0] as Arguments)) };
    this.#draws.set(args, draws);
    return draws;
  }

  #complete(args: Arguments): Arguments {
    return this.#generated.complete(copyArguments(args));
  }
}

/** Returns `first` with `digits` in its random parts, or null if the draws differ in any other way. */
function placeholderFor(
  first: string,
  draws: readonly unknown[],
  digits: () => string,
): string | null {
  const isAlike = (draw: unknown): draw is string =>
    typeof draw === 'string' && draw.length === first.length;
  if (!draws.every(isAlike)) return null;
  const text = first
    .replace(/./gs, (unit, at: number) =>
      draws.every((draw) => draw[at] === unit) ? unit : VARIES,
    )
    .replace(RANDOM_PART, (part) => {
      const drawn = ''.padEnd(part.length, digits());
      return part.replaceAll(VARIES, (_, at: number) =>
        at === VARIANT_AT ? '8' : drawn.charAt(at),
      );
    });
  return text.includes(VARIES) ? null : text;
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
