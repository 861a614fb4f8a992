/** Carries errors between a front end and the process of its jobs. */

import { isError } from '../../base/any-realm.js';
import { HearsayError } from '../../base/errors.js';
import { failureText } from '../../base/text/failure-text.js';
import type { SentError } from './job-messages.js';

/** Adds the cause, because `fetch` names a refused connection only there. */
export function packError(error: unknown): SentError {
  const message = failureText(error);
  if (!isError(error)) return { message };
  if (error instanceof HearsayError) return { message, code: error.code };
  const whole = error.cause === undefined ? message : `${message} (${failureText(error.cause)})`;
  return { message: whole, stack: error.stack?.replace(message, () => whole) };
}

export const unpackError = ({ message, stack = message, code }: SentError): Error =>
  code === undefined
    ? Object.assign(new Error(message), { stack })
    : new HearsayError(code, message);
