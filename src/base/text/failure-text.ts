/** Turns whatever a service throws or refuses with into text that can be stored, sent and logged. */

import { isError } from '../any-realm.js';
import { thrownText } from '../errors.js';
import { LIMITS } from '../limits.js';
import { orElse } from '../or-else.js';
import { shortened } from './phrases.js';
import { isRefusal } from '../refusal.js';

/** Leaves room for our own words in a message, which the wire limits to 16 times `stringLength`. */
const TEXT_LENGTH_MAX = 15 * LIMITS.stringLength;

/** How many stack frames to show for an error in a user's service. */
const FRAMES = 3;
/** Matches the frames of Node.js and of any copy of this package, which reveal nothing about the service. */
const OF_OTHERS =
  /[\\/]node_modules[\\/]hearsay[\\/]|[\\/]dist[\\/]src[\\/](?:program|library)[\\/]|\(?node:|(?:^|\()<anonymous>/;
/** Matches the names of this package's errors. In the log they would suggest a bug in hearsay. */
const OWN_NAME = /^(?:InvariantError|HearsayError): /;

export function failureText(thrown: unknown): string {
  try {
    // A service in JavaScript may put any value there.
    const message: unknown = isRefusal(thrown) ? thrown.refused : thrownText(thrown);
    return shortened(String(message), TEXT_LENGTH_MAX).toWellFormed();
  } catch {
    return 'a value that cannot be shown as text';
  }
}

/** Describes what was thrown, and where in the service's own files. An error's `hint` is for the log only. */
export function faultWords(error: unknown): string {
  try {
    return isError(error) ? withOwnFrames(error) : failureText(error);
  } catch {
    // A getter of the error has thrown.
    return failureText(error);
  }
}

/** Returns the innermost frames of an error that lie in the service's own files. */
export const ownFramesOf = (error: unknown): string[] =>
  orElse(() => (isError(error) ? partsOfStack(error).own : []), []);

function partsOfStack(error: Error): { what: string; own: string[] } {
  const [what = error.message, ...frames] = failureText(error.stack ?? error).split(/\n +at /);
  return { what, own: frames.filter((frame) => !OF_OTHERS.test(frame)).slice(0, FRAMES) };
}

function withOwnFrames(error: Error): string {
  const { what, own } = partsOfStack(error);
  const hint = 'hint' in error ? ` (${failureText(error.hint)})` : '';
  return [what.replace(OWN_NAME, '') + hint, ...own].join(' at ');
}
