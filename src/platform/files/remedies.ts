/** Explains errors of the operating system and LevelDB, and suggests remedies. */

import { isError } from '../../base/any-realm.js';
import { FatalError } from '../../base/errors.js';

const REMEDIES: readonly (readonly [error: RegExp, remedy: string])[] = [
  [/\b(EACCES|EPERM)\b|Permission denied/i, 'give this user access, or choose another directory'],
  [/\bEROFS\b|Read-only file system/i, 'choose a directory that can be written to'],
  [/\bENOSPC\b|No space left/i, 'make room on that disk'],
  [/\bEDQUOT\b|quota exceeded/i, "make room within this user's quota"],
  [/\bEFBIG\b|File too large/i, 'raise the limit on the size of files (ulimit -f)'],
  [/\b(EMFILE|ENFILE)\b|Too many open files/i, 'raise the limit on open files (ulimit -n)'],
  [/\bENOTDIR\b|Not a directory/i, 'a part of that path is a file: choose another directory'],
  [/\bENAMETOOLONG\b|File name too long/i, 'choose a shorter path'],
  [/\bELOOP\b/i, 'its symbolic links form a loop'],
  [/\bEIO\b|Input\/output error/i, 'the disk may be failing: check the system log'],
];

/** Appends a remedy, if one is known. */
export function withRemedy(reason: string): string {
  const remedy = REMEDIES.find(([error]) => error.test(reason))?.[1];
  return remedy === undefined ? reason : `${reason} (${remedy})`;
}

/** Returns the message of an error's innermost cause, with a remedy. */
export const reasonOf = (error: unknown): string => withRemedy(bareReasonOf(error));

export function bareReasonOf(error: unknown): string {
  if (!isError(error)) return String(error);
  return error.cause === undefined ? error.message : bareReasonOf(error.cause);
}

/** Runs `run`. If that fails, rejects with the FatalError "cannot ACTION: REASON". */
export const attempt = <Result>(action: string, run: () => Promise<Result>): Promise<Result> =>
  run().catch((cause: unknown) => {
    throw new FatalError(`cannot ${action}: ${reasonOf(cause)}`, { cause });
  });
