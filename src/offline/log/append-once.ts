/** Finds out whether a failed write has reached the shared log, so that a caller does not repeat a stored update. */

import { HearsayError } from '../../base/errors.js';
import type { LogEntry, SharedLog } from '../../platform/ports/shared-log.js';
import { readEntry } from './format.js';

/**
 * Like `log.exchange`, but after an indefinite error it looks for the entries in the log. No other tab may write the
 * same texts. The error stays indefinite only if that read fails too, or if a summary may have replaced the entries.
 */
export async function appendOnce(
  log: SharedLog,
  position: number,
  added: readonly string[],
): Promise<LogEntry[]> {
  try {
    return await log.exchange(position, added);
  } catch (error) {
    const isInDoubt = error instanceof HearsayError && !error.definite && added.length > 0;
    if (!isInDoubt || !error.retriable) throw error;
    const entries = await log.exchange(position, []).catch(() => Promise.reject(error));
    const end = entries.findLastIndex(({ text }) => text === added.at(-1)) + 1;
    if (end > 0) return entries.slice(0, end);
    throw entries.some(({ text }) => readEntry(text).kind === 'summary')
      ? error
      : asDefinite(error);
  }
}

/** Returns the error of a write that has certainly stored nothing. */
export function asDefinite(cause: HearsayError): HearsayError {
  if (cause.definite) return cause;
  const options = { cause, definite: true, retriable: cause.retriable };
  return new HearsayError(cause.code, `nothing was stored, because ${cause.message}`, options);
}
