/** Maps an error to its message and exit status. */

import { ERROR_CODES, FatalError, HearsayError } from '../base/errors.js';
import { printable } from '../base/printable.js';
import { StartError } from './cluster/runner.js';

export function exitStatusOf(error: unknown): number {
  if (error instanceof HearsayError) return ERROR_CODES[error.code].exitStatus;
  return error instanceof StartError ? error.exitStatus : 4;
}

/** Formats an error as `error CODE: message`. An unexpected error includes its stack. */
export function errorText(error: unknown): string {
  if (error instanceof HearsayError) return `error ${error.code}: ${printable(error.message)}`;
  if (error instanceof FatalError || error instanceof StartError)
    return `error: ${printable(error.message)}`;
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return `error: ${text.split('\n').map(printable).join('\n')}`;
}
