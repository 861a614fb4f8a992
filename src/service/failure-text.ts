/** Turns whatever a service throws or refuses with into text that can be stored and sent. */

import { thrownText } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import { isRefusal } from './contract.js';

/** Leaves room for our own words in a message, which the wire limits to 16 times `stringLength`. */
const TEXT_LENGTH_MAX = 15 * LIMITS.stringLength;

export function failureText(thrown: unknown): string {
  try {
    // A service in JavaScript may put any value there.
    const message: unknown = isRefusal(thrown) ? thrown.refused : thrownText(thrown);
    const text = String(message);
    return (
      text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text
    ).toWellFormed();
  } catch {
    return 'a value that cannot be shown as text';
  }
}
