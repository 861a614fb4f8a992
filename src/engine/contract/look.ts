/** Runs the `look` of a lookup, and tells the service's mistakes from failures outside the cluster. */

import { HearsayError } from '../../base/errors.js';
import { isRefusal, type Refusal } from '../../base/refusal.js';
import type { Arguments, Outside, Update } from './contract.js';
import { failureText } from '../../base/text/failure-text.js';

/** An error for the caller that the front end also logs, because the service's author must see it. */
export class LookFault extends HearsayError {
  /** What the log shows. */
  readonly fault: unknown;

  constructor(fault: unknown, ...error: ConstructorParameters<typeof HearsayError>) {
    super(...error);
    this.fault = fault;
  }
}

const refused = (refusal: Refusal): HearsayError =>
  new HearsayError('REFUSED', failureText(refusal));

/** Returns what `look` finds. Rejects with a definite HearsayError. */
export async function runLook(
  operation: string,
  lookup: NonNullable<Update['lookup']>,
  args: Arguments,
  outside: Outside,
): Promise<Arguments> {
  const outsideErrors = new Set<unknown>();
  const get: Outside['get'] = async (url, timeoutMs) => {
    try {
      return await outside.get(url, timeoutMs);
    } catch (error) {
      outsideErrors.add(error);
      throw error;
    }
  };
  try {
    const found = await lookup.look(args, { settings: outside.settings, get });
    if (isRefusal(found)) throw refused(found);
    return found;
  } catch (cause) {
    if (isRefusal(cause)) throw refused(cause);
    const options = { cause, definite: true };
    if (cause instanceof HearsayError)
      throw cause.definite
        ? cause
        : new HearsayError(cause.code, cause.message, { ...options, retriable: cause.retriable });
    const why = failureText(cause);
    if (outsideErrors.has(cause)) {
      const message = `${operation} needs a lookup outside the cluster, which failed: ${why}; try again`;
      throw new HearsayError('UNAVAILABLE', message, options);
    }
    // The code stays UNAVAILABLE: `look` may have thrown on an error page, and then a retry helps.
    const message = `look of ${operation} threw: ${why}; this is a bug in the service, unless an outside service failed`;
    throw new LookFault(cause, 'UNAVAILABLE', message, options);
  }
}

/** Returns the error for a result of `look` that its schema rejects, so that the caller's arguments are not blamed. */
export function rejectedResult(operation: string, cause: HearsayError): HearsayError {
  const message = failureText(
    `look of ${operation} returned a result that \`found\` rejects: ${cause.message}`,
  );
  return new LookFault(message, cause.code, message, { cause });
}
