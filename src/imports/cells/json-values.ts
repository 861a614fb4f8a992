/** Parses the JSON of an import without rounding a number or dropping a field. */

import { LosslessNumber, parse } from 'lossless-json';
import { thrownText } from '../../base/errors.js';
import { lossOfNumber } from '../../base/json/number-loss.js';
import { LIMITS } from '../../base/limits.js';
import { Unreadable } from './faults.js';

/** Whether JavaScript prints a number exactly like this. */
export const isPrintedNumber = (text: string): boolean =>
  String(Number(text)) === text && Number.isFinite(Number(text));

/** Any other number stays a LosslessNumber, because a column of text takes its digits. */
const numberOf = (digits: string): unknown =>
  isPrintedNumber(digits) ? Number(digits) : new LosslessNumber(digits);

const TOO_DEEP = `has more than ${LIMITS.nesting} levels: store it as text`;

/** Returns Unreadable for a mistake. `subject` begins its sentence. */
export function parseJson(subject: string, text: string): unknown {
  try {
    return parse(text, null, numberOf);
  } catch (error) {
    return new Unreadable(
      `${subject} ${error instanceof RangeError ? TOO_DEEP : `is not valid JSON: ${thrownText(error)}`}`,
    );
  }
}

/** Returns the digits of a number that `parseJson` has kept. An object of the file with the same fields is no such number. */
export const digitsOf = (value: unknown): string | undefined =>
  value instanceof LosslessNumber ? value.value : undefined;

/** Replaces the kept numbers in a value of `parseJson`, in place. Returns Unreadable if a number would be rounded. */
export function withNumbers(name: string, value: unknown, depth = 0): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Unreadable) return value;
  const digits = digitsOf(value);
  if (digits !== undefined)
    return lossOfNumber(digits) === undefined
      ? Number(digits)
      : new Unreadable(`${name} has ${digits}, which a number would round: store it as text`);
  if (depth === LIMITS.nesting) return new Unreadable(`${name} ${TOO_DEEP}`);
  for (const [key, item] of Object.entries(value)) {
    const plain = withNumbers(name, item, depth + 1);
    if (plain instanceof Unreadable) return plain;
    if (plain !== item) Reflect.set(value, key, plain);
  }
  return value;
}

/** Reads the text that SQLite or a CSV file has for a column of lists or objects. */
export const exactJsonIn = (name: string, text: string): unknown =>
  withNumbers(name, parseJson(name, text));
